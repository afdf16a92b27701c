import { setTimeout as wait } from 'node:timers/promises'
import { Command, InvalidArgumentError } from 'commander'
import { printable } from '../../base/index.ts'
import { lookAt, statusView, termOf } from '../local/cluster-status.ts'
import type { NodeAction } from '../local/control-socket.ts'
import { LocalMembers } from '../local/local-members.ts'
import type { LocalMember } from '../local/member-pid.ts'
import { actOnNode, execInNode, isNodeName, listNodes } from '../local/node-control.ts'
import { show, type OutputForm } from '../printer.ts'
import { directory } from '../flags/read-argument.ts'

/** After `kill-leader`, the new leader is awaited for about six seconds. */
const LEADER_POLL_MS = 100
const LEADER_POLLS = 60

interface ClusterFlags {
  readonly dataDir: string
  readonly output: OutputForm
  readonly service?: string
}

/** The commands that take the name of a node too, and their past tense. */
const DONE_TO_NODES: Readonly<Record<Exclude<NodeAction, 'enter'>, string>> = {
  start: 'started',
  kill: 'killed',
  restart: 'restarted',
  pause: 'paused',
  resume: 'resumed',
  isolate: 'isolated',
  heal: 'healed',
}

type Act = (cluster: LocalMembers, name: string) => Promise<string>

/** `keelson cluster`: inspects the cluster that `keelson up` runs, and injects faults. */
export function clusterCommand(): Command {
  const cluster = new Command('cluster')
    .description('inspect the members and nodes that keelson up runs, and inject faults')
    .option('--data-dir <dir>', 'the directory that keelson up uses', directory, 'data')
  const commands = [
    clusterStatusCommand(),
    namedCommand('start', 'restart members that have exited, or a node', start, 'all'),
    plainCommand('kill-leader', 'kill the leader (SIGKILL)', killLeader),
    namedCommand('kill', 'kill a member, or a node with its pods (SIGKILL)', kill).option(
      '--service <name>',
      "kill only the node's agent or containerd, which then restarts",
    ),
    namedCommand('restart', 'kill a member or node, and start it again', restart),
    namedCommand('pause', 'suspend a member or node (SIGSTOP)', pause),
    namedCommand('resume', 'resume a suspended member or node (SIGCONT)', resume),
    namedCommand('isolate', 'disconnect a member from its peers, or a node from the LAN', isolate),
    namedCommand('heal', 'reconnect an isolated member or node', heal),
    execCommand(),
    plainCommand('stop', 'stop all members and nodes, like keelson down', stop),
    plainCommand('wipe', 'delete the data, logs, keys and images of a stopped cluster', wipe),
  ]
  for (const command of commands) cluster.addCommand(command)
  return cluster
}

function plainCommand(name: string, description: string, act: Act): Command {
  return new Command(name)
    .description(description)
    .action((_flags: object, command: Command) => run(command, '', act))
}

/** A command that takes a name. `act` is what it does to a member. */
function namedCommand(
  name: keyof typeof DONE_TO_NODES,
  description: string,
  act: Act,
  fallback?: string,
): Command {
  const about = 'a member such as m2, "leader", or a node such as node-1'
  return new Command(name)
    .description(description)
    .argument(fallback === undefined ? '<name>' : '[name]', about, fallback)
    .action(async (target: string, { service }: ClusterFlags, command: Command) => {
      if (service !== undefined && !isNodeName(target)) {
        throw new InvalidArgumentError('--service needs the name of a node')
      }
      await run(command, target, isNodeName(target) ? onNode(name, service) : act)
    })
}

async function run(command: Command, name: string, act: Act): Promise<void> {
  const { dataDir, output } = command.optsWithGlobals<ClusterFlags>()
  const done = await act(await LocalMembers.open(dataDir), name)
  await show({ json: { ok: true, done }, head: ['done'], rows: [[printable(done)]] }, output)
}

function onNode(action: keyof typeof DONE_TO_NODES, service: string | undefined): Act {
  return async ({ dir }, name) => {
    await actOnNode(dir, name, action, service)
    return `${DONE_TO_NODES[action]} ${service === undefined ? name : `${service} on ${name}`}`
  }
}

