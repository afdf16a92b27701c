import { errorText, retryUntilAborted, type BackoffDelays } from '../../base/index.ts'
import { Event } from '../api/generated/core.ts'
import type { KubeObject } from '../api/objects/resource.ts'
import { timeText } from '../api/times.ts'
import { hasStatus, isOutcomeUnknown } from './kube-client.ts'
import type { KubeClientDeps } from './deps.ts'

/** What an Event tells the user. */
export interface KubeEventDraft {
  readonly type: 'Normal' | 'Warning'
  readonly reason: string
  readonly message: string
  /** The part of the object that is meant, such as `spec.containers{web}`. */
  readonly fieldPath?: string | undefined
  /** The object that is meant, if it is not the one being reconciled. */
  readonly about?: KubeObject | undefined
}

/** An Event of ordinary progress. */
export function normal(reason: string, message: string): KubeEventDraft {
  return { type: 'Normal', reason, message }
}

/** An Event of a problem. */
export function warning(reason: string, message: string): KubeEventDraft {
  return { type: 'Warning', reason, message }
}

/** The occurrences that one Event object stands for. */
interface RecordedEventSeries {
  readonly name: string
  readonly about: KubeObject
  readonly firstAt: number
  event: KubeEventDraft
  message: string
  lastAt: number
  count: number
  isStored: boolean
}

/** The series of one object and reason, by message. */
interface SimilarEventGroup {
  readonly series: Map<string, RecordedEventSeries>
  lastAt: number
  /** How many more writes are allowed now. */
  budget: number
}

/** As in client-go, further messages for one object and reason share one Event. */
const MESSAGES_MAX = 9
const SIMILAR_MS = 600_000
const BURST = 25
const REFILL_MS = 300_000
const REMEMBERED_MAX = 4096
/** Events are best effort: beyond this backlog, new ones are dropped. */
const WAITING_MAX = 10_000
/** Older Events no longer give way to other requests, so that a lasting load leaves no backlog. */
const FRESH_MS = 5000
const SENDERS_MAX = 16
const ATTEMPTS_MAX = 6
const RETRY: BackoffDelays = { firstMs: 500, maxMs: 10_000 }
const MESSAGE_LENGTH_MAX = 4096

/** Writes Events in the background. Repeated and similar ones raise the count of one object. */
export class EventRecorder {
  readonly #deps: KubeClientDeps
  readonly #source: Event['source']
  readonly #recent = new Map<string, SimilarEventGroup>()
  readonly #waiting = new Set<RecordedEventSeries>()
  readonly #sending = new Set<RecordedEventSeries>()
  /** When the last Event was named, and the number in its name. */
  #named = { millis: -1n, nanos: 0n }

  /** `source` names the reporter, such as `{ component: 'kubelet', host: 'node-1' }`. */
  constructor(deps: KubeClientDeps, source: Event['source']) {
    this.#deps = deps
    this.#source = source
  }

