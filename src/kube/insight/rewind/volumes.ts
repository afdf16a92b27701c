// A rewind never deletes a volume, neither directly nor by what controllers do after it.
import type { StatefulSet } from '../../api/generated/apps.ts'
import { PersistentVolume, type PersistentVolumeClaim } from '../../api/generated/core.ts'
import { partOf, valueAt, withFields } from '../../api/json.ts'
import { builtInKinds } from '../../api/kinds.ts'
import { withMetadata } from '../../api/metadata.ts'
import { outlivesClaim } from '../../api/objects/local-volumes.ts'
import { isDeleting, type KubeObject } from '../../api/objects/resource.ts'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { declaredPart, manifestOf, typeOf } from './declared.ts'
import { labelOf, stepTo, type RewindDecision, type PastAndLiveObject } from './step.ts'

export const CLAIM = 'v1 PersistentVolumeClaim'
export const VOLUME = 'v1 PersistentVolume'
export const STATEFUL_SET = 'apps/v1 StatefulSet'

/** The deletion of one of these can take any data with it. */
const HOLDS_DATA = new Set([
  'CustomResourceDefinition',
  'Node',
  'PersistentVolume',
  'VolumeSnapshot',
  'VolumeSnapshotContent',
])

/** What holds data now, as far as the user may read it. */
export interface RewindStorageState {
  /** The claims that a write could reach. Undefined if they may not be listed. */
  readonly claims: readonly PersistentVolumeClaim[] | undefined
  /** The other resources that hold data, such as snapshots, which may not be listed. */
  readonly unlisted: readonly string[]
  /** The other holders of data, and the objects whose deletion would reach them or a claim. */
  readonly owners: readonly KubeObject[]
  /** The claims and owners whose own owner or namespace may not be read. */
  readonly untraced: readonly KubeObject[]
  /** The volumes that past and present claims name. One that may not be read is missing. */
  readonly volumes: ReadonlyMap<string, PersistentVolume | 'gone'>
}

/** Whether objects of this kind commonly have claims that go with them. */
export function mayOwnData(object: KubeObject): boolean {
  const type = typeOf(object)
  const isCustom = !builtInKinds().some((kind) => typeOf(kind) === type)
  return isCustom || type === STATEFUL_SET || type === 'v1 Namespace'
}

/** Whether an object has this owner, or is a claim of this StatefulSet by its name. */
export function belongsTo(owner: KubeObject, object: KubeObject): boolean {
  const { ownerReferences = [] } = object.metadata
  if (ownerReferences.some(({ uid }) => uid === owner.metadata.uid)) return true
  return typeOf(object) === CLAIM && ordinalIn(owner, object) !== undefined
}

/** Why an object must not be deleted; undefined if its deletion takes no volume with it. */
export function deletionRisk(live: KubeObject, storage: RewindStorageState): string | undefined {
  if (HOLDS_DATA.has(live.kind)) return 'a rewind never deletes objects of this kind'
  const { claims } = storage
  const unlisted = claims === undefined ? 'claims' : storage.unlisted[0]
  if (unlisted !== undefined && mayOwnData(live)) {
    return `you may not list the ${unlisted} that would be deleted with it`
  }
  const objects = [...storage.owners, ...(claims ?? [])]
  const certain = riskIn(dependentsOf(live, objects), storage)
  if (certain !== undefined) return certain
  const hidden = storage.untraced.find((one) => riskIn(dependentsOf(one, objects), storage))
  return (
    hidden && `it may own the ${hidden.kind} ${hidden.metadata.name}, whose owners you may not read`
  )
}

