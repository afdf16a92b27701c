import { Command, InvalidArgumentError } from 'commander'
import { printable } from '../../base/index.ts'
import { duration, httpsUrl } from '../flags/read-argument.ts'
import { show, type OutputFormatFlag } from '../printer.ts'

const NAME = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/
const WORD = '[A-Za-z0-9]([-\\w.]{0,61}[A-Za-z0-9])?'
const LABEL = new RegExp(`^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?${WORD}=(${WORD})?$`)

// The actions import what they need, because every command loads this file.

/** `keelson federation`: the member clusters of a hub. */
export function federationCommand(): Command {
  return new Command('federation')
    .description('join Kubernetes clusters to a hub cluster, which distributes objects to them')
    .addCommand(joinCommand())
    .addCommand(leaveCommand())
    .addCommand(statusCommand())
}

function joinCommand(): Command {
  return subcommand('join', 'register a cluster with the hub, and wait until the hub reaches it')
    .argument('<name>', "the hub's name for the cluster", clusterName)
    .requiredOption('--kubeconfig <file>', "an administrator's kubeconfig of the joining cluster")
    .option('--context <name>', 'the kubeconfig context (default: the current context)')
    .option(
      '--label <key=value>',
      'a label by which Placements select the cluster; repeatable',
      addLabel,
    )
    .option(
      '--server <url>',
      "the URL at which the hub reaches the cluster (default: the kubeconfig's server)",
      httpsUrl,
    )
    .option('--timeout <duration>', 'how long to wait for the hub (default: 30s)', duration)
    .action(async (name: string, _: object, command: Command) => {
      const { joinHub } = await import('../../kube/federation/join.ts')
      const json = await joinHub(name, command.optsWithGlobals())
      await report(
        command,
        json,
        `the cluster ${name} (${json.server}, ${json.version}) has joined`,
      )
    })
}

function leaveCommand(): Command {
  return subcommand(
    'remove',
    'remove a cluster from the hub, and delete the objects that the hub copied to it',
  )
    .argument('<name>', "the hub's name for the cluster", clusterName)
    .option('--keep-copies', 'keep the copied objects; this also works for an unreachable cluster')
    .option('--timeout <duration>', 'how long to wait for the hub (default: 30s)', duration)
    .action(async (name: string, _: object, command: Command) => {
      const { leaveHub } = await import('../../kube/federation/leave.ts')
      const json = await leaveHub(name, command.optsWithGlobals())
      const copies = json.keptCopies ? 'keep running' : 'are deleted'
      await report(command, json, `the cluster ${name} has left; its copies ${copies}`)
    })
}

function statusCommand(): Command {
  const statuses =
    '0 all are ready, 1 failure, 2 usage error, 3 a cluster or Placement is not ready'
  return subcommand('status', 'show the member clusters and the Placements')
    .addHelpText('after', `\nExit status: ${statuses}.`)
    .action(async (_: object, command: Command) => {
      await (await import('./federation-status.ts')).showStatus(command.optsWithGlobals())
    })
}

function report(command: Command, json: object, done: string): Promise<void> {
  const { output } = command.optsWithGlobals<OutputFormatFlag>()
  return show({ json, head: ['done'], rows: [[printable(done)]] }, output)
}

function subcommand(name: string, description: string): Command {
  return new Command(name)
    .description(description)
    .option(
      '--hub-kubeconfig <file>',
      "the hub's kubeconfig (default: $KUBECONFIG, or ~/.kube/config)",
    )
    .option('--hub-context <name>', "the hub's context (default: the current context)")
}

function clusterName(text: string): string {
  if (NAME.test(text)) return text
  throw new InvalidArgumentError('want lower-case letters, digits and dashes, such as eu-1')
}

function addLabel(text: string, labels: Record<string, string> = {}): Record<string, string> {
  if (!LABEL.test(text)) throw new InvalidArgumentError('want a label such as region=eu')
  const [key = '', value = ''] = text.split('=')
  return { ...labels, [key]: value }
}
