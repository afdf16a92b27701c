import type { CtlCommand } from './command.ts'
import { findFlag } from './args/parse.ts'
import { ROOT } from './root-command.ts'

/** Commands that scripts call often load alone: loading all would double their run time. */
const FREQUENT: Readonly<Record<string, () => Promise<CtlCommand>>> = {
  del: async () => (await import('./commands/del.ts')).delCommand,
  endpoint: async () => (await import('./commands/endpoint.ts')).endpointCommand,
  get: async () => (await import('./commands/get.ts')).getCommand,
  lease: async () => (await import('./commands/lease.ts')).leaseCommand,
  lock: async () => (await import('./commands/lock.ts')).lockCommand,
  member: async () => (await import('./commands/member.ts')).memberCommand,
  put: async () => (await import('./commands/put.ts')).putCommand,
  txn: async () => (await import('./commands/txn.ts')).txnCommand,
  watch: async () => (await import('./commands/watch.ts')).watchCommand,
}

/** Loads a command tree that contains at least the command named in `args`. */
export async function loadProgram(args: readonly string[]): Promise<CtlCommand> {
  const load = new Map(Object.entries(FREQUENT)).get(firstWord(args))
  const isHelp = args.includes('--help') || args.includes('-h')
  if (load === undefined || isHelp) return (await import('./program.ts')).PROGRAM
  return { ...ROOT, children: [await load()] }
}

/** The first argument that is neither a flag nor a flag's value, or an empty string. */
export function firstWord(args: readonly string[]): string {
  const [word = '', ...rest] = args
  if (!word.startsWith('-')) return word
  const [, long, letter] = /^(?:--(.+)|-(.))$/s.exec(word) ?? []
  const [, flag] = findFlag([ROOT], long, letter) ?? []
  return firstWord(flag === undefined || flag.kind === 'bool' ? rest : rest.slice(1))
}
