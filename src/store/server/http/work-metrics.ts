import type { Registry } from 'prom-client'
import type { DurationHistogram } from '../../../base/index.ts'
import type { WorkTimes } from '../work-times.ts'
import { addDurations } from './read-histogram.ts'

const SEND_LOOP = 'etcd_debugging_server_watch_send_loop'

const SENT: readonly {
  readonly name: string
  readonly help: string
  readonly read: (watch: WorkTimes['watch']) => DurationHistogram
}[] = [
  {
    name: `${SEND_LOOP}_watch_stream_duration_seconds`,
    help: 'Time taken to send a batch of events to one watch.',
    read: ({ events }) => events,
  },
  {
    name: `${SEND_LOOP}_watch_stream_duration_per_event_seconds`,
    help: 'Time taken to send a batch of events, divided by its number of events.',
    read: ({ perEvent }) => perEvent,
  },
  {
    name: `${SEND_LOOP}_control_stream_duration_seconds`,
    help: 'Time taken to send a watch created or canceled response.',
    read: ({ control }) => control,
  },
  {
    name: `${SEND_LOOP}_progress_duration_seconds`,
    help: 'Time taken to send a progress notification.',
    read: ({ progress }) => progress,
  },
]

/** Registers the histograms of work within calls: ranges and watch sends. */
export function addWork(times: WorkTimes, registry: Registry): void {
  addDurations(registry, {
    name: 'etcd_server_range_duration_seconds',
    help: 'Duration of range reads, excluding the wait for a read index.',
    labelNames: ['success'],
    read: () =>
      Object.entries(times.ranges).map(([success, durations]) => {
        return { labels: { success }, durations: durations.snapshot() }
      }),
  })
  for (const { read, ...named } of SENT) {
    addDurations(registry, { ...named, read: () => read(times.watch).snapshot() })
  }
}
