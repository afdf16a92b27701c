import { readFileSync } from 'node:fs'
import { processIo, runCtl, textOf } from '../ctl/index.ts'
import { realClock, realRandom } from '../../os/index.ts'

/** The commands that write keys are left out: those keys are a cluster's objects. */
const ON_MACHINE = 'status top snapshot member endpoint alarm defrag move-leader'.split(' ')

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
  const flags = await machineFlags(args)
  return runCtl([...flags, ...wholeArguments(args)], io, { clock: realClock, random: realRandom() })
}

/** On a member machine, the commands that operate a cluster reach that member by default. */
async function machineFlags(args: readonly string[]): Promise<readonly string[]> {
  const isAimed =
    args.some((arg) => /^(--endpoints|--discovery-srv|-d)/.test(arg)) ||
    Object.keys(process.env).some((name) => /^(ETCDCTL|KEELSON)_(ENDPOINTS|DISCOVERY)/.test(name))
  if (isAimed || !ON_MACHINE.includes(args[0] ?? '')) return []
  return (await import('../../admin/target/store-flags.ts')).storeFlags()
}

/** Node replaces invalid UTF-8 in arguments, which keys may contain. Linux has the raw bytes. */
function wholeArguments(args: readonly string[]): readonly string[] {
  if (process.platform !== 'linux' || !args.some((arg) => arg.includes('\ufffd'))) return args
  const all = textOf(readFileSync('/proc/self/cmdline')).split('\0')
  return all.slice(-1 - args.length, -1)
}