function riskIn(doomed: ReadonlySet<KubeObject>, storage: RewindStorageState): string | undefined {
  const holder = [...doomed].find(({ kind }) => HOLDS_DATA.has(kind))
  if (holder) return `the ${holder.kind} ${holder.metadata.name} would be deleted with it`
  const claims = [...doomed].filter((one) => typeOf(one) === CLAIM && !isEphemeral(one))
  for (const { spec } of claims as PersistentVolumeClaim[]) {
    const volume = spec.volumeName === undefined ? 'gone' : storage.volumes.get(spec.volumeName)
    if (volume === undefined) return `you may not read whether ${spec.volumeName} is retained`
    if (volume === 'gone' || isRetained(volume)) continue
    return `the volume ${spec.volumeName} would be deleted with it`
  }
  return undefined
}

/** Whether this manifest has a StatefulSet delete the claims of some of its pods. */
export function dropsClaims(live: KubeObject, wanted: JsonObject): boolean {
  if (typeOf(live) !== STATEFUL_SET) return false
  const { spec: was } = live as StatefulSet
  const { spec } = wanted as unknown as StatefulSet
  const shrinks = startOf(spec) > startOf(was) || endOf(spec) < endOf(was)
  return shrinks && spec.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete'
}

/** Why a deleted object must not be created; undefined if that takes no claim away. */
export function creationRisk(past: KubeObject, { claims }: RewindStorageState): string | undefined {
  if (typeOf(past) !== STATEFUL_SET) return undefined
  // The set would replace it with an empty one, while its volume may be retained.
  const leaving = claims?.find((claim) => isDeleting(claim) && belongsTo(past, claim))
  if (leaving)
    return `its claim ${leaving.metadata.name} is being deleted; rewind again when it is gone`
  const { spec } = past as StatefulSet
  if (spec.persistentVolumeClaimRetentionPolicy?.whenScaled !== 'Delete') return undefined
  if (claims === undefined) return 'you may not list the claims that it could delete'
  // It adopts the pods that an orphaning deletion has left, and scales down.
  const surplus = claims.find((claim) => {
    const ordinal = ordinalIn(past, claim)
    return ordinal !== undefined && (ordinal < startOf(spec) || ordinal >= endOf(spec))
  })
  return surplus && `with fewer pods it could delete the claim ${surplus.metadata.name}`
}

/** The ordinal of a StatefulSet's claim; undefined for any other claim or object. */
function ordinalIn(set: KubeObject, claim: KubeObject): number | undefined {
  if (typeOf(set) !== STATEFUL_SET) return undefined
  const { volumeClaimTemplates = [] } = (set as StatefulSet).spec
  const [, prefix, ordinal] = /^(.*)-(\d+)$/.exec(claim.metadata.name) ?? []
  const prefixes = volumeClaimTemplates.map((one) => `${one.metadata.name}-${set.metadata.name}`)
  return prefix !== undefined && prefixes.includes(prefix) ? Number(ordinal) : undefined
}

function startOf({ ordinals }: StatefulSet['spec']): number {
  return ordinals?.start ?? 0
}

function endOf(spec: StatefulSet['spec']): number {
  return startOf(spec) + (spec.replicas ?? 1)
}

/** A live claim keeps its spec, and a live volume its claim and the policy `Retain`. */
export function withLiveBinding(live: KubeObject, wanted: JsonObject): JsonObject {
  const spec = partOf(manifestOf(live), 'spec')
  if (typeOf(live) === CLAIM) return withFields(wanted, { spec })
  if (typeOf(live) !== VOLUME) return wanted
  const policy = isRetained(live as PersistentVolume) && {
    persistentVolumeReclaimPolicy: 'Retain',
  }
  return withSpec(wanted, { claimRef: spec['claimRef'], ...policy })
}

/** A deleted volume's manifest. With the uid of a claim that is gone it would be reclaimed. */
export function volumeManifest(past: PersistentVolume): JsonObject {
  const { namespace, name } = past.spec.claimRef ?? {}
  const claimRef = name === undefined ? undefined : withFields({ name }, { namespace })
  return withSpec(manifestOf(past), { claimRef })
}

