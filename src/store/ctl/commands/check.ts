import { metricValue } from '../../../base/index.ts'
import { runCheck } from '../check-run.ts'
import { command, commandGroup, type CtlCommand } from '../command.ts'
import { CtlError, interrupted } from '../ctl-error.ts'
import { bool, text } from '../args/flags.ts'
import { readMetrics } from '../../health/read-metrics.ts'
import { showProgress } from '../output/progress.ts'
import { runLoad, type PutLoadReport } from '../put-load.ts'
import type { CommandContext } from '../command-context.ts'

const PERF_SECONDS = 60
/** Pass criteria of `check perf`: share of the target rate, worst latency, and deviation. */
const RATE_SHARE = 0.9
const SLOWEST_SECONDS = 0.5
const DEVIATION_SECONDS = 0.1

interface CheckPerfWorkload {
  readonly names: readonly string[]
  readonly clients: number
  /** Puts a second in `check perf`. */
  readonly rate: number
  /** Keys in `check datascale`. */
  readonly keys: number
}

const WORKLOADS: readonly CheckPerfWorkload[] = [
  { names: ['s', 'small'], clients: 50, rate: 150, keys: 10_000 },
  { names: ['m', 'medium'], clients: 200, rate: 1000, keys: 100_000 },
  { names: ['l', 'large'], clients: 500, rate: 8000, keys: 1_000_000 },
  { names: ['xl', 'xLarge'], clients: 1000, rate: 15_000, keys: 3_000_000 },
]

const FLAGS = {
  autoCompact: bool('Compact storage with last revision after test is finished.'),
  autoDefrag: bool('Defragment storage after test is finished.'),
  load: text('Size of the load: s(small), m(medium), l(large) or xl(xLarge)', 's', {
    choices: ['s', 'm', 'l', 'xl'],
  }),
} as const

const PREFIX = 'The prefix of the keys that are written'

function readWorkload(name: string): CheckPerfWorkload {
  const workload = WORKLOADS.find(({ names }) => names.includes(name))
  if (workload === undefined) throw new CtlError('badFeature', `unknown load option ${name}`)
  return workload
}

const perfCommand = command('perf', {
  usage: '[options]',
  about: 'Check the performance of the etcd cluster',
  flags: { ...FLAGS, prefix: text(PREFIX, '/etcdctl-check-perf/') },
  run: async ({ flags, ctl }) => {
    const { clients, rate } = readWorkload(flags.load)
    const report = await runCheck(ctl, { ...flags, clients }, async (connected) => {
      const progress = await showProgress(ctl.io, String)
      const time = AbortSignal.timeout(PERF_SECONDS * 1000)
      try {
        return await runLoad({
          clients: connected,
          rate,
          prefix: flags.prefix,
          clock: ctl.deps.clock,
          puts: Infinity,
          keyBytes: 256,
          valueBytes: 1024,
          signal: AbortSignal.any([time, ctl.io.interruption()]),
          onDone: (puts) => progress.set(puts, rate * PERF_SECONDS),
        })
      } finally {
        progress.end()
      }
    })
    const { lines, passed } = judge(report, rate)
    await ctl.say(...lines, passed ? 'PASS' : 'FAIL')
    if (!passed) throw new CtlError('failed', '')
  },
})

function judge(
  { rate, slowest, deviation, errors }: PutLoadReport,
  wantedRate: number,
): { readonly lines: readonly string[]; readonly passed: boolean } {
  const writes = `${Math.trunc(rate) + 1} writes/s`
  const [longest, spread] = [slowest, deviation].map((seconds) => `${seconds.toFixed(6)}s`)
  const isFast = rate / wantedRate > RATE_SHARE
  const isEven = deviation <= DEVIATION_SECONDS
  const isPrompt = slowest <= SLOWEST_SECONDS
  return {
    lines: [
      ...errorLines(errors),
      isFast ? `PASS: Throughput is ${writes}` : `FAIL: Throughput too low: ${writes}`,
      `${isPrompt ? 'PASS: Slowest request took' : 'Slowest request took too long:'} ${longest}`,
      `${isEven ? 'PASS: Stddev is' : 'Stddev too high:'} ${spread}`,
    ],
    passed: errors.size === 0 && isFast && isPrompt && isEven,
  }
}

function errorLines(errors: ReadonlyMap<string, number>): string[] {
  if (errors.size === 0) return []
  const counts = Array.from(errors, ([text, count]) => `FAIL: ERROR(${text}) -> ${count}`)
  return ['FAIL: too many errors', ...counts]
}

const datascaleCommand = command('datascale', {
  usage: '[options]',
  about: 'Check the memory usage of holding data for different workloads on a given endpoint.',
  flags: { ...FLAGS, prefix: text(PREFIX, '/etcdctl-check-datascale/') },
  run: async ({ flags, ctl }) => {
    const { clients, keys } = readWorkload(flags.load)
    const signal = ctl.io.interruption()
    let used = 0
    const { errors } = await runCheck(ctl, { ...flags, clients }, async (connected) => {
      const before = await memory(ctl, 'before')
      const size = `${keys} key-value pairs, 1024 bytes per key-value`
      await ctl.say(
        `Start data scale check for work load [${size}, ${clients} concurrent clients].`,
      )
      const progress = await showProgress(ctl.io, String)
      try {
        return await runLoad({
          clients: connected,
          prefix: flags.prefix,
          clock: ctl.deps.clock,
          puts: keys,
          keyBytes: 512,
          valueBytes: 512,
          signal,
          onDone: (puts) => progress.set(puts, keys),
        })
      } finally {
        progress.end()
        used = (await memory(ctl, 'after')) - before
      }
    })
    if (signal.aborted) throw interrupted(signal)
    await ctl.say(...errorLines(errors))
    if (errors.size > 0) throw new CtlError('failed', '')
    const megabytes = (used / 1024 / 1024).toFixed(2)
    await ctl.say(`PASS: Approximate system memory used : ${megabytes} MB.`)
  },
})

/** The resident memory of the first endpoint's member, in bytes. */
async function memory(ctl: CommandContext, when: string): Promise<number> {
  const { urlOf, tls } = await ctl.connection()
  const [endpoint = ''] = await ctl.endpoints()
  const name = 'process_resident_memory_bytes'
  const bytes = metricValue(await readMetrics(urlOf(endpoint), tls), name)
  if (bytes !== undefined) return bytes
  throw new CtlError('failed', `FAIL: Could not read ${name} ${when} the put operations.`)
}

/** `check`: measures a cluster's write performance and memory use. */
export const checkCommand: CtlCommand = commandGroup(
  'check',
  'commands for checking properties of the etcd cluster',
  [perfCommand, datascaleCommand],
)
