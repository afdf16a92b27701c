// Frees manifests from what only the user's own cluster has, such as Secrets and node labels. Pure.
import { isObject, objectsOf, partOf, textIn, textsIn } from '../../../kube/api/json.ts'
import { BIND_COMPLETED } from '../../../kube/api/objects/volumes.ts'
import type { ParsedManifest } from '../../../kube/client/manifests/parse.ts'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { K3S } from '../../../kube/control-plane/like-k3s/index.ts'

/** Where the kinds that make pods have the pod's spec, below their own. */
const TEMPLATES: Readonly<Record<string, readonly string[]>> = {
  CronJob: ['jobTemplate', 'spec', 'template', 'spec'],
  DaemonSet: ['template', 'spec'],
  Deployment: ['template', 'spec'],
  Job: ['template', 'spec'],
  Pod: [],
  ReplicaSet: ['template', 'spec'],
  StatefulSet: ['template', 'spec'],
}
/** The fields of a pod that refer to an object and have `optional`. */
const REFERENCES: Readonly<Record<string, string>> = {
  configMap: 'ConfigMap',
  configMapKeyRef: 'ConfigMap',
  configMapRef: 'ConfigMap',
  secret: 'Secret',
  secretKeyRef: 'Secret',
  secretRef: 'Secret',
}
const NAMING_FIELDS = {
  priorityClassName: 'PriorityClass',
  runtimeClassName: 'RuntimeClass',
  serviceAccount: 'ServiceAccount',
  serviceAccountName: 'ServiceAccount',
}
const ALWAYS_THERE =
  /^(ServiceAccount \S+\/default|PriorityClass system-.*|ConfigMap \S+\/kube-root-ca\.crt)$/
/** The simulated nodes have these labels of k3s, so a wrong one is a fault of Keelson's. */
const OWN_LABELS = new Set(['kubernetes.io/os', ...Object.keys(K3S.roleLabels)])

/** Manifests that need nothing from outside, and what they needed, such as `Secret shop/login`. */
export interface SelfContainedManifests {
  readonly manifests: readonly ParsedManifest[]
  readonly needs: readonly string[]
}

/** What the edits of one manifest share. */
interface TakeoverManifestEditContext {
  /** Whether the folder lacks an object. If so, that is noted as a need. */
  readonly lacks: (kind: string, name: string) => boolean
  readonly need: (what: string) => void
}

/** Such as `Secret shop/login`. */
export function identityOf({ kind, name, object }: ParsedManifest): string {
  return keyIn(textIn(partOf(object, 'metadata'), 'namespace'), kind, name)
}

export function freeFromOutside(manifests: readonly ParsedManifest[]): SelfContainedManifests {
  const present = new Set(manifests.map(identityOf))
  const needs = new Set<string>()
  const freed = manifests.map((manifest) => {
    const object = withoutNulls(manifest.object) as JsonObject
    const metadata = partOf(object, 'metadata')
    const scope: TakeoverManifestEditContext = {
      need: (what) => needs.add(what),
      lacks(kind, name) {
        const key = keyIn(textIn(metadata, 'namespace'), kind, name)
        const isLacking = name !== '' && !present.has(key) && !ALWAYS_THERE.test(key)
        if (isLacking) needs.add(key)
        return isLacking
      },
    }
    // An export of `kubectl get` has them.
    drop(metadata, 'uid', 'resourceVersion', 'managedFields')
    drop(partOf(metadata, 'annotations'), BIND_COMPLETED)
    const spec = partOf(object, 'spec')
    const path = Object.hasOwn(TEMPLATES, manifest.kind) ? TEMPLATES[manifest.kind] : undefined
    if (path !== undefined) freePod(path.reduce(partOf, spec), scope)
    const claims =
      manifest.kind === 'PersistentVolumeClaim' ? [object] : objectsOf(spec['volumeClaimTemplates'])
    for (const claim of claims) freeClaim(partOf(claim, 'spec'), scope)
    if (manifest.kind === 'PersistentVolume') freeVolume(spec, scope)
    return { ...manifest, object }
  })
  return { manifests: freed, needs: [...needs].toSorted() }
}

/** A copy. `kubectl apply` leaves such fields out too, even unknown ones. */
function withoutNulls(value: JsonValue): JsonValue {
  if (Array.isArray(value)) return value.map(withoutNulls)
  if (!isObject(value)) return value
  const fields = Object.entries(value).filter(([, part]) => part !== null)
  return Object.fromEntries(fields.map(([name, part]) => [name, withoutNulls(part)]))
}

