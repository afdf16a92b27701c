import { AuthError, permitLease, permitLeaseName, permitReads } from '../../state/auth/index.ts'
import { bytesToLatin1, Turns } from '../../base/index.ts'
import { checkGrant, LeaseError, minTtlSeconds } from '../../state/lease/index.ts'
import type { Member } from '../../member/index.ts'
import {
  codec,
  type LeaseKeepAliveRequest,
  type LeaseKeepAliveResponse,
  type LeaseLeasesResponse,
} from '../../proto/index.ts'
import {
  EncodedPieces,
  type CallContext,
  type Implementation,
  type ReplySink,
} from '../../rpc/index.ts'
import { authorOf, type Callers } from '../auth/callers.ts'
import { headerOf, withHeader } from '../header.ts'
import type { SharedTime } from './long-range.ts'
import type { ServiceOptions } from '../options.ts'
import { requireLeader } from '../require-leader.ts'

/** Leases that are looked at before the clock is. */
const LISTED_AT_ONCE = 200
/** And keys of one that are told in one slice. */
const KEYS_AT_ONCE = 1000

const timeReply = codec('etcdserverpb.LeaseTimeToLiveResponse')
const leasesReply = codec('etcdserverpb.LeaseLeasesResponse')

/** etcd's Lease service on one member. */
export function createLeaseService(
  member: Member,
  options: Pick<ServiceOptions, 'clock' | 'electionMs' | 'heartbeatMs' | 'random'>,
  callers: Callers,
): Implementation<'etcdserverpb.Lease'> {
  const { clock, electionMs, heartbeatMs, random } = options
  const turns = new Turns(clock)
  const minTtl = minTtlSeconds(Math.floor(electionMs / heartbeatMs), heartbeatMs)

  /** A positive id that no lease has. */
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
      const applied = member.propose({ leaseGrant: chosen }, call)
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
      const { keys: told = [], ...reply } = await member.leaseTimeToLive(ID, keys, call.signal)
      // Judged by what the leader tells, and by the permissions of that time: this member may not
      // have heard of either yet, nor of auth being enabled.
      if (told.length > 0) await member.linearizable()
      const { auth } = member
      const pieces: Uint8Array[] = []
      for (let at = 0; at < told.length; at += KEYS_AT_ONCE) {
        if (at > 0) await turns.next()
        const some = told.slice(at, at + KEYS_AT_ONCE)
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

/** There may be a great many, with a great many keys: others have their turn in between. */
async function listLeases(
  member: Member,
  call: CallContext,
  { clock, turns }: SharedTime,
): Promise<EncodedPieces<LeaseLeasesResponse>> {
  const { auth, lessor } = member
  const list = lessor.list(clock.now())
  let end = await turns.next()
  while (!list.gather(LISTED_AT_ONCE)) if (clock.now() >= end) end = await turns.next()
  const pieces = [leasesReply.encode({ header: headerOf(member, member.store.revision) })]
  for (let ids = list.next(LISTED_AT_ONCE); ids.length > 0; ids = list.next(LISTED_AT_ONCE)) {
    for (const id of ids) if (auth.enabled) permitLeaseName(member, authorOf(call), id)
    pieces.push(leasesReply.encode({ leases: ids.map((ID) => ({ ID })) }))
    if (clock.now() >= end) end = await turns.next()
  }
  return EncodedPieces.of(pieces)
}

/** Renews one lease a request; a lease that is unknown is answered with a TTL of 0 (etcd). */
async function keepAlive(
  member: Member,
  callers: Callers,
  requests: AsyncIterable<LeaseKeepAliveRequest>,
  replies: ReplySink<LeaseKeepAliveResponse>,
  call: CallContext,
): Promise<void> {
  for await (const { ID } of requests) {
    if (member.auth.enabled) await permitRenewal(member, callers, call, ID)
    // Taken before the renewal (etcd): a client may compare it with a later change.
    const header = headerOf(member, member.store.revision)
    const TTL = await renew(member, ID, call.signal)
    if (!replies.send({ ID, TTL, header })) await replies.drained()
  }
}

/** Asked for each renewal: the stream may live longer than the permission. */
async function permitRenewal(
  member: Member,
  callers: Callers,
  call: CallContext,
  id: bigint,
): Promise<void> {
  const author = await callers.identify(call)
  if (author === undefined) throw new AuthError('userNameEmpty')
  permitLease(member, author, id)
}

async function renew(member: Member, id: bigint, signal: AbortSignal): Promise<number> {
  try {
    return await member.renewLease(id, signal)
  } catch (error) {
    if (error instanceof LeaseError && error.code === 'notFound') return 0
    throw error
  }
}
