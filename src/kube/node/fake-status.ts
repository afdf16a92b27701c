import type { Pod, PodStatus } from '../api/generated/core.ts'
import { conditionOf, isTrue, withCondition } from '../api/objects/conditions.ts'
import { isTerminal } from '../api/objects/pods.ts'
import type { Draft } from '../api/objects/resource.ts'
import { timeText } from '../api/times.ts'

/** The fields of its status that the fake node changes next. Undefined if there are none. */
export function nextFakeStatus(pod: Pod, now: number): Draft<PodStatus> | undefined {
  const { metadata, spec, status } = pod
  const isOver = status.phase === 'Running'
  if (isTerminal(pod)) return undefined
  if (isOver && spec.restartPolicy === 'Always') return restoredReadiness(pod, now)
  const time = timeText(now)
  const containerStatuses = spec.containers.map(({ name, image = '' }) => ({
    name,
    image,
    imageID: `fake://${image}`,
    containerID: `fake://${metadata.uid}`,
    ready: !isOver,
    started: !isOver,
    restartCount: 0,
    state: isOver
      ? { terminated: { exitCode: 0, reason: 'Completed', finishedAt: time } }
      : { running: { startedAt: time } },
  }))
  const scheduled = status.conditions?.filter(({ type }) => type === 'PodScheduled') ?? []
  const own = ['Initialized', 'Ready', 'ContainersReady'].map((type) => ({
    type,
    status: !isOver || type === 'Initialized' ? 'True' : 'False',
    reason: isOver ? 'PodCompleted' : undefined,
    lastTransitionTime: time,
  }))
  return {
    phase: isOver ? 'Succeeded' : 'Running',
    conditions: [...scheduled, ...own],
    containerStatuses,
    ...(isOver ? {} : { startTime: time, hostIP: '127.0.0.1', podIP: addressOf(metadata.uid) }),
  }
}

/** Undoes the mark that the node controller sets, without a reason, while the node is silent. */
function restoredReadiness({ status }: Pod, now: number): Draft<PodStatus> | undefined {
  const ready = conditionOf(status.conditions, 'Ready')
  const isMarked = ready?.status === 'False' && ready.reason === undefined
  if (!isMarked || !isTrue(status.conditions, 'ContainersReady')) return undefined
  return { conditions: withCondition(status.conditions, { type: 'Ready', status: 'True' }, now) }
}

/** A stable pod IP, derived from the uid. */
function addressOf(uid: string): string {
  return `10.${[0, 2, 4].map((at) => Number.parseInt(uid.slice(at, at + 2), 16)).join('.')}`
}
