import { setTimeout as wait } from 'node:timers/promises'
import { lookAt, termOf } from './cluster-status.ts'
import type { UpNodeAction } from './control-socket.ts'
import type { UpClusterRemoteControl } from './up-cluster-remote-control.ts'
import type { UpMemberWithProcessState } from '../../../store/process/local-cluster/member-pid.ts'
import { actOnNode, isNodeName, listNodes } from './node-control.ts'

/** After `kill-leader`, the new leader is awaited for about six seconds. */
const LEADER_POLL_MS = 100
const LEADER_POLLS = 60

/** What can be done to both a member and a node. */
export type UpFaultAction = Exclude<UpNodeAction, 'enter'>

const ON_MEMBERS = { start, kill, restart, pause, resume, isolate, heal }

const DONE_TO_NODES: Readonly<Record<UpFaultAction, string>> = {
  start: 'started',
  kill: 'killed',
  restart: 'restarted',
  pause: 'paused',
  resume: 'resumed',
  isolate: 'isolated',
  heal: 'healed',
}

/** Injects or ends a fault of a member, a node or a node's service. Resolves with what it did. */
export async function actOn(
  cluster: UpClusterRemoteControl,
  name: string,
  action: UpFaultAction,
  service?: string,
): Promise<string> {
  if (!isNodeName(name)) return ON_MEMBERS[action](cluster, name)
  await actOnNode(cluster.dir, name, action, service)
  return `${DONE_TO_NODES[action]} ${service === undefined ? name : `${service} on ${name}`}`
}

/** Kills the leader, and resolves with what it did and who leads now. */
export async function killLeader(cluster: UpClusterRemoteControl): Promise<string> {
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
async function waitForNewLeader(
  others: readonly UpMemberWithProcessState[],
): Promise<string | undefined> {
  for (let look = 0; look < LEADER_POLLS; look++) {
    const views = await lookAt(others)
    const successor = views.find(({ status }) => status?.isLeader === true)
    if (successor !== undefined) return successor.member.name
    await wait(LEADER_POLL_MS)
  }
  return undefined
}

async function kill(cluster: UpClusterRemoteControl, name: string): Promise<string> {
  const member = await find(cluster, name)
  await cluster.kill(member)
  return `killed ${member.name}`
}

async function restart(cluster: UpClusterRemoteControl, name: string): Promise<string> {
  const member = await find(cluster, name)
  if (member.state !== 'stopped') await cluster.kill(member)
  await cluster.start(member.name)
  return `restarted ${member.name}`
}

async function start(cluster: UpClusterRemoteControl, name: string): Promise<string> {
  await cluster.start(name)
  const meant = name === 'all' ? cluster.members : [cluster.named(name)]
  for (const member of meant) if (member.state === 'paused') cluster.signal(member, 'SIGCONT')
  if (name !== 'all') return `${name} is running`
  const started: string[] = []
  for (const node of await listNodes(cluster.dir)) {
    if (node.state === 'stopped') started.push(await actOn(cluster, node.name, 'start'))
  }
  return ['all members are running', ...started].join('; ')
}

async function pause(cluster: UpClusterRemoteControl, name: string): Promise<string> {
  const member = await find(cluster, name)
  cluster.signal(member, 'SIGSTOP')
  return `paused ${member.name}`
}

async function resume(cluster: UpClusterRemoteControl, name: string): Promise<string> {
  const member = cluster.named(name)
  cluster.signal(member, 'SIGCONT')
  return `resumed ${member.name}`
}

async function isolate(cluster: UpClusterRemoteControl, name: string): Promise<string> {
  const member = await find(cluster, name)
  await cluster.cut(member, 'isolate')
  return `isolated ${member.name}`
}

async function heal(cluster: UpClusterRemoteControl, name: string): Promise<string> {
  const member = cluster.named(name)
  await cluster.cut(member, 'heal')
  return `healed ${member.name}`
}

async function find(
  cluster: UpClusterRemoteControl,
  name: string,
): Promise<UpMemberWithProcessState> {
  return name === 'leader' ? findLeader(cluster) : cluster.named(name)
}

/**
 * Asks the members, because the record may be stale. An isolated leader still claims to lead, so
 * the highest term wins.
 */
async function findLeader(cluster: UpClusterRemoteControl): Promise<UpMemberWithProcessState> {
  const views = await lookAt(cluster.members)
  const leaders = views.filter(({ status }) => status?.isLeader === true)
  const newest = leaders.toSorted((a, b) => termOf(b) - termOf(a))[0]
  return newest?.member ?? cluster.named('leader')
}
