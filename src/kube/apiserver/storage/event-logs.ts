import { EventLog, type ObjectEvent } from './event-log.ts'

/**
 * One event log per first path segment, under a shared byte limit. The largest log is trimmed
 * first, so that pod churn does not expire watches on namespaces.
 */
export class EventLogs {
  readonly #startRevision: number
  readonly #bytesMax: number
  readonly #logs = new Map<string, EventLog>()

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
    this.of(event.path).add(event)
    const logs = [...this.#logs.values()]
    if (logs.reduce((sum, { bytes }) => sum + bytes, 0) <= this.#bytesMax) return
    logs.reduce((longest, log) => (log.bytes > longest.bytes ? log : longest)).forgetHalf()
  }
}
