import type { ManagedFieldsEntry, OwnerReference } from '../../api/generated/meta.ts'
import type { KubeObject, ObjectName, Resource } from '../../api/objects/resource.ts'
import type { JsonObject } from '../../../proto/index.ts'

/** An object as it was and as it is. At least one of the two exists. */
export interface PastAndLiveObject extends ObjectName {
  readonly resource: Resource
  readonly past: KubeObject | undefined
  readonly live: KubeObject | undefined
}

/** One write of a rewind. Without `live` it creates, and without `wanted` it deletes. */
export interface RewindWrite extends ObjectName {
  readonly resource: Resource
  readonly live: KubeObject | undefined
  /** The manifest that the object shall have. */
  readonly wanted: JsonObject | undefined
  /** The managers that its fields had. */
  readonly managers: readonly ManagedFieldsEntry[]
  /** The owners that it gets back once all objects exist. The uids here are those of the past. */
  readonly owners?: readonly OwnerReference[] | undefined
}

/** Something that a rewind does not put back. */
export interface RewindNote {
  /** `lost` is data that cannot come back. */
  readonly type: 'lost' | 'left'
  readonly text: string
  /** The past has an object that does not come back as it was. */
  readonly isGap?: true
}

/** Writes, and what they leave undone. */
export interface RewindDecision {
  readonly steps: readonly RewindWrite[]
  readonly notes: readonly RewindNote[]
}

/** `deployment/web`. */
export function labelOf({ resource, name }: Pick<PastAndLiveObject, 'resource' | 'name'>): string {
  return `${resource.kind.toLowerCase()}/${name}`
}

/** The step that gives an object this manifest, or deletes it. */
export function stepTo(pair: PastAndLiveObject, wanted: JsonObject | undefined): RewindWrite {
  const { resource, namespace, name, past, live } = pair
  return { resource, namespace, name, live, wanted, managers: past?.metadata.managedFields ?? [] }
}

/** The decision to leave an object as it is. */
export function leave(pair: PastAndLiveObject, why: string): RewindDecision {
  return { steps: [], notes: [{ type: 'left', text: `${labelOf(pair)} ${why}` }] }
}

/** The decision that an object cannot be put back, although it should be. */
export function giveUp(pair: PastAndLiveObject, why: string): RewindDecision {
  return { steps: [], notes: [{ type: 'left', text: `${labelOf(pair)} ${why}`, isGap: true }] }
}
