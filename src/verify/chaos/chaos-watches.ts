import { setTimeout as wait } from 'node:timers/promises'
import {
  ALL_KEYS,
  KEYS,
  tapeClientWatch,
  tapeMemberWatches,
  WatchRecording,
  type WatchSpec,
  type WorkloadContext,
} from '../workloads/index.ts'
import type { ChaosCluster } from './chaos-cluster.ts'
import { realClock } from '../../os/index.ts'
import { LOOK_INTERVAL_MS, WATCH_TIMEOUT_MS } from './limits.ts'

/** A run's watches: a raw one at each member, and several through the client library. */
export class ChaosWatches {
  readonly tapes: WatchRecording[] = []
  readonly #now: () => number
  readonly #running: Promise<unknown>
  readonly #stop = new AbortController()

  /** Starts all watches. */
  constructor(cluster: ChaosCluster, seed: number, { startRevision = 0, zero }: WorkloadContext) {
    const first = startRevision + 1
    const { signal } = this.#stop
    this.#now = () => performance.now() - zero
    const members = cluster.processes.members.map(({ spec }, at) =>
      this.#keep(watchSpec(`at ${spec.name}`, { startRevision: at === 0 ? first : 0 }), (tape) =>
        tapeMemberWatches(() => cluster.channel(at), realClock, [tape], signal),
      ),
    )
    const clientWatchSpecs = [
      watchSpec('all keys, from the start', { startRevision: first }),
      watchSpec('all keys, from now', { previousAsked: false }),
      watchSpec('one key', { span: { key: KEYS[0] } }),
      watchSpec('key range', { span: { key: KEYS[1], end: KEYS[4] } }),
    ]
    const clients = clientWatchSpecs.map((each, slot) => {
      const client = cluster.client(seed + slot)
      return this.#keep(each, (tape) => tapeClientWatch(client, realClock, tape, signal))
    })
    this.#running = Promise.all([...members, ...clients])
    // `close` reports the failure.
    this.#running.catch(() => undefined)
  }

  /** Waits for all watches to deliver `revision`, up to a timeout, and then closes them. */
  async end(revision: number): Promise<void> {
    const end = performance.now() + WATCH_TIMEOUT_MS
    const isBehind = ({ outrun, passed }: WatchRecording): boolean => !outrun && passed < revision
    while (performance.now() < end && this.tapes.some(isBehind)) await wait(LOOK_INTERVAL_MS)
    await this.close()
  }

  /** Closes all watches at once. */
  async close(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  /** Runs a watch. If a compaction cancels it, starts another at the compaction revision. */
  async #keep(wanted: WatchSpec, run: (tape: WatchRecording) => Promise<void>): Promise<void> {
    const tape = new WatchRecording(wanted, this.#now)
    this.tapes.push(tape)
    await run(tape)
    if (tape.compactedAt === undefined || this.#stop.signal.aborted) return
    await this.#keep({ ...wanted, startRevision: tape.compactedAt }, run)
  }
}

function watchSpec(name: string, change: Partial<WatchSpec>): WatchSpec {
  return { name, span: ALL_KEYS, startRevision: 0, previousAsked: true, ...change }
}
