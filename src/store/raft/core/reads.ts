import type { Random } from '../../../base/index.ts'
import type { MemberId, ReadState } from './types.ts'

/** A request for a read index, from this member's host or from another member. */
export interface ReadIndexRequest {
  readonly from: MemberId
  readonly readId: number
}

/** Reads that wait until a majority has answered a heartbeat of `round` or a later one (6.4). */
export interface ReadConfirmationRound {
  readonly round: number
  readonly index: number
  readonly requests: readonly ReadIndexRequest[]
}

/** A local read that was forwarded to the leader. */
interface ForwardedRead {
  readonly readId: number
  readonly wireId: number
  readonly tick: number
}

/** Linearizable reads under way on this member. */
export interface PendingReadIndexes {
  /** On a leader: not in a round yet. */
  waiting: ReadIndexRequest[]
  /** On a leader: the round in progress. */
  asked: ReadConfirmationRound | undefined
  /** The latest heartbeat round of this leader's term. */
  round: number
  /** On a leader: the members that answered the latest heartbeat, fastest first. */
  heard: MemberId[]
  /** Start ticks of unconfirmed rounds, at most one per tick, oldest first. */
  roundTicks: { readonly round: number; readonly tick: number }[]
  /** When the latest confirmed round began: the start of the leader's lease. */
  confirmedTick: number
  /** A successor may have been told to ignore our lease. */
  leaseBroken: boolean
  /** On a follower: asked of the leader, oldest first. */
  forwarded: ForwardedRead[]
  /**
   * The next id for a forwarded read. Its base is random, so that a late reply from before a
   * restart is not accepted, even if the host's ids start at 1 again.
   */
  nextWireId: number
  /** For the next Ready. */
  answered: ReadState[]
  dropped: number[]
}

const WIRE_IDS_A_LIFE = 2 ** 20

/** Creates the state of a member without pending reads. */
export function createReads(random: Random): PendingReadIndexes {
  return {
    waiting: [],
    asked: undefined,
    round: 0,
    heard: [],
    roundTicks: [],
    confirmedTick: -Infinity,
    leaseBroken: false,
    forwarded: [],
    nextWireId: random.below(2 ** 32) * WIRE_IDS_A_LIFE + 1,
    answered: [],
    dropped: [],
  }
}

/** The leader is lost: reports this member's reads as dropped, and forgets those of peers. */
export function dropReads(reads: PendingReadIndexes, self: MemberId): void {
  for (const { readId } of reads.forwarded) reads.dropped.push(readId)
  dropOwn(reads, self, reads.asked?.requests ?? [])
  dropOwn(reads, self, reads.waiting)
  reads.forwarded = []
  reads.waiting = []
  reads.asked = undefined
  reads.round = 0
  reads.heard = []
  reads.roundTicks = []
  reads.confirmedTick = -Infinity
  reads.leaseBroken = false
}

function dropOwn(
  reads: PendingReadIndexes,
  self: MemberId,
  requests: readonly ReadIndexRequest[],
): void {
  for (const { from, readId } of requests) if (from === self) reads.dropped.push(readId)
}

/** Drops forwarded reads that got no reply within `ticksMax`. */
export function expireForwarded(reads: PendingReadIndexes, now: number, ticksMax: number): void {
  let count = 0
  for (const { tick, readId } of reads.forwarded) {
    if (now - tick < ticksMax) break
    reads.dropped.push(readId)
    count++
  }
  if (count > 0) reads.forwarded.splice(0, count)
}

/** Records the leader's reply. Ids that were dropped or predate a restart are ignored. */
export function takeAnswer(reads: PendingReadIndexes, wireId: number, index: number): void {
  const at = reads.forwarded.findIndex((read) => read.wireId === wireId)
  const read = reads.forwarded[at]
  if (read === undefined) return
  reads.forwarded.splice(at, 1)
  reads.answered.push({ readId: read.readId, index })
}
