#!/usr/bin/env node
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Command, InvalidArgumentError, Option } from 'commander'
import { exitOnSignals } from '../../../src/os/index.ts'
import { measureApiStall } from './api-stall.ts'
import { measureDamage, type Part } from './block-damage.ts'
import { measureDurability } from './durability.ts'
import { measureFailover } from './failover-gap.ts'
import { LARGE_WORKS, measureLargeStore, type LargeWork } from './large/large-store.ts'
import { measureMachineMemory } from './machine-memory.ts'
import { showJson, showTable, type Measurement } from './measurement.ts'
import { measureLeaks, type LeakOptions } from './leaks/leaks.ts'
import { measureLeases } from './lease-lateness.ts'
import { measureMemory } from './memory-use.ts'
import { measureObjects } from './object-figures.ts'
import { measureOverload, type OverloadOptions } from './overload/overload.ts'
import { measureRestart } from './restart-time.ts'
import { measureRevoke } from './revoke-stall.ts'
import { etcdProgram, exitOnUsage, wholeNumber } from '../../../src/verify/chaos/usage.ts'

interface Flags extends OverloadOptions, Omit<LeakOptions, 'tell'> {
  readonly tries: number
  readonly part: Part
  readonly pods: number
  readonly puts: number
  readonly keys: number
  readonly megabytes: number
  readonly peerBin?: string
  readonly valueBytes: number
  readonly members: number
  readonly callers: number
  readonly aloneSeconds: number
  readonly work?: readonly LargeWork[]
  readonly dataDir?: string
  readonly output: 'text' | 'json'
}

function program(): Command {
  const measure = new Command('measure')
    .description('Measures local clusters of real processes.')
    .exitOverride(exitOnUsage)
  add(measure, 'failover', 'time without a put when the leader is killed', ['tries', 10], (flags) =>
    measureFailover(flags.tries),
  )
  add(measure, 'durability', 'puts that survive a kill of all members', ['puts', 50_000], (flags) =>
    measureDurability(flags.puts),
  )
  add(measure, 'restart', 'time from start to serving', ['keys', 100_000], (flags) =>
    measureRestart(flags.keys, flags.valueBytes),
  ).option('--value-bytes <n>', 'size of a value', wholeNumber, 256)
  add(measure, 'memory', 'resident memory of a member', ['keys', 100_000], (flags) =>
    measureMemory(flags.keys, flags.valueBytes),
  ).option('--value-bytes <n>', 'size of a value', wholeNumber, 256)
  const held = 'what each process of a machine holds, around a burst of writes; needs root'
  add(measure, 'machine', held, ['seconds', 120], (flags) => measureMachineMemory(flags.seconds))
  add(measure, 'damage', 'repair of damaged disk blocks on one member', ['tries', 1e8], (flags) =>
    measureDamage(flags.tries, flags.part, join(tmpdir(), `keelson-damage-${process.pid}`)),
  ).option('--part <n/of>', 'damage only this share of the blocks, such as 3/8', onePart, {
    at: 1,
    of: 1,
  })
  const long = 'a large store: start, memory, and the longest put during long tasks'
  add(measure, 'large', long, ['megabytes', 8000], (flags) =>
    measureLargeStore({ ...flags, works: flags.work, report: (line) => console.error(line) }),
  )
    .option('--value-bytes <n>', 'size of a value', wholeNumber, 8192)
    .option('--members <n>', 'number of members', wholeNumber, 1)
    .option('--callers <n>', 'callers that put and get meanwhile', wholeNumber, 1)
    .option('--alone-seconds <n>', 'how long they run before each task', wholeNumber, 10)
    .option('--data-dir <dir>', 'keep the cluster here, and reuse it in the next run')
    .addOption(new Option('--work <names...>', 'measure only these').choices(LARGE_WORKS))
  add(measure, 'leases', 'lateness of lease expiry, at 500 a second', ['leases', 5_000], (flags) =>
    measureLeases(flags.leases),
  )
  add(
    measure,
    'revoke',
    'longest put and get while a lease with many keys is revoked',
    ['keys', 100_000],
    (flags) => measureRevoke(flags.keys, flags.peerBin),
  ).option('--peer-bin <etcd>', 'measure this etcd binary instead', etcdProgram)
  const api = "Kubernetes' API with objects of 1.5 KB: lists, watches, changes, memory"
  add(measure, 'objects', api, ['pods', 100_000], (flags) => measureObjects(flags.pods))
  const stall = 'longest put during one large request to the Kubernetes API'
  add(measure, 'api-stall', stall, ['keys', 40_000], (flags) => measureApiStall(flags.keys))
  const churn = 'growth of heap, descriptors, timers, nft rules and disk under churn; needs root'
  add(measure, 'leaks', churn, ['minutes', 60], (flags) =>
    measureLeaks({ ...flags, tell: (line) => console.error(line) }),
  )
    .option('--machines <n>', 'number of machines', wholeNumber, 3)
    .option('--page <file>', 'the HTML page with the drawings', 'artifacts/leaks.html')
  const press = 'three members under overload, with many watchers and leases'
  add(measure, 'overload', press, ['seconds', 600], measureOverload)
    .option('--times <n>', 'offered load, as a multiple of the sustained rate', wholeNumber, 2)
    .option('--connections <n>', 'connections that carry the load', wholeNumber, 5000)
    .option('--watchers <n>', 'single-key watchers', numberOrNone, 100_000)
    .option('--leases <n>', 'leases to keep alive', numberOrNone, 50_000)
    .option('--large <n>', 'puts of 1 MiB a second', numberOrNone, 4)
    .option('--slow-readers <n>', 'clients that request all keys and never read', numberOrNone, 20)
    .option('--vanishing <n>', 'clients a second that disconnect during calls', numberOrNone, 10)
  return measure
}

function add(
  parent: Command,
  name: string,
  description: string,
  [option, count]: readonly [keyof Flags, number],
  run: (flags: Flags) => Promise<Measurement>,
): Command {
  return parent
    .command(name)
    .description(description)
    .option(`--${option} <n>`, `number of ${option}`, wholeNumber, count)
    .addOption(
      new Option('--output <format>', 'output format').choices(['text', 'json']).default('text'),
    )
    .action(async (flags: Flags) => {
      const measurement = await run(flags)
      console.log(flags.output === 'json' ? showJson(measurement) : showTable(measurement))
      process.exitCode = measurement.passed ? 0 : 1
    })
}

function numberOrNone(text: string): number {
  return text === '0' ? 0 : wholeNumber(text)
}

function onePart(text: string): Part {
  const [at, of] = text.split('/').map(wholeNumber)
  if (at !== undefined && of !== undefined && at <= of) return { at, of }
  throw new InvalidArgumentError('expected a share such as 3/8')
}

exitOnSignals()
await program().parseAsync()
