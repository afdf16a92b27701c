import { EventLog, type ObjectEvent } from './event-log.ts'

/**
 * One event log per first path segment, under a shared byte limit. The largest log is trimmed
 * first, so that pod churn does not expire watches on namespaces.
 */
export class EventLogs {
  readonly #startRevision: number
  readonly #bytesMax: number
  readonly #logs = new Map<string, EventLog>()
  #bytes = 0

  constructor(startRevision: number, bytesMax: number) {
    this.#startRevision = startRevision
    this.#bytesMax = bytesMax
  }

  /** The log for `path`, which must include at least the resource. */
  of(path: string): EventLog {
    const corner = path.slice(0, path.indexOf('/'))
    let log = this.#logs.get(corner)
    if (log === undefined) {
      log = new EventLog(this.#startRevision)
      this.#logs.set(corner, log)
    }
    return log
  }

  add(event: ObjectEvent): void {
    const log = this.of(event.path)
    this.#bytes -= log.bytes
    log.add(event)
    this.#bytes += log.bytes
    if (this.#bytes <= this.#bytesMax) return
    const logs = [...this.#logs.values()]
    logs.reduce((longest, one) => (one.bytes > longest.bytes ? one : longest)).forgetHalf()
    this.#bytes = logs.reduce((sum, { bytes }) => sum + bytes, 0)
  }
}