/** A StatefulSet's claim is all the controller's, which would make it on a new volume. */
export function claimManifest(past: PersistentVolumeClaim): JsonObject {
  const spec = partOf(manifestOf(past), 'spec')
  return withMetadata(withFields(declaredPart(past), { spec }), { labels: past.metadata.labels })
}

/** Creates a deleted claim, on its volume if that is still there and free. */
export function restoreClaim(
  pair: PastAndLiveObject,
  past: PersistentVolumeClaim,
  storage: RewindStorageState,
): RewindDecision {
  const claim = claimManifest(past)
  const create = stepTo(pair, claim)
  const { volumeName } = past.spec
  if (volumeName === undefined) return { steps: [create], notes: [] }
  const volume = storage.volumes.get(volumeName)
  if (volume === undefined) {
    const text =
      `${labelOf(pair)} asks for its volume ${volumeName}, which you may not read; if the ` +
      'claim stays pending, the volume is gone, ' +
      "or an administrator must remove the uid from the volume's claimRef"
    return { steps: [create], notes: [{ type: 'left', text }] }
  }
  const loss = lossOf(volume, past)
  if (volume === 'gone' || loss !== undefined) {
    const text = `${labelOf(pair)} gets a new volume: the data of ${volumeName} ${loss}`
    const steps = [stepTo(pair, withSpec(claim, { volumeName: undefined }))]
    return { steps, notes: [{ type: 'lost', text }] }
  }
  if (volume.spec.claimRef?.uid === undefined) return { steps: [create], notes: [] }
  // Without the uid the volume is available again, and to a claim of this name alone.
  const claimRef = withFields(valueAt(manifestOf(volume), 'spec.claimRef') as JsonObject, {
    uid: undefined,
    resourceVersion: undefined,
  })
  const released = { resource: PersistentVolume, name: volumeName, past: undefined, live: volume }
  const reserve = stepTo(released, withSpec(manifestOf(volume), { claimRef }))
  return { steps: [reserve, create], notes: [] }
}

function lossOf(
  volume: PersistentVolume | 'gone',
  { metadata }: PersistentVolumeClaim,
): string | undefined {
  if (volume === 'gone') return 'is gone, unless a backup of volumes has it'
  const { claimRef } = volume.spec
  // A class that erases at once has done so by now.
  const isKept = outlivesClaim(volume, undefined)
  const isDoomed = claimRef?.uid !== undefined && !isRetained(volume) && !isKept
  const { namespace, name } = claimRef ?? metadata
  if (namespace !== metadata.namespace || name !== metadata.name) {
    return `belongs to the claim ${namespace}/${name} now`
  }
  return isDoomed || volume.metadata.deletionTimestamp ? 'is being deleted' : undefined
}

/** Whether a claim is the scratch space of a pod, which every restart of the pod deletes. */
export function isEphemeral({ metadata }: KubeObject): boolean {
  return metadata.ownerReferences?.some(({ kind }) => kind === 'Pod') === true
}

function isRetained({ spec }: PersistentVolume): boolean {
  return spec.persistentVolumeReclaimPolicy === 'Retain'
}

/** An object and all that its deletion takes along, as their owner or as their namespace. */
function dependentsOf(first: KubeObject, objects: readonly KubeObject[]): ReadonlySet<KubeObject> {
  const doomed = new Set([first])
  for (const owner of doomed) {
    const { uid, name } = owner.metadata
    const isNamespace = typeOf(owner) === 'v1 Namespace'
    for (const object of objects) {
      const { namespace, ownerReferences = [] } = object.metadata
      const isInside = isNamespace && namespace === name
      if (isInside || ownerReferences.some((one) => one.uid === uid)) doomed.add(object)
    }
  }
  return doomed
}

/** A manifest with some fields of its spec replaced; undefined removes one. */
export function withSpec(
  manifest: JsonObject,
  fields: Readonly<Record<string, JsonValue | undefined>>,
): JsonObject {
  return withFields(manifest, { spec: withFields(partOf(manifest, 'spec'), fields) })
}
