import { type Clock, timeLimit } from '../../../base/index.ts'
import type { PeerTransport } from '../../raft/transport/index.ts'
import { askPeer, type PeerCall } from './peer-calls.ts'

/** The call by which a member asks a peer for its wall clock. */
export const CLOCK_CALL: PeerCall<void, { readonly time: number }> = { name: 'member/clock' }

const ASK_EVERY_MS = 30_000
/** After a peer has not answered in time. */
const ASK_AGAIN_MS = 2000
/** A slower answer says too little about the peer's clock. */
const ANSWER_MS = 500
/** Clocks that differ by less than this agree. */
const AGREEMENT_MS = 500

/** What is known of the wall clock of a peer that is up. */
interface PeerClockReading {
  /** The connection on which it was asked. */
  readonly upSince: number
  /** Undefined before the first answer. */
  offset: number | undefined
}

/**
 * The time that a leader gives to revisions. Times never run backwards, so one leader with a clock
 * in the future would date all later revisions wrongly. The members therefore compare their clocks,
 * and a clock that disagrees with the median is not used.
 *
 * An offset is a wall clock minus this member's monotonic clock.
 */
export class ClusterClock {
  readonly #clock: Clock
  readonly #transport: Pick<PeerTransport, 'call' | 'peers'>
  #peers = new Map<bigint, PeerClockReading>()
  /** This member's own offset when it last looked. A change means that its clock was set. */
  #ownOffset: number
  /** The offset of the median clock, at the last comparison. */
  #offset: number
  /** The last median that two clocks agreed on. */
  #agreedOffset = NaN
  /** Whether the last comparison had the clock of a peer. */
  #isCompared = false
  #isAsking = false
  /** When to ask the peers next, on the monotonic clock. */
  #askAt = -Infinity
  /** The last term in which this member has dated an entry. */
  #datedTerm = 0

  constructor(clock: Clock, transport: Pick<PeerTransport, 'call' | 'peers'>) {
    this.#clock = clock
    this.#transport = transport
    this.#offset = this.#ownOffset = clock.wallTime() - clock.now()
  }

  /** In whole Unix milliseconds. */
  now(): number {
    const wallTime = this.#clock.wallTime()
    const ownOffset = wallTime - this.#clock.now()
    if (!agree(ownOffset, this.#ownOffset)) {
      // The machine may also have slept, which stops the monotonic clock and outdates all offsets.
      this.#ownOffset = ownOffset
      this.#askAt = -Infinity
      this.#askIfDue()
    }
    const isRight = agree(ownOffset, this.#offset)
    return Math.floor(isRight ? wallTime : wallTime - ownOffset + this.#offset)
  }

  /**
   * The time for an entry of the leader of `term`. Undefined in the moment between an election and
   * the peers' first answers: a machine may have started with a wrong clock.
   */
  entryTime(term: number): number | undefined {
    if (term !== this.#datedTerm) {
      this.#askIfDue()
      if (this.#isAsking && !this.#isCompared) return undefined
      this.#datedTerm = term
    }
    return this.now()
  }

  /** Called at each tick of Raft. */
  ticked(): void {
    this.now()
    this.#askIfDue()
  }

  /** All peers are asked together, so that a comparison mixes no old answers with new ones. */
  #askIfDue(): void {
    if (this.#isAsking) return
    const up = this.#transport.peers().flatMap(({ id, upSince }) => {
      return upSince === undefined ? [] : [{ id, upSince }]
    })
    const isSame =
      up.length === this.#peers.size &&
      up.every(({ id, upSince }) => this.#peers.get(id)?.upSince === upSince)
    if (isSame && this.#clock.now() < this.#askAt) return
    this.#askAt = this.#clock.now() + ASK_EVERY_MS
    this.#peers = new Map(
      up.map(({ id, upSince }) => [id, { upSince, offset: this.#peers.get(id)?.offset }]),
    )
    if (up.length === 0) return this.#compare()
    this.#isAsking = true
    void Promise.all([...this.#peers].map(([id, reading]) => this.#ask(id, reading))).then(() => {
      this.#isAsking = false
      this.#compare()
    })
  }

  async #ask(peer: bigint, reading: PeerClockReading): Promise<void> {
    const askedAt = this.#clock.now()
    using limit = timeLimit(this.#clock, ANSWER_MS)
    try {
      const { time } = await askPeer(this.#transport, peer, CLOCK_CALL, undefined, limit.signal)
      const answeredAt = this.#clock.now()
      if (typeof time !== 'number' || answeredAt - askedAt > ANSWER_MS) this.#askAgainSoon()
      else reading.offset = time - (askedAt + answeredAt) / 2
    } catch {
      // The last answer still counts.
      this.#askAgainSoon()
    }
  }

  #askAgainSoon(): void {
    this.#askAt = Math.min(this.#askAt, this.#clock.now() + ASK_AGAIN_MS)
  }

  /**
   * Of two middle clocks, the one wins that still shows the time that was agreed on. Otherwise the
   * earlier one does, because its error ends when the clock is corrected.
   */
  #compare(): void {
    const own = this.#clock.wallTime() - this.#clock.now()
    const others = [...this.#peers.values()].flatMap(({ offset }) => offset ?? [])
    const sorted = [own, ...others].sort((a, b) => a - b)
    const earlier = sorted[(sorted.length - 1) >> 1] ?? own
    const later = sorted[sorted.length >> 1] ?? own
    const median = agree(later, this.#agreedOffset) ? later : earlier
    if (sorted.filter((offset) => agree(offset, median)).length > 1) this.#agreedOffset = median
    this.#offset = median
    this.#isCompared = others.length > 0
  }
}

function agree(offset: number, other: number): boolean {
  return Math.abs(offset - other) < AGREEMENT_MS
}
