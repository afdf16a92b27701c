import { flagName } from '../args/flags.ts'
import type { CommandContext } from '../command-context.ts'
import type { ChosenKeys, FromBackupFlags } from './flags.ts'
import { shellWord } from './shell-word.ts'

/** The flags that choose a store and a user, and hold no secret. `cert` must precede `key`. */
const STORE_FLAGS = [
  'endpoints',
  'discoverySrv',
  'discoverySrvName',
  'insecureDiscovery',
  'insecureTransport',
  'insecureSkipTlsVerify',
  'cacert',
  'cert',
  'key',
  'user',
] as const

/** The given flags that choose the store, so that a pasted command reaches no other. */
export function storeWords(
  { globals }: CommandContext,
  given: ReadonlySet<string>,
): readonly string[] {
  const values = { ...globals, user: globals.user.replace(/:.*/s, '') }
  return STORE_FLAGS.filter((name) => given.has(name)).map((name) => {
    return `--${flagName(name)}=${String(values[name])}`
  })
}

/** The flags of this command line that reach a backup. */
export function backupWords(flags: FromBackupFlags): readonly string[] {
  const names = ['fromBackup', 'passwordFile', 's3Endpoint', 's3Region'] as const
  return names.flatMap((name) => (flags[name] === '' ? [] : [`--${flagName(name)}`, flags[name]]))
}

/** A command that rewinds the same keys to a revision or a time. */
export function rewindLine(
  keys: ChosenKeys,
  to: number | string,
  flags: readonly string[],
): string {
  const words = ['keelson', 'rewind', ...keys.words, '--to', String(to), ...flags]
  return words.map(shellWord).join(' ')
}