  /** Never throws and never waits. */
  record(about: KubeObject, event: KubeEventDraft): void {
    const now = this.#deps.clock.wallTime()
    const similar = this.#similarTo(about, event, now)
    const isCombined = similar.series.size >= MESSAGES_MAX && !similar.series.has(event.message)
    const key = isCombined ? '\0combined' : event.message
    const series = similar.series.getOrInsertComputed(key, () => this.#newSeries(about, event, now))
    const message = `${isCombined ? '(combined from similar events): ' : ''}${event.message}`
    series.event = event
    series.message = message.slice(0, MESSAGE_LENGTH_MAX)
    series.lastAt = now
    series.count++
    if (this.#waiting.has(series) || this.#waiting.size >= WAITING_MAX || similar.budget < 1) return
    similar.budget--
    this.#waiting.add(series)
    this.#deps.clock.defer(() => this.#sendWaiting())
  }

  #similarTo(
    { metadata }: KubeObject,
    { reason, fieldPath }: KubeEventDraft,
    now: number,
  ): SimilarEventGroup {
    const key = `${metadata.uid} ${reason} ${fieldPath ?? ''}`
    const similar = this.#recent.get(key) ?? { series: new Map(), lastAt: now, budget: BURST }
    const quietMs = Math.max(0, now - similar.lastAt)
    if (quietMs > SIMILAR_MS) similar.series.clear()
    similar.budget = Math.min(BURST, similar.budget + quietMs / REFILL_MS)
    similar.lastAt = now
    this.#recent.delete(key)
    this.#recent.set(key, similar)
    // A series holds its whole object, which may be long gone.
    for (const [oldest, { lastAt }] of this.#recent) {
      if (this.#recent.size <= REMEMBERED_MAX && now - lastAt <= SIMILAR_MS) break
      this.#recent.delete(oldest)
    }
    return similar
  }

  #newSeries(about: KubeObject, event: KubeEventDraft, now: number): RecordedEventSeries {
    // kubectl lists Events by name, so the name sorts by time. The rest keeps reporters apart.
    const millis = BigInt(Math.floor(now))
    const drawn = millis * 1_000_000n + BigInt(this.#deps.random.below(1_000_000))
    // Events of one millisecond keep their order.
    const nanos = millis === this.#named.millis ? this.#named.nanos + 1n : drawn
    this.#named = { millis, nanos }
    const name = `${about.metadata.name.slice(0, 200).replace(/[.-]+$/, '')}.${nanos.toString(16)}`
    const { message } = event
    return { name, about, event, message, firstAt: now, lastAt: now, count: 0, isStored: false }
  }

  #sendWaiting(): void {
    for (const series of this.#waiting) {
      if (this.#sending.size >= SENDERS_MAX || this.#deps.signal.aborted) return
      if (this.#sending.has(series)) continue
      this.#waiting.delete(series)
      this.#sending.add(series)
      void this.#send(series).then(() => {
        this.#sending.delete(series)
        this.#sendWaiting()
      })
    }
  }

  async #send(series: RecordedEventSeries): Promise<void> {
    const note = (error: unknown): void => {
      this.#deps.log.debug('cannot write an Event', { name: series.name, error: errorText(error) })
    }
    // The Event has expired, or an earlier attempt stored it after all.
    const isMistaken = (error: unknown): boolean => hasStatus(error, series.isStored ? 404 : 409)
    await retryUntilAborted(this.#deps, {
      attempt: () => this.#write(series),
      pause: RETRY,
      retriesOn: (error, failures) =>
        failures < ATTEMPTS_MAX &&
        (isMistaken(error) || isOutcomeUnknown(error) || hasStatus(error, 429)),
      onRetry: (error) => {
        note(error)
        if (isMistaken(error)) series.isStored = !series.isStored
      },
    }).catch(note)
  }

  async #write(series: RecordedEventSeries): Promise<void> {
    const isFresh = this.#deps.clock.wallTime() - series.lastAt < FRESH_MS
    const client = isFresh ? this.#deps.client.inBackground() : this.#deps.client
    const { about, event, message, count } = series
    const { type, reason, fieldPath } = event
    const { namespace, name, uid, resourceVersion } = about.metadata
    const metadata = { namespace: namespace ?? 'default', name: series.name }
    const lastTimestamp = timeText(series.lastAt)
    if (series.isStored) {
      await client.patch(Event, metadata, { message, count, lastTimestamp })
      return
    }
    const { apiVersion, kind } = about
    await client.create(Event, {
      metadata,
      message,
      count,
      lastTimestamp,
      involvedObject: { apiVersion, kind, namespace, name, uid, resourceVersion, fieldPath },
      type,
      reason,
      firstTimestamp: timeText(series.firstAt),
      source: this.#source,
      reportingComponent: this.#source.component,
      reportingInstance: this.#source.host,
    })
    series.isStored = true
  }
}
