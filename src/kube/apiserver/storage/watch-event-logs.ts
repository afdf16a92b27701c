import { WatchEventLog, type ObjectChangeEvent } from './watch-event-log.ts'

/** A change stays for this long, and for twice as long at most while changes keep coming. */
const KEPT_MS = 150_000

/**
 * One event log per first path segment, under a shared byte limit. The largest log is trimmed
 * first, so that pod churn does not expire watches on namespaces.
 */
export class WatchEventLogs {
  readonly #startRevision: number
  readonly #bytesMax: number
  readonly #logs = new Map<string, WatchEventLog>()
  #bytes = 0
  /** The changes up to this revision were there at this time. */
  #mark = { at: -Infinity, revision: 0 }

  constructor(startRevision: number, bytesMax: number) {
    this.#startRevision = startRevision
    this.#bytesMax = bytesMax
  }

  /** The log for `path`, which must include at least the resource. */
  of(path: string): WatchEventLog {
    const corner = path.slice(0, path.indexOf('/'))
    return this.#logs.getOrInsertComputed(corner, () => new WatchEventLog(this.#startRevision))
  }

  add(event: ObjectChangeEvent): void {
    const log = this.of(event.path)
    this.#bytes -= log.bytes
    log.add(event)
    this.#bytes += log.bytes
    if (this.#bytes <= this.#bytesMax) return
    const logs = [...this.#logs.values()]
    logs.reduce((longest, one) => (one.bytes > longest.bytes ? one : longest)).forgetHalf()
    this.#recount()
  }

  /** Drops old changes. Without this, even an idle cluster's Leases would fill the byte limit. */
  age(now: number, revision: number): void {
    if (now - this.#mark.at < KEPT_MS) return
    for (const log of this.#logs.values()) log.forgetUpTo(this.#mark.revision)
    this.#mark = { at: now, revision }
    this.#recount()
  }

  #recount(): void {
    this.#bytes = [...this.#logs.values()].reduce((sum, { bytes }) => sum + bytes, 0)
  }
}
