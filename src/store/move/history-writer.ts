import { bytesText } from '../../base/index.ts'
import type { KeyValue } from '../../proto/index.ts'
import { MoveError } from './protocol.ts'
import type { MoveTarget } from './move-target.ts'

/** An entry is full at this size, which a member applies in a few milliseconds. */
const ENTRY_BYTES = 512 * 1024
/** What a write counts beyond its key and value, so that an entry has at most 2,000. */
const WRITE_BYTES = 256
/** Of one revision's keys and values. Peers accept messages of twice that size. */
const REVISION_BYTES_MAX = 128 * 1024 * 1024
const ENTRIES_IN_FLIGHT = 4

/** A put, or a delete if its version is 0. */
export interface SourceEtcdHistoryWrite {
  readonly sub: number
  readonly kv: KeyValue
}

/** Gathers the source's revisions into entries of the log, with a bound on those in flight. */
export class HistoryWriter {
  /** The latest revision that was added. */
  revision: number
  readonly #target: MoveTarget
  readonly #compactRevision: number
  readonly #failure = new AbortController()
  readonly #inFlight = new Set<Promise<void>>()
  #proposedRevision: number
  #writes: SourceEtcdHistoryWrite[] = []
  #bytes = 0

  /** Writes may be missing up to `compactRevision`. */
  constructor(target: MoveTarget, compactRevision = 0) {
    this.#target = target
    this.#compactRevision = compactRevision
    this.revision = this.#proposedRevision = target.member.store.revision
  }

  /** Aborts when an entry has failed, which makes all later ones fail too. */
  get failed(): AbortSignal {
    return this.#failure.signal
  }

  /** Adds all writes of the next revision. Resolves when there is room for more. */
  async add(revision: number, writes: readonly SourceEtcdHistoryWrite[]): Promise<void> {
    this.failed.throwIfAborted()
    const bytes = writes.reduce((sum, { kv }) => sum + kv.key.length + kv.value.length, 0)
    if (bytes > REVISION_BYTES_MAX) {
      const size = `${bytesText(bytes)}, and the limit is ${bytesText(REVISION_BYTES_MAX)}`
      throw new MoveError('source', `revision ${revision} has ${size}: compact etcd past it`)
    }
    for (const write of writes) this.#writes.push(write)
    this.#bytes += bytes + writes.length * WRITE_BYTES
    this.revision = revision
    if (this.#inFlight.size === 0 || this.#bytes >= ENTRY_BYTES) this.#propose()
    while (this.#inFlight.size >= ENTRIES_IN_FLIGHT) await Promise.race(this.#inFlight)
  }

  /** Resolves when all that was added is applied. */
  async end(): Promise<void> {
    while (this.#inFlight.size > 0) await Promise.race(this.#inFlight)
    this.failed.throwIfAborted()
  }

  #propose(): void {
    if (this.#writes.length === 0 || this.failed.aborted) return
    const history = {
      after: this.#proposedRevision,
      compactRevision: this.#compactRevision,
      writes: this.#writes,
    }
    this.#proposedRevision = this.revision
    this.#writes = []
    this.#bytes = 0
    const applied = this.#target
      .propose({ history })
      .catch((error: unknown) => this.#failure.abort(error))
      .then(() => {
        this.#inFlight.delete(applied)
        if (this.#inFlight.size === 0) this.#propose()
      })
    this.#inFlight.add(applied)
  }
}
