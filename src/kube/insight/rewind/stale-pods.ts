// A container reads its environment and its `subPath` mounts only when it starts.
import { shellLine } from '../../../base/index.ts'
import type { Pod } from '../../api/generated/core.ts'
import { isSameJson, partOf, valueAt } from '../../api/json.ts'
import { controllerOf } from '../../api/objects/owners.ts'
import { isActive } from '../../api/objects/pods.ts'
import { asJson } from '../../api/objects/resource.ts'
import { referencesOf } from '../../api/references/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { typeOf } from './declared.ts'
import { labelOf, type RewindNote, type RewindWrite } from './step.ts'

/** The keys of a Secret or a ConfigMap to which a step gives other values. */
export function changedKeys({ resource, live, wanted }: RewindWrite): readonly string[] {
  if (!live || !wanted || !/^v1 (Secret|ConfigMap)$/.test(typeOf(resource))) return []
  const valuesOf = (one: JsonObject): JsonObject => ({
    ...partOf(one, 'data'),
    ...partOf(one, 'binaryData'),
  })
  const now = valuesOf(asJson(live))
  const then = valuesOf(wanted)
  return Object.keys({ ...now, ...then }).filter((key) => now[key] !== then[key])
}

/** Names the pods that started after `time` and keep values which the steps replace. */
export function stalePodNotes(
  steps: readonly RewindWrite[],
  pods: readonly Pod[],
  time: number,
  kubectlFlags: readonly string[] = [],
): readonly RewindNote[] {
  const replaced = new Set(steps.filter(replacesPods).map(labelOf))
  const sources = steps.filter((step) => changedKeys(step).length > 0)
  const texts = pods
    .filter((pod) => isActive(pod) && hasStartedSince(pod, time) && !replaced.has(ownerOf(pod)))
    .flatMap((pod) => {
      const held = sources
        .filter((step) => holds(pod, step))
        .map(labelOf)
        .join(', ')
      if (held === '') return []
      const owner = ownerOf(pod)
      const verb = owner.startsWith('pod/') ? ['delete'] : ['rollout', 'restart']
      const line = shellLine([
        'kubectl',
        ...kubectlFlags,
        '-n',
        pod.metadata.namespace,
        ...verb,
        owner,
      ])
      const how = controllerOf(pod) ? line : 'delete it and create it again'
      return `${owner} keeps the newer values of ${held} until it restarts: ${how}`
    })
  return [...new Set(texts)].map((text) => ({ type: 'left', text }))
}

function holds(pod: Pod, step: RewindWrite): boolean {
  const { containers, initContainers = [], volumes = [] } = pod.spec
  const mounts = [...containers, ...initContainers].flatMap(({ volumeMounts = [] }) => volumeMounts)
  const changed = changedKeys(step)
  // An optional value is read like any other.
  const strict = JSON.stringify(pod, (name, value: unknown) =>
    name === 'optional' ? false : value,
  )
  return referencesOf(JSON.parse(strict) as Pod)
    .filter(({ kind, name }) => kind === step.resource.kind && name === step.name)
    .filter(({ keys }) => keys.length === 0 || keys.some((key) => changed.includes(key)))
    .some(({ path }) => {
      const volume = volumes[Number(/^spec\.volumes\[(\d+)/.exec(path)?.[1])]
      if (volume === undefined) return path.includes('.env')
      return mounts.some((one) => one.name === volume.name && (one.subPath || one.subPathExpr))
    })
}

/** A status has whole seconds. */
function hasStartedSince({ status }: Pod, time: number): boolean {
  const all = [...(status.containerStatuses ?? []), ...(status.initContainerStatuses ?? [])]
  return all.some(({ state }) => Date.parse(state.running?.startedAt ?? '') + 1000 > time)
}

function replacesPods({ live, wanted }: RewindWrite): boolean {
  if (!live || !wanted) return true
  return !isSameJson(valueAt(asJson(live), 'spec.template'), valueAt(wanted, 'spec.template'))
}

/** The workload that `kubectl rollout` takes, or else the pod. */
function ownerOf(pod: Pod): string {
  const { kind = '', name = '' } = controllerOf(pod) ?? {}
  const hash = pod.metadata.labels?.['pod-template-hash']
  if (kind === 'ReplicaSet' && hash) return `deployment/${name.slice(0, -hash.length - 1)}`
  return /^(Stateful|Daemon)Set$/.test(kind)
    ? `${kind.toLowerCase()}/${name}`
    : `pod/${pod.metadata.name}`
}