function execCommand(): Command {
  return new Command('exec')
    .description('run a program inside a node: exec node-1 -- ip route')
    .argument('<node>', 'a node such as node-1')
    .argument('<command...>', 'the program and its arguments')
    .action(async (node: string, argv: readonly string[], _flags: object, command: Command) => {
      const { dataDir } = command.optsWithGlobals<ClusterFlags>()
      process.exitCode = await execInNode(dataDir, node, argv)
    })
}

async function kill(cluster: LocalMembers, name: string): Promise<string> {
  const member = await find(cluster, name)
  await cluster.kill(member)
  return `killed ${member.name}`
}

async function restart(cluster: LocalMembers, name: string): Promise<string> {
  const member = await find(cluster, name)
  if (member.state !== 'stopped') await cluster.kill(member)
  await cluster.start(member.name)
  return `restarted ${member.name}`
}

async function start(cluster: LocalMembers, name: string): Promise<string> {
  await cluster.start(name)
  return name === 'all' ? 'all members are running' : `${name} is running`
}

async function killLeader(cluster: LocalMembers): Promise<string> {
  const leader = await findLeader(cluster)
  cluster.signal(leader, 'SIGKILL')
  const killed = `killed the leader ${leader.name} (pid ${leader.pid})`
  const successor = await waitForNewLeader(
    cluster.members.filter(({ name }) => name !== leader.name),
  )
  return successor === undefined
    ? `${killed}; no new leader yet`
    : `${killed}; the new leader is ${successor}`
}

/** The name of the new leader; undefined if none is elected in time. */
async function waitForNewLeader(others: readonly LocalMember[]): Promise<string | undefined> {
  for (let look = 0; look < LEADER_POLLS; look++) {
    const views = await lookAt(others)
    const successor = views.find(({ status }) => status?.isLeader === true)
    if (successor !== undefined) return successor.member.name
    await wait(LEADER_POLL_MS)
  }
  return undefined
}

async function pause(cluster: LocalMembers, name: string): Promise<string> {
  const member = await find(cluster, name)
  cluster.signal(member, 'SIGSTOP')
  return `paused ${member.name}`
}

async function resume(cluster: LocalMembers, name: string): Promise<string> {
  const member = cluster.named(name)
  cluster.signal(member, 'SIGCONT')
  return `resumed ${member.name}`
}

async function isolate(cluster: LocalMembers, name: string): Promise<string> {
  const member = await find(cluster, name)
  await cluster.cut(member, 'isolate')
  return `isolated ${member.name}`
}

async function heal(cluster: LocalMembers, name: string): Promise<string> {
  const member = cluster.named(name)
  await cluster.cut(member, 'heal')
  return `healed ${member.name}`
}

async function stop(cluster: LocalMembers): Promise<string> {
  await cluster.stop()
  return 'all members have stopped'
}

async function wipe(cluster: LocalMembers): Promise<string> {
  await cluster.wipe()
  return `removed the cluster in ${cluster.dir}`
}

async function find(cluster: LocalMembers, name: string): Promise<LocalMember> {
  return name === 'leader' ? findLeader(cluster) : cluster.named(name)
}

/**
 * Asks the members, because the record may be stale. An isolated leader still claims to lead, so
 * the highest term wins.
 */
async function findLeader(cluster: LocalMembers): Promise<LocalMember> {
  const views = await lookAt(cluster.members)
  const leaders = views.filter(({ status }) => status?.isLeader === true)
  const newest = leaders.toSorted((a, b) => termOf(b) - termOf(a))[0]
  return newest?.member ?? cluster.named('leader')
}

function clusterStatusCommand(): Command {
  return new Command('status')
    .description('show the process and Raft status of each member, and the nodes')
    .action(async (_flags: object, command: Command) => {
      const { dataDir, output } = command.optsWithGlobals<ClusterFlags>()
      const { members } = await LocalMembers.open(dataDir)
      await show(statusView(await lookAt(members), await listNodes(dataDir)), output)
    })
}
