// The flags that `history`, `rewind` and `get --at` share.
import { errorText, parseWhen } from '../../../base/index.ts'
import { between, prefix, type KeySpan } from '../../../client/index.ts'
import { text, type CtlFlagValues } from '../args/flags.ts'
import { badArguments } from '../ctl-error.ts'
import { bytesOf } from '../output/go-text.ts'
import { BACKUP_READ_FLAGS } from '../snapshot-file.ts'
import { shellWord } from './shell-word.ts'

/** The forms of a point in the past, for help. */
export const TIME_FORMS = 'a duration ago (10m, 1d), an RFC 3339 time or a revision'

/** Where to read what the store has compacted. */
export const FROM_BACKUP_FLAGS = {
  fromBackup: text(
    'read the past from this folder, s3:// URL or snapshot file ' +
      "(default: the store, and for what it lacks the member's --backup-to)",
  ),
  ...BACKUP_READ_FLAGS,
} as const

/** The values of {@link FROM_BACKUP_FLAGS}. */
export type FromBackupFlags = CtlFlagValues<typeof FROM_BACKUP_FLAGS>

/** The flags that choose keys. */
export const KEYS_FLAGS = {
  prefix: text("all keys that begin with this; '' means all keys"),
  storedKey: {
    ...text('one key; but the first --key after --cert names the TLS key file'),
    shadows: { name: 'key', neededBy: 'cert' },
  },
} as const

/** The keys that a command line names. */
export interface ChosenKeys {
  readonly span: KeySpan
  /** The flag and its value, as they were given. */
  readonly words: readonly [flag: string, value: string]
}

/** Throws CtlError unless exactly one of the {@link KEYS_FLAGS} is given. */
export function readKeys(
  command: string,
  [argument]: readonly string[],
  flags: CtlFlagValues<typeof KEYS_FLAGS>,
  given: ReadonlySet<string>,
): ChosenKeys {
  if (argument !== undefined) {
    const way = `keelson ${command} --prefix ${shellWord(argument)}`
    throw badArguments(`name keys with --prefix or --key, as in: ${way}`)
  }
  if (given.has('prefix') && given.has('storedKey')) {
    throw badArguments('--prefix and --key exclude each other')
  }
  if (given.has('prefix')) {
    return { span: prefix(bytesOf(flags.prefix)), words: ['--prefix', flags.prefix] }
  }
  if (flags.storedKey === '') throw badArguments('name keys with --prefix PREFIX or --key KEY')
  return { span: between(bytesOf(flags.storedKey), ''), words: ['--key', flags.storedKey] }
}

/** Returns the value of a flag that names a point in the past, or throws CtlError. */
export function checkedTime(value: string, flag: string): string {
  try {
    parseWhen(value, flag)
    return value
  } catch (error) {
    throw badArguments(errorText(error))
  }
}
