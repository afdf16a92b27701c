// The commands that list a claim's points, and bring its files back.
import { Command, Option } from 'commander'
import { S3_HELP } from '../../../run/settings/backups.ts'
import { KUBECONFIG_FLAG, namespaceName } from '../../flags/cluster.ts'
import { withClusterDir } from '../../flags/machine-dir.ts'
import { directory } from '../../flags/read-argument.ts'

const CLAIM = ['<claim>', 'NAME, or NAMESPACE/NAME'] as const
const POINT = [
  '--point <id>',
  'a point of keelson volume points (default: the newest backup)',
] as const
const WHEN = 'a duration (10m, 1d) or an RFC 3339 time'

// Imported late, because every command loads this file.
const load = () => import('../../restores.ts')

/** `keelson volume points`. */
export function pointsCommand(): Command {
  return withClaim(new Command('points'))
    .description("list the snapshots, replicas and backups of a claim's files, the newest first")
    .action(async (claim: string, _: object, command: Command) => {
      await (await load()).showPoints(claim, command.optsWithGlobals())
    })
}

/** `keelson volume extract`. */
export function extractCommand(): Command {
  return withClaim(new Command('extract'))
    .description("copy files or folders out of one of a claim's points, or list them")
    .argument('[paths...]', "from the volume's root; . is all")
    .option('--into <dir>', 'the folder on this host; nothing in it is overwritten', directory)
    .option(...POINT)
    .addOption(new Option('--list', 'list the files, as without paths').conflicts('into'))
    .action(async (claim: string, paths: readonly string[], _: object, command: Command) => {
      await (await load()).extract(claim, paths, command.optsWithGlobals())
    })
}

/** `keelson restore claim`. */
export function restoreClaimCommand(): Command {
  const command = withClaim(new Command('claim'))
    .description("put a claim's files back to a point, or into a new claim")
    .option(...POINT)
    .addOption(new Option('--to <when>', `the last point up to ${WHEN}`).conflicts('point'))
    .option('--as <claim>', 'make a new claim of this name, and leave the old one as it is')
  return withQuestion(command).action(async (claim: string) => {
    await (await load()).restoreClaim(claim, command.optsWithGlobals())
  })
}

/** `keelson restore namespace`. */
export function restoreNamespaceCommand(): Command {
  const command = withBackups(new Command('namespace'))
    .description("put a namespace's objects and its claims' files back to a backup")
    .argument('<name>', 'its name in the backup', namespaceName)
    .option('--backup <name>', 'the backup (default: the newest that has the namespace)')
    .addOption(new Option('--to <when>', `the last backup up to ${WHEN}`).conflicts('backup'))
    .option('--as <name>', 'make a new namespace, and leave the old one as it is', namespaceName)
    .option('--allow-partial', 'go on without the objects and files that cannot come back')
    .option('--encryption-provider-config <file>', "the keys of the backup's encrypted objects")
  return withQuestion(command).action(async (name: string) => {
    await (await load()).restoreNamespace(name, command.optsWithGlobals())
  })
}

function withClaim(command: Command): Command {
  return withBackups(command)
    .argument(...CLAIM)
    .option('-n, --namespace <name>', "the namespace (default: the context's)", namespaceName)
}

function withBackups(command: Command): Command {
  return withClusterDir(command)
    .option(...KUBECONFIG_FLAG)
    .option(
      '--from <place>',
      "a folder, or s3://BUCKET/PREFIX (default: the schedule's)",
      directory,
    )
    .option(
      '--password-file <file>',
      "the file with the backups' password (default: the schedule's)",
    )
    .option('--s3-endpoint <url>', S3_HELP.endpoint)
    .option('--s3-region <name>', S3_HELP.region)
}

function withQuestion(command: Command): Command {
  return command
    .option('--node <name>', 'the node for the files (default: their own, or one that fits)')
    .option('--dry-run', 'show what would change, and change nothing')
    .option('-y, --yes', 'do not ask')
}
