import type { JsonObject } from '../../proto/index.ts'
import { metadataOf, nameOf, uidOf } from '../api/metadata.ts'
import { objectsOf, partOf, textIn } from '../api/json.ts'
import { timeText } from '../api/times.ts'
import { Informer, type InformerWorld } from '../client/informer.ts'
import { WorkQueue } from '../client/work-queue.ts'

const MESSAGE =
  'no scheduler runs yet that would choose a node: bind the pod to one, or try ' +
  '`keelson object fake-node`'

/** Says at each pod that has no node why that is so: nobody shall wait for it in vain. */
export async function runUnscheduled(world: InformerWorld): Promise<void> {
  const { api, clock } = world
  const time = (): string => timeText(clock.wallTime())
  const tell = async (uid: string): Promise<void> => {
    const pod = informer.objects.get(uid)
    if (pod === undefined || isTold(pod)) return
    const { resourceVersion = '' } = metadataOf(pod)
    const namespace = textIn(metadataOf(pod), 'namespace')
    const name = nameOf(pod)
    const place = `/api/v1/namespaces/${namespace}`
    const condition = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }
    const told = { ...condition, message: MESSAGE, lastTransitionTime: time() }
    const others = conditionsOf(pod).filter((one) => one['type'] !== 'PodScheduled')
    const conditions = [...others, told]
    // On the condition that nobody has bound it meanwhile.
    const status = { metadata: { resourceVersion }, status: { conditions } }
    await api.call('PATCH', `${place}/pods/${name}/status`, status, 'merge-patch+json')
    await api.call('POST', `${place}/events`, {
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
  const queue = new WorkQueue(tell, world)
  const onPod = (now: JsonObject | undefined): void => {
    if (now !== undefined && !isTold(now)) queue.add(uidOf(now))
  }
  const query = { fieldSelector: 'spec.nodeName=' }
  const informer: Informer = new Informer('/api/v1/pods', onPod, world, { query })
  await informer.run()
}

/** One that is held back says so itself, until it is let go. */
function isTold(pod: JsonObject): boolean {
  if (objectsOf(partOf(pod, 'spec')['schedulingGates']).length > 0) return true
  return conditionsOf(pod).some(({ type, reason }) => {
    return type === 'PodScheduled' && reason !== 'SchedulingGated'
  })
}

function conditionsOf(pod: JsonObject): readonly JsonObject[] {
  return objectsOf(partOf(pod, 'status')['conditions'])
}
