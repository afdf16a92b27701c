import { Command, InvalidArgumentError } from 'commander'
import { errorText, shellLine, UsageError } from '../../base/index.ts'
import { S3_HELP } from '../../store/settings/backups.ts'
import { numberReader } from '../../base/settings/kinds.ts'
import { withCluster } from '../flags/cluster.ts'

// Imported late, because every command loads this file.
const load = () => import('../rewind.ts')

/** `keelson history`: the changes of one object. `run.ts` passes the form for keys to ctl. */
export function historyCommand(): Command {
  const history = withPast(new Command('history'))
    .description('list the changes of keys, of a Kubernetes object or of a namespace')
    .option('--all', 'also list status updates and changes made by controllers')
    .option('--limit <n>', 'list at most this many changes', readLimit, 20)
    .action(async (target: string | undefined, _: object, command: Command) => {
      const object = checkedObject(target, command)
      await (await load()).showHistory(object, command.optsWithGlobals())
    })
  return withKeys(history).option('--since <when>', 'list the changes after this moment')
}

/** `keelson rewind`: puts an object or a namespace back. */
export function rewindCommand(): Command {
  const rewind = withPast(new Command('rewind'))
    .description('put keys, a Kubernetes object or a namespace back, even after their deletion')
    .option(
      '--to <when>',
      'the moment to go back to: an age (10m, 1d), an RFC 3339 time or a revision ' +
        '(default: before the last change or the deletion; with --from-backup, ' +
        'the last state in the backup)',
    )
    .option(
      '--with-data',
      'also rewind the files of its claims that use the storage class "replicated"',
    )
    .option('--dry-run', 'show the diff and its predicted effects, and change nothing')
    .option('-y, --yes', 'do not ask for confirmation')
    .action(async (target: string | undefined, _: object, command: Command) => {
      const object = checkedObject(target, command)
      await (await load()).rewind(object, command.optsWithGlobals())
    })
  return withKeys(rewind)
}

function withPast(command: Command): Command {
  return withCluster(command)
    .argument('[kind/name]', 'the object, such as deployment/web or namespace/shop')
    .option(
      '--from-backup <backup>',
      'read the history from this backup file, ' +
        'or from the newest backup in this folder or s3:// URL',
    )
    .option(
      '--encryption-provider-config <file>',
      'the EncryptionConfiguration that decrypts the objects in the backup',
    )
    .option('--password-file <file>', 'file with the password of an encrypted backup')
    .option('--s3-endpoint <url>', S3_HELP.endpoint)
    .option('--s3-region <name>', S3_HELP.region)
}

/** These flags are declared for the help and for completion. */
function withKeys(command: Command): Command {
  return command
    .optionsGroup(`For keys (keelson ctl ${command.name()} --help lists all flags):`)
    .option('--prefix <prefix>', 'all keys of the store that begin with this')
    .option('--key <key>', 'one key of the store')
}

/** Refuses what cannot be an object before any cluster is looked for, since it may mean keys. */
function checkedObject(target: string | undefined, command: Command): string {
  if (target !== undefined && /^[^/]+\/[^/]+$/.test(target)) return target
  const given = target === undefined ? '' : `, not "${target}"`
  const { to } = command.opts<{ to?: string }>()
  const when = command.name() === 'rewind' ? ['--to', to ?? '10m'] : ['--since', '1h']
  const forKeys = shellLine(['keelson', command.name(), '--prefix', target ?? 'PREFIX', ...when])
  throw new UsageError(
    `expected KIND/NAME, such as deployment/web${given}; for keys, run: ${forKeys}`,
  )
}

function readLimit(text: string): number {
  try {
    return numberReader(1, 100_000)(text)
  } catch (error) {
    throw new InvalidArgumentError(errorText(error))
  }
}
