import { setTimeout as wait } from 'node:timers/promises'
import { method } from '../../../src/proto/index.ts'
import type { RpcChannel } from '../../../src/rpc/index.ts'
import { ChaosTcpProxy } from '../../../src/verify/chaos/faults/chaos-tcp-proxy.ts'
import { persistently } from '../../harness/store/test-store.ts'
import { withFlags, type Contender } from '../../harness/store/contender.ts'
import { leaderAmong, RunningCluster } from '../../harness/store/running-cluster.ts'
import type { Member } from '../../harness/store/member.ts'
import type { Run } from './scenario.ts'

const STATUS = method('etcdserverpb.Maintenance', 'Status')
const MOVE_LEADER = method('etcdserverpb.Maintenance', 'MoveLeader')

interface MembersSpec extends Pick<Contender, 'adapt'> {
  /** Default 3. */
  readonly size?: number
  readonly flags?: readonly string[]
  readonly hasTls?: boolean
}

/** Starts a cluster on loopback, which ends with the run. */
export async function startMembers(run: Run, spec: MembersSpec = {}): Promise<RunningCluster> {
  const { size = 3, flags = [], hasTls, ...rest } = spec
  const contender = { ...withFlags(run.contender, flags), ...rest }
  const cluster = await RunningCluster.start(contender, size, { hasTls })
  run.defer(() => cluster.stop())
  return cluster
}

export function endpointsOf(members: readonly Member[]): string[] {
  return members.map(({ url }) => url)
}

/** The members of a cluster of three, by their present roles. */
export async function rolesOf(
  cluster: RunningCluster,
): Promise<Record<'leader' | 'follower' | 'other', Member>> {
  const leader = await cluster.leader()
  const [follower, other] = cluster.members.filter((member) => member !== leader)
  if (follower === undefined || other === undefined) throw new Error('expected three members')
  return { leader, follower, other }
}

/** A connection for an operator's calls, which ends with the run. */
export function connectTo(run: Run, member: Member): RpcChannel {
  const channel = member.connect()
  run.defer(() => channel.close())
  return channel
}

export async function idOf(run: Run, member: Member): Promise<bigint> {
  const { header } = await connectTo(run, member).unary(STATUS, {})
  return header?.memberId ?? 0n
}

/** Moves leadership to the member with this number. */
export async function makeLeader(
  run: Run,
  { members }: Pick<RunningCluster, 'members'>,
  at: number,
): Promise<void> {
  const target = members[at]
  if (target === undefined) throw new Error(`there is no member ${at}`)
  const targetID = await idOf(run, target)
  await persistently(async () =>
    connectTo(run, await leaderAmong(members)).unary(
      MOVE_LEADER,
      { targetID },
      { deadlineMs: 5000 },
    ),
  )
}

/** Stops a member's process for a time. Its connections stay open. */
export async function freeze({ pid }: Member, ms: number): Promise<void> {
  process.kill(pid, 'SIGSTOP')
  await wait(ms)
  process.kill(pid, 'SIGCONT')
}

/** Opens a proxy, which ends with the run. */
export async function openProxy(run: Run): Promise<ChaosTcpProxy> {
  const proxy = await ChaosTcpProxy.open()
  run.defer(() => proxy.close())
  return proxy
}
