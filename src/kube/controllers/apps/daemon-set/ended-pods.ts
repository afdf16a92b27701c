import type { Pod } from '../../../api/generated/core.ts'
import { isTerminal } from '../../../api/objects/pods.ts'
import { keyOf } from '../../../api/objects/resource.ts'
import { normal, warning, type KubeEventDraft } from '../../../client/event-recorder.ts'
import type { DaemonSetNode } from './placement.ts'

const FIRST_DELAY_MS = 1000
const DELAY_MAX_MS = 900_000

/** The last deletion of a failed pod on each node, for one generation of a DaemonSet. */
export interface DaemonPodFailures {
  readonly generation: string
  readonly byNode: ReadonlyMap<string, { readonly at: number; readonly delayMs: number }>
}

/** The result of {@link endedPods}. */
export interface EndedDaemonPodCleanup {
  readonly remove: readonly Pod[]
  readonly events: readonly KubeEventDraft[]
  readonly wakeAt: number
  readonly memory: DaemonPodFailures | undefined
}

/**
 * Deletes the pods that have ended, so that they are replaced. Failures on one node are spaced out,
 * since a node that refuses a pod will refuse the next too. A new generation starts afresh.
 */
export function endedPods(
  sites: readonly DaemonSetNode[],
  generation: string,
  known: DaemonPodFailures | undefined,
  now: number,
): EndedDaemonPodCleanup {
  const earlier = known?.generation === generation ? [...known.byNode] : []
  const byNode = new Map(earlier.filter(([, { at }]) => now - at < 2 * DELAY_MAX_MS))
  const remove: Pod[] = []
  const events: KubeEventDraft[] = []
  let wakeAt = Infinity
  for (const { nodeName, pods } of sites.filter(({ mayStay }) => mayStay)) {
    for (const pod of pods.filter(isTerminal)) {
      if (pod.status.phase === 'Failed') {
        const { at, delayMs } = byNode.get(nodeName) ?? { at: now, delayMs: 0 }
        if (now < at + delayMs) {
          wakeAt = Math.min(wakeAt, at + delayMs)
          continue
        }
        byNode.set(nodeName, {
          at: now,
          delayMs: Math.min(delayMs * 2 || FIRST_DELAY_MS, DELAY_MAX_MS),
        })
      }
      remove.push(pod)
      events.push(noticeOf(pod, nodeName))
    }
  }
  return { remove, events, wakeAt, memory: byNode.size > 0 ? { generation, byNode } : undefined }
}

function noticeOf({ metadata, status }: Pod, nodeName: string): KubeEventDraft {
  const pod = `daemon pod ${keyOf(metadata)} on node ${nodeName}`
  return status.phase === 'Failed'
    ? warning('FailedDaemonPod', `Found failed ${pod}, will try to kill it`)
    : normal('SucceededDaemonPod', `Found succeeded ${pod}, will try to delete it`)
}
