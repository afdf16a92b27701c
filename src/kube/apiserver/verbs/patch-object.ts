import jsonPatch, { type CopyOperation, type MoveOperation, type Operation } from 'fast-json-patch'
import { errorText } from '../../../base/index.ts'
import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { PatchError } from '../merge/patch/errors.ts'
import { mergePatch } from '../merge/patch/merge-patch.ts'
import { strategicMerge } from '../merge/patch/strategic-merge.ts'
import type { Kind } from '../../api/kinds.ts'
import { parseJson } from '../../api/nesting.ts'
import { ApiError } from '../api-error.ts'
import { entryOf, isObject } from '../../api/json.ts'

/** The patch types other than server-side apply. */
export type PatchType = 'json' | 'merge' | 'strategic'

const TYPES: Readonly<Record<string, PatchType | 'apply'>> = {
  'application/json-patch+json': 'json',
  'application/merge-patch+json': 'merge',
  'application/strategic-merge-patch+json': 'strategic',
  'application/apply-patch+yaml': 'apply',
}

/** The patch type of a Content-Type header. Throws `ApiError` if it is unsupported. */
export function readPatchType(kind: Kind, header: string | undefined): PatchType | 'apply' {
  const type = entryOf(TYPES, header?.split(';', 1)[0]?.trim() ?? '')
  // A CRD cannot declare patch merge keys.
  const refused = 'definition' in kind ? 'strategic' : undefined
  if (type !== undefined && type !== refused) return type
  const known = Object.keys(TYPES)
    .filter((name) => TYPES[name] !== refused)
    .join(', ')
  const message = `the body of the request was in an unknown format - accepted media types include: ${known}`
  throw new ApiError('UnsupportedMediaType', message)
}

const OPERATIONS_MAX = 10_000
/** Limits the bytes that a JSON patch copies or moves: repeated copies grow exponentially. */
const COPIED_BYTES_MAX = 3 << 20

/** Parses a patch into a function that can be applied again on each retry. Throws `ApiError`. */
export function readPatch(
  kind: Kind,
  type: PatchType,
  body: Buffer,
): (live: JsonObject) => JsonObject {
  const patch = parse(body)
  if (type === 'json') return (live) => patched(() => applyOperations(live, patch))
  if (!isObject(patch)) throw new ApiError('BadRequest', 'the patch must be a JSON object')
  if (type === 'merge') return (live) => mergePatch(live, patch) as JsonObject
  return (live) => patched(() => strategicMerge(kind.schema(), live, patch))
}

function parse(body: Buffer): JsonValue {
  try {
    return parseJson(body.toString())
  } catch (error) {
    throw new ApiError('BadRequest', `error decoding patch: ${errorText(error)}`)
  }
}

function applyOperations(live: JsonObject, patch: JsonValue): JsonObject {
  if (!Array.isArray(patch))
    throw new PatchError('malformed', 'a JSON patch must be an array of operations')
  if (patch.length > OPERATIONS_MAX) {
    const what = `The allowed maximum operations in a JSON patch is ${OPERATIONS_MAX}`
    throw new PatchError('tooLarge', `${what}, got ${patch.length}`)
  }
  const operations = patch as unknown as Parameters<typeof jsonPatch.applyPatch>[1]
  try {
    // Cloned, because an operation may mutate a value that an earlier one added, and a retry reuses
    // it.
    checkCopies(live, structuredClone(operations))
    return jsonPatch.applyPatch(live, structuredClone(operations), true, false).newDocument
  } catch (error) {
    if (error instanceof PatchError) throw error
    throw new PatchError('unfit', errorText(error).split('\n', 1)[0] ?? '')
  }
}

const REASONS = {
  malformed: 'BadRequest',
  unfit: 'Invalid',
  tooLarge: 'RequestEntityTooLarge',
} as const

/** Runs the patch on a clone, to measure each copy or move before it happens. */
function checkCopies(live: JsonObject, operations: readonly Operation[]): void {
  if (!operations.some(isCopy)) return
  let document = structuredClone(live)
  let copied = 0
  for (const operation of operations) {
    if (isCopy(operation)) {
      const value = jsonPatch.getValueByPointer(document, operation.from) as JsonValue | undefined
      copied += JSON.stringify(value ?? null).length
      if (copied > COPIED_BYTES_MAX) {
        const why = `a JSON patch may copy and move at most ${COPIED_BYTES_MAX} bytes`
        throw new PatchError('tooLarge', why)
      }
    }
    document = jsonPatch.applyOperation(document, operation, true, true).newDocument
  }
}

function isCopy(operation: Operation): operation is CopyOperation | MoveOperation {
  return operation.op === 'copy' || operation.op === 'move'
}

function patched(patch: () => JsonObject): JsonObject {
  try {
    return patch()
  } catch (error) {
    if (!(error instanceof PatchError)) throw error
    throw new ApiError(REASONS[error.code], error.message)
  }
}
