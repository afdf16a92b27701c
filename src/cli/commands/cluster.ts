import { setTimeout as wait } from 'node:timers/promises'
import { Command, InvalidArgumentError } from 'commander'
import { printable } from '../../base/index.ts'
import type { MemberStatus } from '../../client/index.ts'
import { roleText } from '../ctl/index.ts'
import type { NodeAction } from '../local/control-socket.ts'
import { LocalMembers } from '../local/local-members.ts'
import type { LocalMember } from '../local/member-pid.ts'
import { actOnNode, execInNode, isNodeName, listNodes } from '../local/node-control.ts'
import type { NodeView } from '../local/node-names.ts'
import { openClient } from '../open-client.ts'
import { colors, show, type OutputForm, type View } from '../printer.ts'
import { directory, showId } from '../flags/read-argument.ts'

const STATUS_TIMEOUT_MS = 1000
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
  const add = (name: string, description: string, act: Act): void => {
    cluster.addCommand(
      new Command(name)
        .description(description)
        .action(async (_flags: object, command: Command) => {
          await run(command, '', act)
        }),
    )
  }
  const addNamed = (
    name: keyof typeof DONE_TO_NODES,
    fallback: string,
    description: string,
    act: Act,
  ): Command => {
    const form = fallback === '' ? '<name>' : '[name]'
    const about = 'a member such as m2, "leader", or a node such as node-1'
    const made = new Command(name).description(description)
    const named =
      fallback === '' ? made.argument(form, about) : made.argument(form, about, fallback)
    named.action(async (target: string, { service }: ClusterFlags, command: Command) => {
      if (service !== undefined && !isNodeName(target)) {
        throw new InvalidArgumentError('--service needs the name of a node')
      }
      await run(command, target, isNodeName(target) ? onNode(name, service) : act)
    })
    cluster.addCommand(made)
    return made
  }
  cluster.addCommand(clusterStatusCommand())
  addNamed('start', 'all', 'restart members that have exited, or a node', start)
  add('kill-leader', 'kill the leader (SIGKILL)', killLeader)
  addNamed('kill', '', 'kill a member, or a node with its pods (SIGKILL)', kill).option(
    '--service <name>',
    "kill only the node's agent or containerd, which then restarts",
  )
  addNamed('restart', '', 'kill a member or node, and start it again', restart)
  addNamed('pause', '', 'suspend a member or node (SIGSTOP)', pause)
  addNamed('resume', '', 'resume a suspended member or node (SIGCONT)', resume)
  addNamed('isolate', '', 'disconnect a member from its peers, or a node from all', isolate)
  addNamed('heal', '', 'reconnect an isolated member or node', heal)
  cluster.addCommand(execCommand())
  add('stop', 'stop all members, like keelson down', stop)
  add('wipe', 'delete the data, logs, keys and images of a stopped cluster', wipe)
  return cluster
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

/** A member and its status, which is undefined if it does not answer. */
interface MemberView {
  readonly member: LocalMember
  readonly status: MemberStatus | undefined
}

function termOf({ status }: MemberView): number {
  return status?.raftTerm ?? 0
}

async function lookAt(members: readonly LocalMember[]): Promise<readonly MemberView[]> {
  const urls = members.map((member) => member.client)
  const client = openClient(urls, STATUS_TIMEOUT_MS)
  try {
    return await Promise.all(
      members.map(async (member) => {
        const asked = member.state === 'running' ? client.status(member.client) : undefined
        return { member, status: await asked?.catch(() => undefined) }
      }),
    )
  } finally {
    client.close()
  }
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

function statusView(views: readonly MemberView[], nodes: readonly NodeView[]): View {
  const nodeRows = nodes.map(({ name, ip, state }) => {
    return [
      name,
      '-',
      state === 'ready' ? state : colors.red(state),
      'node',
      '-',
      '-',
      '-',
      ip,
      '-',
    ]
  })
  return {
    json: { members: views.map(viewJson), ...(nodes.length > 0 && { nodes }) },
    head: ['member', 'pid', 'state', 'role', 'term', 'index', 'revision', 'clients', 'metrics'],
    rows: views
      .map(({ member, status }) => [
        member.name,
        member.state === 'stopped' ? '-' : String(member.pid),
        member.state === 'running' ? member.state : colors.red(member.state),
        status === undefined ? '-' : roleText(status, colors.isColorSupported),
        ...[status?.raftTerm, status?.raftIndex, status?.revision].map((value) =>
          String(value ?? '-'),
        ),
        printable(member.client),
        printable(member.metrics),
      ])
      .concat(nodeRows),
  }
}

function viewJson({ member, status }: MemberView): object {
  if (status === undefined) return member
  const { raftTerm: term, raftIndex: index, revision, isLeader } = status
  return { ...member, id: showId(status.memberId), isLeader, term, index, revision }
}
