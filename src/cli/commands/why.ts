import { Command } from 'commander'
import { printable, UsageError } from '../../base/index.ts'
import type { WhyExplainOptions, WhyReport } from '../../kube/insight/why/index.ts'
import type { HealthCheckTime } from '../../kube/health/nodes.ts'
import { connect, withCluster, type ClusterTargetFlags } from '../flags/cluster.ts'
import { write, type OutputFormatFlag } from '../printer.ts'

interface WhyCommandFlags extends ClusterTargetFlags {
  readonly allNamespaces?: boolean
  readonly from?: string
  readonly to?: string
}

const EXIT_CODES = { healthy: 0, undecided: 1, finding: 3 }

const HELP = `
This command only reads. It prints each fix as a command for you to review and run.

Examples:
  keelson why deployment/web -n shop           Explain one object
  keelson why -n shop                          List the problems in a namespace
  keelson why -A                               List the problems in the cluster
  keelson why --from deploy/web --to db:5432   Explain why a connection fails
  keelson why --to http://shop.example.com/    Check a URL for outside clients

Exit status:
  0  No problem was found.
  1  The command failed, or it found no problem but could not run all checks.
  2  The arguments are wrong.
  3  A problem was found.`

/** `keelson why`: the cause of a symptom, on any Kubernetes. */
export function whyCommand(): Command {
  const command = withCluster(new Command('why'))
    .description('explain why an object or a connection does not work, and how to fix it')
    .argument(
      '[objects...]',
      'the objects to check, such as deploy/web (default: all objects in the namespace)',
    )
    .option('-A, --all-namespaces', 'list the problems in the whole cluster')
    .option('--from <client>', 'the client of a connection: a pod, workload or host name')
    .option(
      '--to <server:port>',
      'the server: KIND/NAME:PORT, HOST:PORT, ADDRESS:PORT or a URL; add /udp for UDP',
    )
    .addHelpText('after', HELP)
  return command.action(async (words: readonly string[], flags: WhyCommandFlags) => {
    const report = await answer(words, flags)
    const { reportLines } = await import('../../kube/insight/why/index.ts')
    const isJson = command.optsWithGlobals<OutputFormatFlag>().output === 'json'
    const lines = isJson ? [printable(JSON.stringify(report))] : reportLines(report, Date.now())
    await write(`${lines.join('\n')}\n`)
    process.exitCode = EXIT_CODES[report.verdict]
  })
}

async function answer(words: readonly string[], flags: WhyCommandFlags): Promise<WhyReport> {
  if (flags.to === undefined ? flags.from !== undefined : words.length > 0 || flags.allNamespaces) {
    throw new UsageError('pass either KIND/NAME, or --to URL, or both --from and --to without -A')
  }
  // Imported late, because every command loads this file.
  const why = await import('../../kube/insight/why/index.ts')
  const { historyOf } = await import('../../kube/insight/rewind/index.ts')
  const connection = await connect(flags)
  const { client, transport, namespace, named } = connection
  const options: WhyExplainOptions = {
    transport,
    history: (resource, at) => historyOf(client, resource, at),
    // A pasted command must reach the cluster that was asked.
    kubectlFlags: (['kubeconfig', 'context'] as const)
      .filter((name) => named[name] !== undefined)
      .map((name) => `--${name}=${named[name]}`),
  }
  const ask = (): Promise<WhyReport> => why.ask(client, { ...flags, words, namespace }, options)
  if (!flags.allNamespaces || words.some((word) => word !== 'all')) return ask()
  const { readFaults } = await import('../../machines/status/status.ts')
  const { ownClusterOf } = await import('../../machines/find-cluster/api.ts')
  const own = await ownClusterOf(connection)
  const present = (): HealthCheckTime => ({ now: Date.now(), isClusterTime: own !== undefined })
  return why.surveyCluster(client, {
    survey: ask,
    present,
    ofStatus: own && (await readFaults(own)),
  })
}
