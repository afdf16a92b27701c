// The commands that list a claim's points, and bring its files back.
import { Command, Option } from 'commander'
import { S3_HELP } from '../../../store/settings/backups.ts'
import { withDirOrKubeconfig, namespaceName } from '../../flags/cluster.ts'
import { directory } from '../../flags/read-argument.ts'

const CLAIM = ['<claim>', 'the PersistentVolumeClaim, as NAME or NAMESPACE/NAME'] as const
const POINT = [
  '--point <id>',
  "a restore point's ID from keelson volume points (default: the newest backup)",
] as const
const WHEN = 'this time, given as an age (10m, 1d) or in RFC 3339'

// Imported late, because every command loads this file.
const load = () => import('../../restores.ts')

/** `keelson volume points`. */
export function pointsCommand(): Command {
  return withClaim(new Command('points'))
    .description("list a claim's restore points (snapshots, replicas and backups), newest first")
    .action(async (claim: string, _: object, command: Command) => {
      await (await load()).showPoints(claim, command.optsWithGlobals())
    })
}

/** `keelson volume extract`. */
export function extractCommand(): Command {
  return withClaim(new Command('extract'))
    .description('list the files in a restore point of a claim, or copy them to this host')
    .argument('[paths...]', "files or folders, relative to the volume's root; . means everything")
    .option(
      '--into <dir>',
      'copy into this local folder; existing files are never overwritten',
      directory,
    )
    .option(...POINT)
    .addOption(
      new Option('--list', 'only list the files (the default if no path is given)').conflicts(
        'into',
      ),
    )
    .action(async (claim: string, paths: readonly string[], _: object, command: Command) => {
      await (await load()).extract(claim, paths, command.optsWithGlobals())
    })
}

/** `keelson restore claim`. */
export function restoreClaimCommand(): Command {
  const command = withClaim(new Command('claim'))
    .description("restore a claim's files from a restore point, in place or into a new claim")
    .option(...POINT)
    .addOption(
      new Option('--to <when>', `use the last restore point up to ${WHEN}`).conflicts('point'),
    )
    .option(
      '--as <claim>',
      'restore into a new claim with this name, and leave the original unchanged',
    )
  return withQuestion(command).action(async (claim: string) => {
    await (await load()).restoreClaim(claim, command.optsWithGlobals())
  })
}

/** `keelson restore namespace`. */
export function restoreNamespaceCommand(): Command {
  const command = withBackups(new Command('namespace'))
    .description("restore a namespace's objects and the files of its claims from a backup")
    .argument('<name>', 'the name of the namespace in the backup', namespaceName)
    .option('--backup <name>', 'the backup (default: the newest that has the namespace)')
    .addOption(new Option('--to <when>', `use the last backup up to ${WHEN}`).conflicts('backup'))
    .option(
      '--as <name>',
      'restore into a new namespace with this name, and leave the original unchanged',
      namespaceName,
    )
    .option('--allow-partial', 'skip the objects and files that cannot be restored')
    .option(
      '--encryption-provider-config <file>',
      "the EncryptionConfiguration that decrypts the backup's objects (default: this member's)",
    )
  return withQuestion(command).action(async (name: string) => {
    await (await load()).restoreNamespace(name, command.optsWithGlobals())
  })
}

function withClaim(command: Command): Command {
  return withBackups(command)
    .argument(...CLAIM)
    .option(
      '-n, --namespace <name>',
      'the namespace (default: the namespace of the kubeconfig context)',
      namespaceName,
    )
}

function withBackups(command: Command): Command {
  return withDirOrKubeconfig(command)
    .option(
      '--from <place>',
      'the backup folder, or s3://BUCKET/PREFIX (default: where scheduled backups go)',
      directory,
    )
    .option(
      '--password-file <file>',
      "the file with the backups' password (default: the file that scheduled backups use)",
    )
    .option('--s3-endpoint <url>', S3_HELP.endpoint)
    .option('--s3-region <name>', S3_HELP.region)
}

function withQuestion(command: Command): Command {
  return command
    .option(
      '--node <name>',
      "restore the files onto this node (default: the volume's node, or another suitable node)",
    )
    .option('--dry-run', 'show what would change, and change nothing')
    .option('-y, --yes', 'do not ask for confirmation')
}
