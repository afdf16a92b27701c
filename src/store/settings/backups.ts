import { placeMistake } from '../../base/index.ts'
import {
  absolutePath,
  bool,
  count,
  duration,
  file,
  named,
  want,
} from '../../base/settings/kinds.ts'
import { declare, grouped, type ParsedSettings } from '../../base/settings/setting.ts'

/** The help of the flags that choose an S3 server. */
export const S3_HELP = {
  endpoint: "URL of an S3 server other than Amazon's (default: $AWS_ENDPOINT_URL)",
  region: 'region of the S3 bucket (default: $AWS_REGION, or us-east-1)',
} as const

const place = declare({
  form: '<place>',
  parse: (given) => given,
  // A mistake stays as it is, so that `locationOf` still knows it for one.
  absolute: (given) => (given.includes('://') || placeMistake(given) ? given : absolutePath(given)),
})

const size = declare({
  form: '<size>',
  parse: (given) => {
    const [, digits, unit = '', isBinary] = /^(\d{1,15})(?:([KMGT])(i)?)?$/.exec(given) ?? []
    if (digits === undefined) return want('a size such as 500Mi or 10Gi')
    return Number(digits) * (isBinary ? 1024 : 1000) ** ['', 'K', 'M', 'G', 'T'].indexOf(unit)
  },
})

/** What the scheduled backups of a member read. */
export const BACKUP_SETTINGS = grouped('Backups:', {
  'backup-to': place('', 'save scheduled backups in this folder, or at s3://BUCKET/PREFIX'),
  'backup-schedule': named('<when>')(
    '1h',
    'time between backups, or a cron expression in UTC such as "0 3 * * *"',
  ),
  'backup-changes': duration(
    '0s',
    'also save what has changed at this interval, such as 2s, so that any second can be ' +
      'restored; 0 saves only snapshots',
  ),
  'backup-keep': count('24', 'number of backups to keep; 0 keeps all'),
  'backup-keys': bool('false', "keep the Kubernetes API's private keys beside each backup"),
  'backup-volumes': bool('false', 'save the local volumes with each backup, using restic'),
  'backup-verify-budget': size(
    '2Gi',
    'how many bytes a day Keelson may read to test its backups by restoring them; ' +
      '0 turns these tests off',
  ),
  'backup-password-file': file('', 'file with the password that encrypts all of a backup'),
  'backup-encrypt': bool('false', 'refuse to start without that password'),
  'backup-s3-endpoint': named('<url>')('', S3_HELP.endpoint),
  'backup-s3-region': named('<name>')('', S3_HELP.region),
})

/** The help of `--to` in the commands that restore the store. */
export const RESTORE_TO_HELP: string =
  'restore the store as it was at a time (2026-01-02T14:03:20Z), a duration ago (10m) or at a ' +
  'revision (default: the newest state)'

export type BackupSettings = ParsedSettings<typeof BACKUP_SETTINGS>
