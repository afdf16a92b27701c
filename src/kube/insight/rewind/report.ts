import { changeBetween, hideValues, type FieldChange } from '../../api/history/index.ts'
import { withMetadata } from '../../api/metadata.ts'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { manifestOf } from './declared.ts'
import { ownerLabel } from './dependents.ts'
import { labelOf, type RewindNote, type RewindWrite } from './step.ts'

/** One write of a rewind, as it is shown. It holds no value of a Secret. */
export interface RewindObjectChange {
  readonly action: 'create' | 'update' | 'delete'
  /** Such as `deployment/web`. */
  readonly object: string
  readonly before: JsonObject | undefined
  readonly after: JsonObject | undefined
  /** Empty unless the action is `update`. */
  readonly fields: readonly FieldChange[]
  /** The API's refusal of the write, or before it of its dry run. */
  readonly error?: string | undefined
  readonly remark?: string | undefined
}

/** What a rewind will do. */
export interface RewindReport {
  /** Such as `namespace/shop`. */
  readonly target: string
  readonly revision: number
  /** RFC 3339; undefined if nothing tells. */
  readonly time: string | undefined
  readonly changes: readonly RewindObjectChange[]
  readonly notes: readonly RewindNote[]
  /** The refusal that leaves nothing to write. */
  readonly obstacle: string | undefined
  /** Stands for the writes and for what they replace. */
  readonly digest: string
}

/** What a rewind has done. */
export interface RewindResult {
  readonly changes: readonly RewindObjectChange[]
  /** A rewind to this revision of the cluster undoes it. */
  readonly undoRevision: number
}

/** A step as it is shown. */
export function changeIn(step: RewindWrite): RewindObjectChange {
  const { live, wanted, managers, owners = [] } = step
  const manifest = live && manifestOf(live)
  const before = manifest && hideValues(manifest)
  const after = wanted && hideValues(wanted, manifest)
  // The managers know by which keys the items of lists are named.
  const keyed = after && withMetadata(after, { managedFields: managers as unknown as JsonValue })
  return {
    action: before === undefined ? 'create' : after === undefined ? 'delete' : 'update',
    object: labelOf(step),
    before,
    after,
    fields: before && keyed ? changeBetween(before, keyed).fields : [],
    ...(owners.length > 0 && { remark: `belongs to ${owners.map(ownerLabel).join(', ')} again` }),
  }
}
