import { Node, Pod, type Taint } from '../../api/generated/core.ts'
import { isDeleting, keyOf, keysOf } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import { tolerates } from '../../api/objects/taints.ts'
import { PODS_BY_NODE } from '../../client/cache/indexes.ts'
import { normal } from '../../client/event-recorder.ts'
import { defineController, watch, type Controller } from '../../client/runner/controller.ts'
import { remove, update, type Write } from '../../client/runner/writes.ts'
import { withDisruptionTarget } from './disruption-mark.ts'

const REASON = 'TaintManagerEviction'

/** Since when a pod's toleration is running out. As upstream, a new leader counts from zero. */
interface TolerationCountdown {
  readonly uid: string
  readonly since: number
}

/** Deletes a pod when its toleration of a `NoExecute` taint on its node has run out. */
export const taintEviction: Controller = defineController<Pod, TolerationCountdown>({
  name: 'taint-eviction-controller',
  for: Pod,
  wakesOn: ({ spec }, before, { get }) =>
    noExecuteTaints(get(Node, { name: spec.nodeName ?? '' })).length > 0 &&
    (spec.nodeName !== before?.spec.nodeName ||
      !isSame(spec.tolerations, before?.spec.tolerations)),
  watches: [
    watch(Node, (now, before, view) => {
      if (isSame(noExecuteTaints(now), noExecuteTaints(before))) return []
      return keysOf(view.find(PODS_BY_NODE, (now ?? before)?.metadata.name ?? ''))
    }),
  ],
  plan(pod, { get, memory, now, monotonic = now }) {
    if (isDeleting(pod)) return {}
    const { uid } = pod.metadata
    const since = memory?.uid === uid ? memory.since : undefined
    const taints = noExecuteTaints(get(Node, { name: pod.spec.nodeName ?? '' }))
    const seconds = Math.min(...taints.map((taint) => toleratedSeconds(pod, taint)))
    if (seconds === Infinity) {
      const message = `Cancelling deletion of Pod ${keyOf(pod.metadata)}`
      return since === undefined ? {} : { events: [normal(REASON, message)] }
    }
    const countdown = { uid, since: since ?? monotonic }
    const dueAt = now + (countdown.since - monotonic) + seconds * 1000
    return { memory: countdown, ...(now < dueAt ? { wakeAt: dueAt } : { writes: evict(pod, now) }) }
  },
})

function noExecuteTaints(node: Node | undefined): readonly Taint[] {
  return node?.spec.taints?.filter(({ effect }) => effect === 'NoExecute') ?? []
}

/** As upstream, the first toleration that matches counts. */
function toleratedSeconds({ spec }: Pod, taint: Taint): number {
  const toleration = spec.tolerations?.find((one) => tolerates(one, taint))
  return toleration === undefined ? 0 : (toleration.tolerationSeconds ?? Infinity)
}

function evict(pod: Pod, now: number): readonly Write[] {
  const message = 'Taint manager: deleting due to NoExecute taint'
  const marked = withDisruptionTarget(pod, 'DeletionByTaintManager', message, now)
  const notice = normal(REASON, `Marking for deletion Pod ${keyOf(pod.metadata)}`)
  return [
    update(Pod, marked, { subresource: 'status' }),
    remove(Pod, pod, { onSuccess: () => notice }),
  ]
}
