import { EventLog, type ObjectEvent } from './event-log.ts'

/**
 * A log for each corner of the store, within one budget. It is the longest that forgets: thousands
 * of pods a minute do not send away who watches the few namespaces.
 */
export class EventLogs {
  readonly #startRevision: number
  readonly #bytesMax: number
  readonly #logs = new Map<string, EventLog>()

  constructor(startRevision: number, bytesMax: number) {
    this.#startRevision = startRevision
    this.#bytesMax = bytesMax
  }

  /** Where all changes below `path` are, which is that of a resource or longer. */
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
