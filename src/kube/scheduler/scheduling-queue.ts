import {
  backoffMs,
  Heap,
  TimeSlicer,
  type BackoffDelays,
  type HeapItem,
  type Timer,
} from '../../base/index.ts'
import type { Pod } from '../api/generated/core.ts'
import type { KubeClientDeps } from '../client/deps.ts'
import type { SchedulerClusterEvent } from './core/attempt.ts'

/** The pod of one attempt. */
export interface DequeuedPod {
  readonly pod: Pod
  /** How many attempts in a row have failed before this one. */
  readonly failures: number
  /** Asks for another attempt after one of these changes, even if it comes during this attempt. */
  readonly waitFor: (changes: readonly SchedulerClusterEvent[]) => void
}

/** Makes one attempt, and never rejects. Resolves with false to be retried with back-off. */
export type SchedulePodHandler = (ticket: DequeuedPod) => Promise<boolean>

/** The pods that need a node, by the names of kube-scheduler's queues. */
export type PendingPodCounts = Readonly<Record<'active' | 'backoff' | 'unschedulable', number>>

interface SchedulingQueueEntry extends HeapItem {
  pod: Pod
  /** Orders the pods of one priority by when they became due. */
  turn: number
  isDue: boolean
  isBusy: boolean
  failures: number
  retry?: Timer
}

const RETRY: BackoffDelays = { firstMs: 50, maxMs: 10_000 }
/** How many pods may have writes in flight. */
export const CONCURRENCY = 64

/** The pods that need a node. It hands them out by priority, until the signal aborts. */
export class SchedulingQueue {
  readonly #deps: KubeClientDeps
  readonly #handle: SchedulePodHandler
  readonly #turns: TimeSlicer
  readonly #entries = new Map<string, SchedulingQueueEntry>()
  readonly #due = new Heap<SchedulingQueueEntry>(isBefore)
  readonly #waiting = new Map<SchedulerClusterEvent, Set<SchedulingQueueEntry>>()
  #lastTurn = 0
  #busy = 0
  #isStarted = false
  #isDraining = false

  constructor(deps: KubeClientDeps, handle: SchedulePodHandler) {
    this.#deps = deps
    this.#handle = handle
    this.#turns = new TimeSlicer(deps.clock)
    deps.signal.addEventListener('abort', () => {
      for (const { retry } of this.#entries.values()) retry?.cancel()
    })
  }

  start(): void {
    this.#isStarted = true
    void this.#drain()
  }

  pods(): readonly Pod[] {
    return [...this.#entries.values()].map(({ pod }) => pod)
  }

  /** A pod that waits for a change, or for its volumes, counts as unschedulable. */
  pending(): PendingPodCounts {
    const counts = { active: 0, backoff: 0, unschedulable: 0 }
    const waiting = [...this.#waiting.values()]
    for (const entry of this.#entries.values()) {
      if (entry.isDue || entry.isBusy) counts.active++
      else if (entry.failures > 0) counts.backoff++
      else counts[waiting.some((entries) => entries.has(entry)) ? 'unschedulable' : 'active']++
    }
    return counts
  }

  /** Adds a pod, which is then due, or replaces it by a newer version. */
  set(pod: Pod): void {
    const known = this.#entries.get(pod.metadata.uid)
    if (known !== undefined) return void (known.pod = pod)
    const entry = { pod, turn: 0, isDue: false, isBusy: false, failures: 0, heapSlot: -1 }
    this.#entries.set(pod.metadata.uid, entry)
    this.#makeDue(entry)
  }

  delete(uid: string): void {
    const entry = this.#entries.get(uid)
    if (entry === undefined) return
    this.#entries.delete(uid)
    this.#stopWaiting(entry)
    if (entry.heapSlot >= 0) this.#due.remove(entry)
  }

  /** Makes one pod due, if it is in the queue. */
  retry(uid: string): void {
    const entry = this.#entries.get(uid)
    if (entry !== undefined) this.#makeDue(entry)
  }

  /** Makes the pods due that wait for a change. */
  wake(change: SchedulerClusterEvent): void {
    for (const entry of this.#waiting.get(change) ?? []) this.#makeDue(entry)
  }

  #makeDue(entry: SchedulingQueueEntry): void {
    this.#stopWaiting(entry)
    entry.isDue = true
    if (entry.isBusy || entry.heapSlot >= 0) return
    entry.turn = ++this.#lastTurn
    this.#due.push(entry)
    void this.#drain()
  }

  #stopWaiting(entry: SchedulingQueueEntry): void {
    entry.retry?.cancel()
    for (const entries of this.#waiting.values()) entries.delete(entry)
  }

  /** Works in short slices, so that responses and watch events are handled in between. */
  async #drain(): Promise<void> {
    if (this.#isDraining) return
    this.#isDraining = true
    while (this.#next() !== undefined) {
      const end = await this.#turns.next()
      for (let entry = this.#next(); entry !== undefined; entry = this.#next()) {
        void this.#attempt(entry)
        if (this.#deps.clock.now() >= end) break
      }
    }
    this.#isDraining = false
  }

  #next(): SchedulingQueueEntry | undefined {
    const mayStart = this.#isStarted && this.#busy < CONCURRENCY && !this.#deps.signal.aborted
    return mayStart ? this.#due.peek() : undefined
  }

  async #attempt(entry: SchedulingQueueEntry): Promise<void> {
    const { clock, random, signal } = this.#deps
    const { pod, failures } = entry
    const waitFor = (changes: readonly SchedulerClusterEvent[]): void => {
      for (const change of changes) {
        this.#waiting.getOrInsertComputed(change, () => new Set()).add(entry)
      }
    }
    this.#due.remove(entry)
    entry.isDue = false
    entry.isBusy = true
    this.#busy++
    const hasSucceeded = await this.#handle({ pod, failures, waitFor })
    this.#busy--
    entry.isBusy = false
    entry.failures = hasSucceeded ? 0 : failures + 1
    void this.#drain()
    if (this.#entries.get(pod.metadata.uid) !== entry || signal.aborted) return
    if (!hasSucceeded) {
      // A failed attempt may itself cause changes, and must not be woken by them.
      this.#stopWaiting(entry)
      const delayMs = backoffMs(RETRY, entry.failures, random)
      entry.retry = clock.after(delayMs, () => this.#makeDue(entry))
    } else if (entry.isDue) {
      this.#makeDue(entry)
    }
  }
}

function isBefore(a: SchedulingQueueEntry, b: SchedulingQueueEntry): boolean {
  const lead = (a.pod.spec.priority ?? 0) - (b.pod.spec.priority ?? 0)
  return lead === 0 ? a.turn < b.turn : lead > 0
}
