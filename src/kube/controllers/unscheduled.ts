import type { JsonObject } from '../../proto/index.ts'
import { metadataOf, nameOf, uidOf } from '../api/metadata.ts'
import { objectsOf, partOf, textIn } from '../api/json.ts'
import { timeText } from '../api/times.ts'
import { Informer, type InformerWorld } from '../client/informer.ts'
import { WorkQueue } from '../client/work-queue.ts'

const MESSAGE =
  'Keelson has no scheduler yet: bind the pod to a node, or run `keelson object fake-node`'

/** Marks pods without a node as unschedulable, so that users see that no scheduler is running. */
export async function runUnscheduled(world: InformerWorld): Promise<void> {
  const { api, clock } = world
  const time = (): string => timeText(clock.wallTime())
  const mark = async (uid: string): Promise<void> => {
    const pod = informer.objects.get(uid)
    if (pod === undefined || isMarked(pod)) return
    const { resourceVersion = '' } = metadataOf(pod)
    const namespace = textIn(metadataOf(pod), 'namespace')
    const name = nameOf(pod)
    const path = `/api/v1/namespaces/${namespace}`
    const condition = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }
    const marked = { ...condition, message: MESSAGE, lastTransitionTime: time() }
    const others = conditionsOf(pod).filter((one) => one['type'] !== 'PodScheduled')
    const conditions = [...others, marked]
    // The resourceVersion guards against a concurrent binding.
    const status = { metadata: { resourceVersion }, status: { conditions } }
    await api.call('PATCH', `${path}/pods/${name}/status`, status, 'merge-patch+json')
    await api.call('POST', `${path}/events`, {
      kind: 'Event',
      apiVersion: 'v1',
      metadata: { generateName: `${name}.` },
      involvedObject: { kind: 'Pod', apiVersion: 'v1', namespace, name, uid },
      type: 'Warning',
      reason: 'FailedScheduling',
      message: MESSAGE,
      count: 1,
      firstTimestamp: time(),
      lastTimestamp: time(),
      source: { component: 'keelson' },
    })
  }
  const queue = new WorkQueue(mark, world)
  const onPod = (now: JsonObject | undefined): void => {
    if (now !== undefined && !isMarked(now)) queue.add(uidOf(now))
  }
  const query = { fieldSelector: 'spec.nodeName=' }
  const informer: Informer = new Informer('/api/v1/pods', onPod, world, { query })
  await informer.run()
}

/** A pod with scheduling gates needs no mark until they are removed. */
function isMarked(pod: JsonObject): boolean {
  if (objectsOf(partOf(pod, 'spec')['schedulingGates']).length > 0) return true
  return conditionsOf(pod).some(({ type, reason }) => {
    return type === 'PodScheduled' && reason !== 'SchedulingGated'
  })
}

function conditionsOf(pod: JsonObject): readonly JsonObject[] {
  return objectsOf(partOf(pod, 'status')['conditions'])
}