function keyIn(namespace: string, kind: string, name: string): string {
  return kind.endsWith('Class') ? `${kind} ${name}` : `${kind} ${namespace || 'default'}/${name}`
}

function freePod(pod: JsonObject, scope: TakeoverManifestEditContext): void {
  const { lacks, need } = scope
  freeReferences(pod, scope)
  for (const [field, kind] of Object.entries(NAMING_FIELDS)) {
    if (lacks(kind, textIn(pod, field))) drop(pod, field)
  }
  for (const volume of objectsOf(pod['volumes'])) {
    if (
      !lacks('PersistentVolumeClaim', textIn(partOf(volume, 'persistentVolumeClaim'), 'claimName'))
    )
      continue
    drop(volume, 'persistentVolumeClaim')
    Object.assign(volume, { emptyDir: {} })
  }
  for (const container of [pod['initContainers'], pod['containers']].flatMap(objectsOf)) {
    for (const amounts of Object.values(partOf(container, 'resources')).filter(isObject)) {
      const devices = Object.keys(amounts).filter((name) => name.includes('/'))
      for (const name of devices) need(`node resource ${name}`)
      drop(amounts, ...devices)
    }
  }
  freePlacement(pod, scope)
}

function freeReferences(value: JsonValue, scope: TakeoverManifestEditContext): void {
  if (typeof value !== 'object' || value === null) return
  for (const [field, part] of Object.entries(value)) {
    const kind = Object.hasOwn(REFERENCES, field) ? REFERENCES[field] : undefined
    if (kind === undefined || !isObject(part)) freeReferences(part, scope)
    else if (
      !part['optional'] &&
      scope.lacks(kind, textIn(part, 'name') || textIn(part, 'secretName'))
    ) {
      Object.assign(part, { optional: true })
    }
  }
}

function freePlacement(pod: JsonObject, { need }: TakeoverManifestEditContext): void {
  const selector = partOf(pod, 'nodeSelector')
  const affinity = partOf(partOf(pod, 'affinity'), 'nodeAffinity')
  const required = 'requiredDuringSchedulingIgnoredDuringExecution'
  const keys = objectsOf(partOf(affinity, required)['nodeSelectorTerms'])
    .flatMap((term) => objectsOf(term['matchExpressions']))
    .map((one) => textIn(one, 'key'))
  const foreign = [...Object.keys(selector), ...keys].filter((key) => !OWN_LABELS.has(key))
  for (const key of foreign) need(`node label ${key}`)
  if (pod['nodeName']) need(`Node ${textIn(pod, 'nodeName')}`)
  if (keys.some((key) => foreign.includes(key))) drop(affinity, required)
  drop(selector, ...foreign)
  drop(pod, 'nodeName')
}

/** A `local` volume must have an affinity, so it gets one that each simulated node meets. */
function freeVolume(spec: JsonObject, { need }: TakeoverManifestEditContext): void {
  const required = partOf(partOf(spec, 'nodeAffinity'), 'required')
  const terms = objectsOf(required['nodeSelectorTerms'])
  const foreign = terms
    .flatMap((term) => objectsOf(term['matchExpressions']))
    .map((one) => textIn(one, 'key'))
    .filter((key) => !OWN_LABELS.has(key))
  const named = terms
    .flatMap((term) => objectsOf(term['matchFields']))
    .flatMap((one) => textsIn(one, 'values'))
  for (const key of foreign) need(`node label ${key}`)
  for (const name of named) need(`Node ${name}`)
  if (foreign.length + named.length === 0) return
  const anyNode = { key: 'kubernetes.io/os', operator: 'Exists' }
  Object.assign(required, { nodeSelectorTerms: [{ matchExpressions: [anyNode] }] })
}

/** Neither another class's driver nor the nodes of a hand-made volume are simulated. */
function freeClaim(spec: JsonObject, { need }: TakeoverManifestEditContext): void {
  const { storageClassName: name = K3S.storageClass, volumeName } = spec
  if (name === K3S.storageClass && !volumeName) return
  if (typeof name === 'string' && name !== '' && name !== K3S.storageClass)
    need(`volumes of the class ${name}`)
  drop(spec, 'volumeName', 'selector', 'dataSource', 'dataSourceRef')
  Object.assign(spec, { storageClassName: K3S.storageClass, accessModes: ['ReadWriteOnce'] })
}

function drop(object: JsonObject, ...fields: readonly string[]): void {
  for (const field of fields) Reflect.deleteProperty(object, field)
}
