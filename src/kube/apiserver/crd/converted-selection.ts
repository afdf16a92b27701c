import { textOf, valueAt } from '../../api/json.ts'
import { selects, type Requirement } from '../../api/selector.ts'
import type { Selection } from '../storage/selection.ts'
import type { StoredObject } from '../storage/stored-object.ts'

/** A selection of objects that a webhook converts, which may move or change their fields. */
export interface SplitSelection {
  /** The part that the cache can evaluate, because a conversion keeps names and namespaces. */
  readonly stored: Selection
  /** The rest, for a converted object. Undefined if there is none. */
  readonly accepts: ((converted: StoredObject) => boolean) | undefined
}

/** Splits a selection into what applies before a conversion and after it. */
export function splitSelection(selection: Selection): SplitSelection {
  const isKept = ({ key }: Requirement): boolean => key.startsWith('metadata.')
  const later = selection.fields.filter((one) => !isKept(one))
  if (later.length === 0) return { stored: selection, accepts: undefined }
  return {
    stored: { ...selection, fields: selection.fields.filter(isKept) },
    accepts: (converted) => {
      const object = converted.read()
      return selects(later, (field) => textOf(valueAt(object, field) ?? ''))
    },
  }
}
