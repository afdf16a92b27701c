import { Fifo, Later, type Clock, type Random, type Timer } from '../../../base/index.ts'
import type { ReadState, ProposalRefusal } from '../../raft/core/index.ts'
import { MemberError } from '../api.ts'
import { LIMITS } from '../limits.ts'

/** Reads that arrived at about the same time, and share a deadline and an outcome. */
interface LinearizableReadBatch {
  /** The arrival time and the deadline, on the monotonic clock. */
  readonly since: number
  readonly due: number
  readonly readers: Later<void>[]
}

/** Batches that wait for the same ReadIndex reply. */
interface ReadIndexRound {
  readonly readId: number
  readonly batches: readonly LinearizableReadBatch[]
  readonly retry: Timer
}

export interface LinearizableReadHost {
  /** Asks Raft for a read index. */
  readIndex(readId: number): ProposalRefusal | undefined
  /** Schedules a call of `ask`. */
  askSoon(): void
  applied(): number
}

/** An unanswered round is retried after this long (etcd: 500 ms). */
const RETRY_MS = 500

/** A read joins a batch that is at most this old, and takes over its deadline. */
const BATCH_MS = 10

/**
 * Linearizable reads. All reads that wait in one turn share a ReadIndex round, then wait until its
 * index is applied here. An unanswered round is retried under a new id, so that a late reply to the
 * old id is ignored.
 */
export class ReadQueue {
  /** Reads that timed out. */
  failed = 0
  /** Rounds that were retried because no reply came in time. */
  slow = 0
  readonly #clock: Clock
  readonly #host: LinearizableReadHost
  readonly #timeoutMs: number
  /** Batches that are not in a round yet, oldest first. */
  #fresh: LinearizableReadBatch[] = []
  /** Rounds in flight, oldest first. */
  #asked: ReadIndexRound[] = []
  #placed: { readonly index: number; readonly batches: readonly LinearizableReadBatch[] }[] = []
  /** Reads whose index is applied, and that wait for a slice to be released in. */
  readonly #reached = new Fifo<Later<void>>()
  #nextReadId: number
  #expiry: Timer | undefined

  constructor(clock: Clock, random: Random, timeoutMs: number, host: LinearizableReadHost) {
    this.#clock = clock
    this.#host = host
    this.#timeoutMs = timeoutMs
    // A random base keeps a restarted member from accepting replies to its earlier reads.
    this.#nextReadId = random.below(2 ** 20) * 2 ** 31
  }

  /** Whether `ask` has work to do. */
  get waiting(): boolean {
    return this.#fresh.length > 0
  }

  /** Settles once local reads see every write that was acknowledged before this call. */
  add(): Later<void> {
    const now = this.#clock.now()
    let batch = this.#fresh.at(-1)
    if (batch === undefined || now - batch.since > BATCH_MS) {
      batch = { since: now, due: now + this.#timeoutMs, readers: [] }
      this.#fresh.push(batch)
      this.#expiry ??= this.#clock.after(this.#timeoutMs, () => this.#expire())
    }
    const reader = new Later<void>()
    batch.readers.push(reader)
    return reader
  }

  /** Starts one round for all waiting reads. They keep waiting while no leader is known. */
  ask(): void {
    if (this.#fresh.length === 0) return
    const readId = this.#nextReadId
    if (this.#host.readIndex(readId) !== undefined) return
    this.#nextReadId += 1
    const batches = this.#fresh
    this.#fresh = []
    const retry = this.#clock.after(RETRY_MS, () => {
      this.slow += 1
      this.#takeBack(readId)
      // Deferred, so that all rounds that time out in one turn are merged.
      this.#host.askSoon()
    })
    this.#asked.push({ readId, batches, retry })
  }

  answered(reads: readonly ReadState[]): void {
    for (const { readId, index } of reads) {
      const round = this.#takeRound(readId)
      if (round !== undefined) this.#placed.push({ index, batches: round.batches })
    }
    if (reads.length > 0) this.applied()
  }

  /** Retries rounds that Raft will not answer. */
  dropped(readIds: readonly number[]): void {
    for (const readId of readIds) this.#takeBack(readId)
    if (readIds.length > 0) this.ask()
  }

  /** Releases the reads whose index is now applied. */
  applied(): void {
    if (this.#placed.length === 0) return
    const applied = this.#host.applied()
    const reached = this.#placed.filter(({ index }) => index <= applied)
    if (reached.length === 0) return
    this.#placed = this.#placed.filter(({ index }) => index > applied)
    const waits = this.#reached.length > 0
    for (const { batches } of reached) {
      for (const { readers } of batches) for (const reader of readers) this.#reached.push(reader)
    }
    if (!waits) this.#letGo()
  }

  /** Works in slices: each released read runs synchronously, and many large ranges take long. */
  #letGo(): void {
    const end = this.#clock.now() + LIMITS.sliceMs
    while (this.#reached.length > 0) {
      if (this.#clock.now() >= end) return this.#clock.defer(() => this.#letGo())
      this.#reached.shift()?.settle()
    }
  }

  failAll(error: MemberError): void {
    for (const reader of [...this.#reached]) reader.fail(error)
    this.#reached.filter(() => false)
    fail(
      this.#keep(() => false),
      error,
    )
    this.#expiry?.cancel()
    this.#expiry = undefined
  }

  #takeBack(readId: number): void {
    // Put them in front, so that later reads do not join these batches.
    this.#fresh.unshift(...(this.#takeRound(readId)?.batches ?? []))
  }

  #takeRound(readId: number): ReadIndexRound | undefined {
    const at = this.#asked.findIndex((round) => round.readId === readId)
    if (at < 0) return undefined
    const [round] = this.#asked.splice(at, 1)
    round?.retry.cancel()
    return round
  }

  #expire(): void {
    const now = this.#clock.now()
    const late = this.#keep(({ due }) => due > now)
    for (const { readers } of late) this.failed += readers.length
    fail(late, new MemberError('timeout', 'timed out waiting for a read index'))
    const next = Math.min(...this.#all().map(({ due }) => due))
    this.#expiry =
      next === Infinity ? undefined : this.#clock.after(next - now, () => this.#expire())
  }

  #all(): readonly LinearizableReadBatch[] {
    const asked = [...this.#asked, ...this.#placed].flatMap(({ batches }) => batches)
    return [...this.#fresh, ...asked]
  }

  /** Removes the batches that fail `keeps`, and returns them. */
  #keep(keeps: (batch: LinearizableReadBatch) => boolean): readonly LinearizableReadBatch[] {
    const gone = this.#all().filter((batch) => !keeps(batch))
    this.#fresh = this.#fresh.filter(keeps)
    const rounds = this.#asked.map((round) => ({ ...round, batches: round.batches.filter(keeps) }))
    for (const { batches, retry } of rounds) if (batches.length === 0) retry.cancel()
    this.#asked = rounds.filter(({ batches }) => batches.length > 0)
    this.#placed = this.#placed
      .map(({ index, batches }) => ({ index, batches: batches.filter(keeps) }))
      .filter(({ batches }) => batches.length > 0)
    return gone
  }
}

function fail(batches: readonly LinearizableReadBatch[], error: MemberError): void {
  for (const { readers } of batches) for (const reader of readers) reader.fail(error)
}
