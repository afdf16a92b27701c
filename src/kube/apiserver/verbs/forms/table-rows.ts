import type { JsonObject } from '../../../../proto/index.ts'
import { convertObject } from '../../../api/convert.ts'
import type { ApiKind } from '../../../api/kinds.ts'
import { closingAt } from '../../../api/json-tokens.ts'
import type { NegotiatedFormat } from '../../http/negotiate.ts'
import type { StoredObject } from '../../storage/stored-object.ts'
import type { TimeDependentCell } from '../../tables/cells.ts'
import type { PrinterColumn } from '../../tables/columns.ts'
import { columnsOf } from '../../tables/kind-columns.ts'
import { rowConditions } from '../../tables/table.ts'
import { EncodedObjectCache } from './encoded-object-cache.ts'
import { isServedAsStored, metadataJson, objectJson, type ResponseChunks } from './json-forms.ts'
import { exactText, parseExact } from '../../../api/numbers/exact-json.ts'

/** A row's JSON up to its `object`: fixed text, and the cells that change with the time. */
type TableRowTemplate = readonly (string | TimeDependentCell)[]

/** About the memory of a function with its captured values. */
const TIMED_BYTES = 160
const MANAGED_FIELDS = Buffer.from(',"managedFields":[')
const NULL = Buffer.from('null')
const END = Buffer.from('}')

const templates = new EncodedObjectCache<TableRowTemplate>(24 << 20)

/** Returns a function that encodes an object as a row of a Table at the time `now`. */
export function rowWriter(
  kind: ApiKind,
  { includes, version }: NegotiatedFormat,
  now: number,
): (stored: StoredObject) => ResponseChunks {
  const columns = columnsOf(kind)
  const included = (stored: StoredObject): ResponseChunks => {
    if (includes === 'None') return [NULL]
    return includes === 'Object' ? objectJson(kind, stored) : metadataJson(kind, stored, version)
  }
  return (stored) => {
    let text = ''
    for (const part of templates.get(kind, stored) ?? newTemplate(kind, columns, stored)) {
      text += typeof part === 'string' ? part : JSON.stringify(part(now))
    }
    return [Buffer.from(text), ...included(stored), END]
  }
}

function newTemplate(
  kind: ApiKind,
  columns: readonly PrinterColumn[],
  stored: StoredObject,
): TableRowTemplate {
  const object = shownObject(kind, stored)
  const template: (string | TimeDependentCell)[] = []
  let fixed = ['{"cells":[']
  for (const [at, { cell }] of columns.entries()) {
    if (at > 0) fixed.push(',')
    const value = cell(object)
    if (typeof value !== 'function') fixed.push(exactText(value))
    else {
      template.push(fixed.join(''), value)
      fixed = []
    }
  }
  const { conditions } = rowConditions(kind, object)
  fixed.push(conditions === undefined ? ']' : `],"conditions":${JSON.stringify(conditions)}`)
  template.push([...fixed, ',"object":'].join(''))
  let bytes = 0
  for (const part of template) bytes += typeof part === 'string' ? part.length : TIMED_BYTES
  return templates.keep(kind, stored, template, bytes)
}

/** No built-in column shows `resourceVersion` or `managedFields`, so both may be missing. */
function shownObject(kind: ApiKind, stored: StoredObject): JsonObject {
  const isBuiltIn = !('definition' in kind) && isServedAsStored(kind, stored)
  if (!isBuiltIn) return convertObject(stored.read(), kind)
  return stored.peek() ?? withoutManagedFields(stored)
}

/** Parsing `managedFields` would take half of the time. */
function withoutManagedFields(stored: StoredObject): JsonObject {
  const { text, metadataEnd } = stored
  const start = text.indexOf(MANAGED_FIELDS)
  if (start < 0 || start > metadataEnd) return stored.read()
  const end = closingAt(text, start + MANAGED_FIELDS.length) + 1
  return parseExact(text.toString('utf8', 0, start) + text.toString('utf8', end)) as JsonObject
}
