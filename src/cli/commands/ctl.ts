import { readFileSync } from 'node:fs'
import { printable, UsageError } from '../../base/index.ts'
import { isCtlCommand } from '../../store/ctl/ctl-commands.ts'
import { EXIT_CODES } from '../../store/ctl/ctl-error.ts'
import { processIo, runCtl, textOf } from '../../store/ctl/index.ts'
import { realClock, realRandom } from '../../os/index.ts'

/** The commands that write keys are left out: those keys are a cluster's objects. */
const ON_MACHINE = 'status top limit snapshot member endpoint alarm defrag move-leader'.split(' ')
/** These act on each endpoint, or want exactly one. */
const PER_ENDPOINT = 'status top snapshot endpoint defrag'.split(' ')
/** These reach no cluster. */
const OFFLINE = 'hashkv completion options version'.split(' ')

/** Runs one of etcdctl's commands and resolves with its exit code. */
export async function runCtlHere(args: readonly string[]): Promise<number> {
  const io = processIo()
  if (args[0] === '__complete') {
    const { completeOwn } = await import('./complete.ts')
    const words = args.slice(2)
    const own = completeOwn(words)
    for (const line of own ?? []) await io.write(`${line}\n`)
    if (own !== undefined && words.length > 1) return 0
  }
  let flags: readonly string[]
  try {
    flags = await targetFlags(args)
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    console.error(`Error: ${printable(error.message)}`)
    return EXIT_CODES.badArguments
  }
  return runCtl([...flags, ...wholeArguments(args)], io, {
    clock: realClock,
    random: realRandom(),
    objectOfKey: async (key) =>
      (await import('../../kube/insight/rewind/target-of-key.ts')).targetOfKey(key),
  })
}

/** Without endpoints, a command reaches the `up` of this folder, or this machine's member. */
async function targetFlags(args: readonly string[]): Promise<readonly string[]> {
  const isAimed =
    args.some((arg) => /^(--endpoints|--discovery-srv|-d)/.test(arg)) ||
    Object.keys(process.env).some((name) => /^(ETCDCTL|KEELSON)_(ENDPOINTS|DISCOVERY)/.test(name))
  const [command = '', ...rest] = args.slice(args.findIndex(isCtlCommand))
  const isOffline =
    !isCtlCommand(command) ||
    OFFLINE.includes(command) ||
    (command === 'snapshot' && !rest.includes('save')) ||
    args.some((arg) =>
      ['--help', '-h', '--data-dir', '__complete'].includes(arg.split('=')[0] ?? ''),
    )
  if (isAimed || isOffline) return []
  const { machineStoreFlags, noteStoppedUp, upEndpoints } =
    await import('../../machines/find-cluster/store-flags.ts')
  const ofMachine = ON_MACHINE.includes(args[0] ?? '') ? await machineStoreFlags() : []
  const endpoints = await upEndpoints()
  if (endpoints.length + ofMachine.length === 0) noteStoppedUp()
  if (endpoints.length === 0) return ofMachine
  const ofUp = `--endpoints=${PER_ENDPOINT.includes(command) ? endpoints[0] : endpoints.join()}`
  if (ofMachine.length === 0) {
    if (command === 'endpoint' && !rest.some((arg) => arg.startsWith('--cluster'))) {
      console.error(`Hint: This asks only ${endpoints[0]}. Add --cluster to ask every member.`)
    }
    return [ofUp]
  }
  const { ambiguity } = await import('../../machines/find-cluster/choice.ts')
  throw ambiguity([
    [[ofUp], 'the cluster of keelson up'],
    [ofMachine, "this machine's cluster"],
  ])
}

/** Node replaces invalid UTF-8 in arguments, which keys may contain. Linux has the raw bytes. */
function wholeArguments(args: readonly string[]): readonly string[] {
  if (process.platform !== 'linux' || !args.some((arg) => arg.includes('\ufffd'))) return args
  const all = textOf(readFileSync('/proc/self/cmdline')).split('\0')
  return all.slice(-1 - args.length, -1)
}
