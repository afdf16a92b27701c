import type { JsonObject } from '../../../proto/index.ts'
import { metadataOf, nameOf, uidOf, withMetadata } from '../../api/metadata.ts'
import { subdomainProblem } from '../validation/names.ts'
import { invalidValue, required, unsupported, type Problem } from '../validation/problem.ts'
import { objectsOf, partOf, textIn, textOf } from '../../api/json.ts'
import { ApiError } from '../api-error.ts'

/** Assigns a pod to the node of a Binding. Throws `ApiError` if the pod cannot be bound. */
export function bound(pod: JsonObject, binding: JsonObject, time: string): JsonObject {
  const why = obstacle(pod, binding)
  const name = nameOf(pod)
  if (why !== undefined) {
    const message = `Operation cannot be fulfilled on pods/binding "${name}": ${why}`
    throw new ApiError('Conflict', message, { name, kind: 'pods/binding' })
  }
  const status = partOf(pod, 'status')
  const others = objectsOf(status['conditions']).filter(({ type }) => type !== 'PodScheduled')
  const scheduled = { type: 'PodScheduled', status: 'True', lastProbeTime: null }
  const { nominatedNodeName: _, ...kept } = status
  const own = metadataOf(pod)
  const given = metadataOf(binding)
  const merged = (name: string): JsonObject => ({ ...partOf(own, name), ...partOf(given, name) })
  return {
    ...withMetadata(pod, { labels: merged('labels'), annotations: merged('annotations') }),
    spec: { ...partOf(pod, 'spec'), nodeName: textIn(partOf(binding, 'target'), 'name') },
    status: { ...kept, conditions: [...others, { ...scheduled, lastTransitionTime: time }] },
  }
}

/** Validates a Binding by itself, without its pod. */
export function bindingProblems(binding: JsonObject): readonly Problem[] {
  const { kind = 'Node', name = '' } = partOf(binding, 'target')
  const why = name === '' ? undefined : subdomainProblem(textOf(name))
  return [
    ...(kind === 'Node' ? [] : [unsupported('target.kind', textOf(kind), ['Node', '<empty>'])]),
    ...(name === '' ? [required('target.name')] : []),
    ...(why === undefined ? [] : [invalidValue('target.name', name, why)]),
  ]
}

function obstacle(pod: JsonObject, binding: JsonObject): string | undefined {
  const name = nameOf(pod)
  const uid = uidOf(binding)
  const spec = partOf(pod, 'spec')
  const node = textIn(spec, 'nodeName')
  if (uid !== '' && uid !== uidOf(pod)) {
    return `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${uidOf(pod)}`
  }
  if (metadataOf(pod)['deletionTimestamp'] !== undefined) {
    return `pod ${name} is being deleted, cannot be assigned to a host`
  }
  if (node !== '') return `pod ${name} is already assigned to node "${node}"`
  const isGated = objectsOf(spec['schedulingGates']).length > 0
  return isGated ? `pod ${name} has non-empty .spec.schedulingGates` : undefined
}
