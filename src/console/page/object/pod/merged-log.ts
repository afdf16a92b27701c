import type { Pod } from '../../../../kube/api/generated/core.ts'
import { oldestFirst } from '../../../../kube/api/objects/resource.ts'
import type { PodLogLine } from './pod-log-buffer.ts'

/** A container that has a log. */
export interface ConsoleLogContainer {
  readonly pod: string
  readonly container: string
  /** Another run has another log. */
  readonly run: string
  readonly label: string
}

const TIMESTAMP = /^\d{4}-\d\d-\d\dT\S+ ?/

/** The containers that have started, those of the newest pod first. */
export function streamsOf(pods: readonly Pod[]): readonly ConsoleLogContainer[] {
  return pods
    .toSorted((a, b) => oldestFirst(b, a))
    .flatMap(({ metadata: { name: pod }, status }) => {
      const all = [...(status.containerStatuses ?? []), ...(status.initContainerStatuses ?? [])]
      return all
        .filter(({ state, lastState }) => state.running ?? state.terminated ?? lastState.terminated)
        .map(({ name, containerID }) => ({
          pod,
          container: name,
          run: containerID ?? '',
          label: all.length > 1 ? `${pod}/${name}` : pod,
        }))
    })
}

/** Orders the lines of logs by their timestamps, and removes these. Each log keeps its order. */
export function mergeLogs(
  logs: readonly { readonly label: string; readonly lines: readonly PodLogLine[] }[],
): readonly PodLogLine[] {
  const timed = logs.flatMap(({ label, lines }, index) => {
    const origin = { label, index }
    let time = 0
    return lines.map(({ number, text }) => {
      // The rest of a long line has no timestamp.
      const [stamp = ''] = TIMESTAMP.exec(text) ?? []
      time = Math.max(time, Date.parse(stamp.trim()) || 0)
      return { number, text: text.slice(stamp.length), origin, time }
    })
  })
  return timed.sort((a, b) => a.time - b.time)
}
