import { setMaxListeners } from 'node:events'
import { AuthError, permitLease, permitLeaseName, permitReads } from '../../state/auth/index.ts'
import { bytesToLatin1, TimeSlicer } from '../../../base/index.ts'
import { checkGrant, LeaseError, minTtlSeconds } from '../../state/lease/index.ts'
import { TOO_MANY_REQUESTS, type Caller, type Member } from '../../member/index.ts'
import {
  codec,
  type LeaseKeepAliveRequest,
  type LeaseKeepAliveResponse,
  type LeaseLeasesResponse,
} from '../../../proto/index.ts'
import {
  EncodedPieces,
  type RpcCallContext,
  type ServiceImplementation,
  type ReplySink,
} from '../../../rpc/index.ts'
import { AuthenticatedCall } from '../auth/authorization.ts'
import { authorOf, type Authenticator } from '../auth/authenticator.ts'
import { isRenewedWithoutLogin } from '../auth/moved-leases.ts'
import { headerOf, withHeader } from '../header.ts'
import { answerInOrder } from './answer-in-order.ts'
import { ClientSlices } from './client-slices.ts'
import type { TimeSlicingDeps } from './long-range.ts'
import type { EtcdServiceOptions } from '../options.ts'
import { requireLeader } from '../require-leader.ts'

/** The leases processed between clock checks. */
const LISTED_AT_ONCE = 200
/** The attached keys encoded per time slice. */
const KEYS_AT_ONCE = 1000
/** A stream's renewals overlap, because each may wait for the leader or for a commit. */
const RENEWALS_AT_ONCE = 512

const timeReply = codec('etcdserverpb.LeaseTimeToLiveResponse')
const leasesReply = codec('etcdserverpb.LeaseLeasesResponse')

/** etcd's Lease service on one member. */
export function createLeaseService(
  member: Member,
  options: Pick<EtcdServiceOptions, 'clock' | 'electionMs' | 'heartbeatMs' | 'random'>,
  callers: Authenticator,
): ServiceImplementation<'etcdserverpb.Lease'> {
  const { clock, electionMs, heartbeatMs, random } = options
  const turns = new TimeSlicer(clock)
  const minTtl = minTtlSeconds(Math.floor(electionMs / heartbeatMs), heartbeatMs)

  /** A random positive ID that no lease has. */
  const newId = (): bigint => {
    for (;;) {
      const id = random.next64() >> 1n
      if (id !== 0n && !member.lessor.has(id)) return id
    }
  }
  return {
    LeaseGrant: (request, call) => {
      const grant = checkGrant(request, minTtl)
      const chosen = grant.ID === 0n ? { ...grant, ID: newId() } : grant
      const answered = member.load.reserveLease(call, chosen.ID)
      if (answered === undefined) throw TOO_MANY_REQUESTS
      const applied = member.propose({ leaseGrant: chosen }, call).finally(answered)
      return applied.map(({ leaseGrant }) => withHeader(member, leaseGrant))
    },

    LeaseRevoke: (request, call) => {
      const applied = member.propose({ leaseRevoke: request }, call)
      return applied.map(({ leaseRevoke }) => withHeader(member, leaseRevoke))
    },

    LeaseKeepAlive: async (requests, replies, call) => {
      const guard = requireLeader(member, clock, electionMs, call)
      try {
        const served = keepAlive(member, callers, requests, replies, call)
        await (guard === undefined ? served : Promise.race([served, guard.lost]))
      } finally {
        guard?.stop()
      }
    },

    LeaseTimeToLive: async ({ ID, keys }, call) => {
      const { keys: attached = [], ...reply } = await member.leaseTimeToLive(ID, keys, call.signal)
      // The keys come from the leader. Catch up before authorizing, since this member may not have
      // applied permission changes, or even the enabling of auth.
      if (attached.length > 0) await member.linearizable()
      const { auth } = member
      const pieces: Uint8Array[] = []
      for (let at = 0; at < attached.length; at += KEYS_AT_ONCE) {
        if (at > 0) await turns.next(member.load.connectionOf(call).path)
        const some = attached.slice(at, at + KEYS_AT_ONCE)
        const names = some.map((key) => bytesToLatin1(key))
        if (auth.enabled) permitReads(auth, authorOf(call), names)
        pieces.push(timeReply.encode({ keys: some }))
      }
      const header = headerOf(member, member.store.revision)
      pieces.unshift(timeReply.encode({ ...reply, header }))
      return EncodedPieces.of(pieces)
    },

    LeaseLeases: (_, call) => listLeases(member, call, { clock, turns }),
  }
}

/** Lists leases in time slices, since there may be very many, each with many keys. */
async function listLeases(
  member: Member,
  call: RpcCallContext,
  { clock, turns }: TimeSlicingDeps,
): Promise<EncodedPieces<LeaseLeasesResponse>> {
  const { auth, lessor } = member
  const list = lessor.list(clock.now())
  const slices = new ClientSlices({ clock, turns }, member.load.connectionOf(call))
  let end = await slices.next()
  while (!list.gather(LISTED_AT_ONCE)) if (clock.now() >= end) end = await slices.next()
  const pieces = [leasesReply.encode({ header: headerOf(member, member.store.revision) })]
  for (let ids = list.next(LISTED_AT_ONCE); ids.length > 0; ids = list.next(LISTED_AT_ONCE)) {
    for (const id of ids) if (auth.enabled) permitLeaseName(member, authorOf(call), id)
    pieces.push(leasesReply.encode({ leases: ids.map((ID) => ({ ID })) }))
    if (clock.now() >= end) end = await slices.next()
  }
  slices.worked(pieces.reduce((bytes, { length }) => bytes + length, 0))
  return EncodedPieces.of(pieces)
}

/** Renews one lease per request. As in etcd, an unknown lease gets a TTL of 0. */
async function keepAlive(
  member: Member,
  callers: Authenticator,
  requests: AsyncIterable<LeaseKeepAliveRequest>,
  replies: ReplySink<LeaseKeepAliveResponse>,
  call: RpcCallContext,
): Promise<void> {
  // Each renewal that a follower forwards listens to the signal.
  setMaxListeners(0, call.signal)
  const answer = async ({ ID }: LeaseKeepAliveRequest) => {
    const caller = member.auth.enabled ? await permitRenewal(member, callers, call, ID) : call
    member.load.renewed(caller, ID)
    // Taken before the renewal, as in etcd: a client may compare it with a later change.
    const header = headerOf(member, member.store.revision)
    return { ID, TTL: await renew(member, ID, call.signal), header }
  }
  await answerInOrder(requests, RENEWALS_AT_ONCE, answer, (reply) =>
    replies.send(reply) ? undefined : replies.drained(),
  )
}

/** Checked for each renewal, since a stream may outlive the permission. */
async function permitRenewal(
  member: Member,
  callers: Authenticator,
  call: RpcCallContext,
  id: bigint,
): Promise<Caller> {
  if (isRenewedWithoutLogin(member.move.record, id)) return call
  const author = await callers.identify(call)
  if (author === undefined) throw new AuthError('userNameEmpty')
  permitLease(member, author, id)
  return new AuthenticatedCall(call, author)
}

async function renew(member: Member, id: bigint, signal: AbortSignal): Promise<number> {
  try {
    return await member.renewLease(id, signal)
  } catch (error) {
    if (error instanceof LeaseError && error.code === 'notFound') return 0
    throw error
  }
}
