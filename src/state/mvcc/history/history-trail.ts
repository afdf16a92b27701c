import { crc32c } from '../../../base/index.ts'

/** What everything written up to the end of a revision comes to. */
export interface TrailMark {
  readonly revision: number
  readonly sum: number
}

/** A trail as it is kept on the disk. */
export interface StoredTrail {
  readonly end: TrailMark
  readonly ends: readonly TrailMark[]
}

/** The sum begins anew after so many revisions: so who joins in the middle is soon comparable. */
const PART = 4096
/** Parts whose last mark is kept. */
const ENDS_KEPT = 8
/** Between two marks within a part. */
const MARK_EVERY = 64

/**
 * A sum that goes on with each record of history, whatever compactions remove later: two members
 * that ever wrote something else do not come to the same. To keep it costs a put a fifth of a
 * microsecond, and to compare it a few numbers, where a hash of all history reads all of it.
 */
export class HistoryTrail {
  #sum = 0
  #revision = 0
  /** Whether the present part is known from its start. */
  #isWhole = true
  /** The last revision of each part, and before each multiple of {@link MARK_EVERY} in this one. */
  #ends: readonly TrailMark[] = []
  #marks: TrailMark[] = []

  /** As it stands, between two revisions. */
  get stored(): StoredTrail | undefined {
    return this.#isWhole ? { end: this.#end, ends: this.#ends } : undefined
  }

  /** Some revisions that other members know as well. */
  get marks(): readonly TrailMark[] {
    return this.#isWhole ? [...this.#ends, ...this.#marks, this.#end] : []
  }

  /** Goes on from where an earlier life was. */
  restore({ end, ends }: StoredTrail): void {
    this.#revision = end.revision
    this.#sum = end.sum
    this.#ends = ends
  }

  /** The earlier life kept none: what this part came to, up to `revision`, is not known. */
  lose(revision: number): void {
    this.#revision = revision
    this.#isWhole = false
  }

  /** Takes a record of `revision` in. */
  add(revision: number, record: Uint8Array): void {
    if (revision !== this.#revision) this.#turn(revision)
    this.#sum = crc32c(record, this.#sum)
  }

  get #end(): TrailMark {
    return { revision: this.#revision, sum: this.#sum }
  }

  #turn(revision: number): void {
    const passes = (every: number): boolean =>
      Math.floor(revision / every) > Math.floor(this.#revision / every)
    if (passes(PART)) {
      if (this.#isWhole) this.#ends = [...this.#ends.slice(1 - ENDS_KEPT), this.#end]
      this.#isWhole = true
      this.#marks = []
      this.#sum = 0
    } else if (passes(MARK_EVERY)) this.#marks.push(this.#end)
    this.#revision = revision
    // So that the same records in other revisions make a difference.
    this.#sum = (this.#sum + revision) >>> 0
  }
}
