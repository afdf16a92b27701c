import { setTimeout as wait } from 'node:timers/promises'
import { Command } from 'commander'
import { printable } from '../../base/index.ts'
import type { MemberStatus } from '../../client/index.ts'
import { roleText } from '../ctl/index.ts'
import { LocalMembers } from '../local/local-members.ts'
import type { LocalMember } from '../local/member-pid.ts'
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
}

type Act = (cluster: LocalMembers, name: string) => Promise<string>

/** `keelson cluster`: inspects the cluster that `keelson up` runs, and injects faults. */
export function clusterCommand(): Command {
  const cluster = new Command('cluster')
    .description('inspect the members that keelson up runs, and inject faults')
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
  const addNamed = (name: string, fallback: string, description: string, act: Act): void => {
    const form = fallback === '' ? '<member>' : '[member]'
    const about = 'a member name, or "leader"'
    const made = new Command(name).description(description)
    const named =
      fallback === '' ? made.argument(form, about) : made.argument(form, about, fallback)
    named.action(async (member: string, _flags: object, command: Command) => {
      await run(command, member, act)
    })
    cluster.addCommand(made)
  }
  cluster.addCommand(clusterStatusCommand())
  addNamed('start', 'all', 'restart members that have exited', start)
  add('kill-leader', 'kill the leader (SIGKILL)', killLeader)
  addNamed('pause', '', 'suspend a member (SIGSTOP)', pause)
  addNamed('resume', '', 'resume a suspended member (SIGCONT)', resume)
  addNamed('isolate', '', 'disconnect a member from its peers', isolate)
  addNamed('heal', '', 'reconnect an isolated member', heal)
  add('stop', 'stop all members, like keelson down', stop)
  add('wipe', 'delete the data, logs and keys of a stopped cluster', wipe)
  return cluster
}

async function run(command: Command, name: string, act: Act): Promise<void> {
  const { dataDir, output } = command.optsWithGlobals<ClusterFlags>()
  const done = await act(await LocalMembers.open(dataDir), name)
  await show({ json: { ok: true, done }, head: ['done'], rows: [[printable(done)]] }, output)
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
    .description('show the process and Raft status of each member')
    .action(async (_flags: object, command: Command) => {
      const { dataDir, output } = command.optsWithGlobals<ClusterFlags>()
      const { members } = await LocalMembers.open(dataDir)
      await show(statusView(await lookAt(members)), output)
    })
}

function statusView(views: readonly MemberView[]): View {
  return {
    json: { members: views.map(viewJson) },
    head: ['member', 'pid', 'state', 'role', 'term', 'index', 'revision', 'clients', 'metrics'],
    rows: views.map(({ member, status }) => [
      member.name,
      member.state === 'stopped' ? '-' : String(member.pid),
      member.state === 'running' ? member.state : colors.red(member.state),
      status === undefined ? '-' : roleText(status, colors.isColorSupported),
      ...[status?.raftTerm, status?.raftIndex, status?.revision].map((value) =>
        String(value ?? '-'),
      ),
      printable(member.client),
      printable(member.metrics),
    ]),
  }
}

function viewJson({ member, status }: MemberView): object {
  if (status === undefined) return member
  const { raftTerm: term, raftIndex: index, revision, isLeader } = status
  return { ...member, id: showId(status.memberId), isLeader, term, index, revision }
}
