import { Command, InvalidArgumentError } from 'commander'
import { printable } from '../../base/index.ts'
import { lookAt } from '../../local/up/control/cluster-status.ts'
import { actOn, killLeader, type UpFaultAction } from '../../local/up/control/faults.ts'
import {
  UpClusterRemoteControl,
  wipeCluster,
} from '../../local/up/control/up-cluster-remote-control.ts'
import { execInNode, isNodeName, listNodes } from '../../local/up/control/node-control.ts'
import { show, type CliOutputFormat } from '../printer.ts'
import { directory } from '../flags/read-argument.ts'
import { statusView } from './cluster-status.ts'

interface ClusterCommandFlags {
  readonly dataDir: string
  readonly output: CliOutputFormat
  readonly service?: string
}

type ClusterSubcommandHandler = (cluster: UpClusterRemoteControl) => Promise<string>

/** `keelson cluster`: inspects the cluster that `keelson up` runs, and injects faults. */
export function clusterCommand(): Command {
  const cluster = new Command('cluster')
    .description('inspect the members and nodes that keelson up runs, and inject faults')
    .option('--data-dir <dir>', 'the directory that keelson up uses', directory, 'data')
  const commands = [
    clusterStatusCommand(),
    namedCommand('start', 'start a stopped member or node, or all of them', 'all'),
    plainCommand('kill-leader', 'kill the leader (SIGKILL)', killLeader),
    namedCommand('kill', 'kill a member, or a node with its pods (SIGKILL)').option(
      '--service <name>',
      "kill only the node's agent or containerd, which then restarts automatically",
    ),
    namedCommand('restart', 'kill a member or node, and start it again'),
    namedCommand('pause', 'suspend a member or node (SIGSTOP)'),
    namedCommand('resume', 'resume a suspended member or node (SIGCONT)'),
    namedCommand('isolate', 'disconnect a member from its peers, or a node from the LAN'),
    namedCommand('heal', 'reconnect an isolated member or node'),
    execCommand(),
    plainCommand('stop', 'stop all members and nodes, like keelson down', stop),
    wipeCommand(),
  ]
  for (const command of commands) cluster.addCommand(command)
  return cluster
}

function plainCommand(name: string, description: string, act: ClusterSubcommandHandler): Command {
  return new Command(name)
    .description(description)
    .action((_flags: object, command: Command) => run(command, act))
}

/** A command that takes a name. */
function namedCommand(name: UpFaultAction, description: string, fallback?: string): Command {
  const about = 'a member such as m2, "leader", or a node such as node-1'
  return new Command(name)
    .description(description)
    .argument(fallback === undefined ? '<name>' : '[name]', about, fallback)
    .action(async (target: string, { service }: ClusterCommandFlags, command: Command) => {
      if (service !== undefined && !isNodeName(target)) {
        throw new InvalidArgumentError('--service needs the name of a node')
      }
      await run(command, (cluster) => actOn(cluster, target, name, service))
    })
}

async function run(command: Command, act: ClusterSubcommandHandler): Promise<void> {
  const { dataDir } = command.optsWithGlobals<ClusterCommandFlags>()
  await report(command, await act(await UpClusterRemoteControl.open(dataDir)))
}

async function report(command: Command, done: string): Promise<void> {
  const { output } = command.optsWithGlobals<ClusterCommandFlags>()
  await show({ json: { ok: true, done }, head: ['done'], rows: [[printable(done)]] }, output)
}

function execCommand(): Command {
  return new Command('exec')
    .description('run a program inside a node')
    .argument('<node>', 'a node such as node-1')
    .argument('<command...>', 'the program and its arguments')
    .action(async (node: string, argv: readonly string[], _flags: object, command: Command) => {
      const { dataDir } = command.optsWithGlobals<ClusterCommandFlags>()
      process.exitCode = await execInNode(dataDir, node, argv)
    })
}

async function stop(cluster: UpClusterRemoteControl): Promise<string> {
  await cluster.stop()
  return 'all members have stopped'
}

function wipeCommand(): Command {
  return new Command('wipe')
    .description('delete the data, volumes, logs, keys and images of a stopped cluster')
    .action(async (_flags: object, command: Command) => {
      const { dataDir } = command.optsWithGlobals<ClusterCommandFlags>()
      await wipeCluster(dataDir)
      await report(command, `removed the cluster in ${dataDir}`)
    })
}

function clusterStatusCommand(): Command {
  return new Command('status')
    .description('show the process and Raft status of each member, and the nodes')
    .action(async (_flags: object, command: Command) => {
      const { dataDir, output } = command.optsWithGlobals<ClusterCommandFlags>()
      const { members } = await UpClusterRemoteControl.open(dataDir)
      await show(statusView(await lookAt(members), await listNodes(dataDir)), output)
    })
}
