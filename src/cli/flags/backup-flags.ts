import { Option, type Command } from 'commander'
import { parseFlagValue, type FlagKind, type FlagValue } from './flag-value.ts'

/** The help of the flags that choose an S3 server. */
export const S3_HELP = {
  endpoint: "URL of an S3 server other than Amazon's (or AWS_ENDPOINT_URL)",
  region: 'region of the S3 bucket (or AWS_REGION; else us-east-1)',
} as const

/** The flags of scheduled backups, as rows of server flags. */
export const BACKUP_FLAGS = {
  'backup-keep': ['count', '24', 'used', 'number of backups to keep; 0 keeps all'],
  'backup-keys': [
    'bool',
    'false',
    'used',
    "keep the Kubernetes API's private keys beside each backup, unencrypted",
  ],
  'backup-s3-endpoint': ['text', '', 'used', S3_HELP.endpoint],
  'backup-s3-region': ['text', '', 'used', S3_HELP.region],
  'backup-schedule': [
    'text',
    '1h',
    'used',
    'time between backups, or a cron expression in UTC such as "0 3 * * *"',
  ],
  'backup-to': ['text', '', 'used', 'take backups, into this folder or to s3://BUCKET/PREFIX'],
} as const satisfies Readonly<Record<string, readonly [FlagKind, string, 'used', string]>>

export type BackupFlag = keyof typeof BACKUP_FLAGS

/** The backup flags that were given, as text. */
export type BackupFlagTexts = Readonly<Partial<Record<BackupFlag, string>>>

const NAMES = Object.keys(BACKUP_FLAGS) as readonly BackupFlag[]
const VALUES: Readonly<Record<BackupFlag, string>> = {
  'backup-to': '<place>',
  'backup-schedule': '<when>',
  'backup-keep': '<n>',
  'backup-keys': '[bool]',
  'backup-s3-endpoint': '<url>',
  'backup-s3-region': '<name>',
}

/** Collects the flags for which `valueOf` has a value. */
export function backupFlagTexts(
  valueOf: (name: BackupFlag) => FlagValue | undefined,
): BackupFlagTexts {
  const texts = NAMES.map((name) => {
    const value = valueOf(name)
    return [name, typeof value === 'object' ? '' : String(value ?? '')] as const
  })
  return Object.fromEntries(texts.filter(([, text]) => text !== ''))
}

/** Adds the backup flags and `--restore` to `keelson up`. */
export function withBackupFlags(command: Command): Command {
  for (const name of Object.keys(VALUES) as readonly BackupFlag[]) {
    const [kind, fallback, , note] = BACKUP_FLAGS[name]
    const help = ['', 'false'].includes(fallback) ? note : `${note} (default: ${fallback})`
    const option = new Option(`--${name} ${VALUES[name]}`, help).helpGroup('Backups:')
    command.addOption(option.argParser((given) => parseFlagValue(name, kind, given)))
  }
  const help = 'start from a snapshot file, or the newest in a folder; either may be at s3://'
  return command.addOption(new Option('--restore <backup>', help).helpGroup('Backups:'))
}

/** The flags that {@link withBackupFlags} added, after parsing. */
export function backupFlagsOf(command: Command): BackupFlagTexts {
  return backupFlagTexts((name) => {
    return command.getOptionValue(new Option(`--${name}`).attributeName()) as FlagValue | undefined
  })
}
