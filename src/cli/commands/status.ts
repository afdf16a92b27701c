import { resolve } from 'node:path'
import { Command } from 'commander'
import { printable } from '../../base/index.ts'
import {
  findOwnCluster,
  ownCluster,
  type LocalKeelsonInstallation,
} from '../../machines/find-cluster/index.ts'
import { reportJson } from '../../store/ctl/index.ts'
import { showFindings } from '../findings.ts'
import { withClusterDir } from '../flags/machine-dir.ts'
import { write, type OutputFormatFlag } from '../printer.ts'
import { unfinishedTakeover } from '../status-route.ts'

type StatusCommandFlags = OutputFormatFlag & {
  readonly dataDir?: string
  readonly strict?: boolean
}

const HELP = `
This command checks the cluster that keelson up, init or join runs on this host.
It does not use $KUBECONFIG; for any other cluster, run keelson why -A.

If this host has no such cluster, or if you pass an etcdctl flag such as
--endpoints or --cluster, it runs keelson ctl status instead. That prints one
line for each endpoint, and runs the same checks of the store.

Exit status: 0 all works, perhaps with warnings; 1 a check failed or could not
read its facts, as when a member is down or backups fail; 2 usage error.`

/** `keelson status`: the health of the cluster that runs on this host. */
export function statusCommand(): Command {
  return withClusterDir(new Command('status'))
    .description('show members, quorum, nodes, backups and certificates')
    .option('--strict', 'exit with status 1 on warnings as well as on failures')
    .addHelpText('after', HELP)
    .action((_: object, command: Command) => showStatus(command.optsWithGlobals()))
}

/** Serves the console of the machine whose directory is the working directory. */
export async function printFaults(): Promise<number> {
  const { readFaults } = await import('../../machines/status/status.ts')
  await write(JSON.stringify(await readFaults(await ownCluster('.'))))
  return 0
}

async function showStatus(flags: StatusCommandFlags): Promise<void> {
  const unfinished = flags.dataDir === undefined ? await unfinishedTakeover() : undefined
  if (unfinished !== undefined && (await findOwnCluster()) === undefined) {
    return showFindings({ findings: [unfinished] }, flags)
  }
  const cluster = await ownCluster(flags.dataDir)
  if (flags.output !== 'json') nameCluster(cluster)
  // Imported late, because every command loads this file.
  const { readHealth } = await import('../../machines/status/status.ts')
  const { findings, members, nodes, survives = null, claims = null } = await readHealth(cluster)
  const report = {
    dataDir: cluster.dir,
    findings: unfinished === undefined ? findings : [unfinished, ...findings],
    members: members.map((member) => ({ name: member.name, ...reportJson(member) })),
    nodes,
    survives,
    claims,
    // All that `keelson status` printed before 0.4.0.
    endpoints: members.slice(0, 1).map(reportJson),
  }
  await showFindings(report, flags)
}

/** A script gets no line unless it may mean another cluster, because cron mails all of stderr. */
function nameCluster({ dir, kubeconfig }: LocalKeelsonInstallation): void {
  const named = process.env['KUBECONFIG']
  const isIgnored = named && resolve(named) !== kubeconfig
  if (isIgnored || process.stderr.isTTY) console.error(printable(`Using the cluster in ${dir}.`))
  if (isIgnored) {
    console.error('This command ignores $KUBECONFIG. To check that cluster, run keelson why -A.')
  }
}
