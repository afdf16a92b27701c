import { crc32c } from '../../../../base/index.ts'

/** The running checksum at the end of a revision. */
export interface HistoryChecksumMark {
  readonly revision: number
  readonly sum: number
}

/** The stored form of a trail. */
export interface StoredHistoryChecksum {
  readonly end: HistoryChecksumMark
  readonly ends: readonly HistoryChecksumMark[]
}

/**
 * The checksum restarts after this many revisions, so a member that lacks it soon has one again.
 */
const PART = 4096
/** The number of parts whose final mark is kept. */
const ENDS_KEPT = 8
/** Revisions between two marks within a part. */
const MARK_EVERY = 64

/**
 * A running checksum over every record written, unaffected by compaction. Members that ever wrote
 * different records get different sums. It costs a put 0.2 µs and a comparison a few numbers, while
 * a hash of history must read all of it.
 */
export class HistoryTrail {
  #sum = 0
  #revision = 0
  /** Whether the checksum covers the current part from its start. */
  #isWhole = true
  /** The marks at the end of each part, and at each {@link MARK_EVERY} within the current one. */
  #ends: readonly HistoryChecksumMark[] = []
  #marks: HistoryChecksumMark[] = []

  /** The state to store. Valid only between two revisions. */
  get stored(): StoredHistoryChecksum | undefined {
    return this.#isWhole ? { end: this.#end, ends: this.#ends } : undefined
  }

  /** Marks at revisions that the other members mark too. */
  get marks(): readonly HistoryChecksumMark[] {
    return this.#isWhole ? [...this.#ends, ...this.#marks, this.#end] : []
  }

  /** Continues from the stored trail after a restart. */
  restore({ end, ends }: StoredHistoryChecksum): void {
    this.#revision = end.revision
    this.#sum = end.sum
    this.#ends = ends
  }

  /** Records that no trail was stored, so the current part's checksum is unknown. */
  lose(revision: number): void {
    this.#revision = revision
    this.#isWhole = false
  }

  /** Adds a record of `revision` to the checksum. */
  add(revision: number, record: Uint8Array): void {
    if (revision !== this.#revision) this.#turn(revision)
    this.#sum = crc32c(record, this.#sum)
  }

  get #end(): HistoryChecksumMark {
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
    // Mix in the revision, so that the same records at other revisions give another sum.
    this.#sum = (this.#sum + revision) >>> 0
  }
}
