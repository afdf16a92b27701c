import jsonPatch, { type Operation } from 'fast-json-patch'
import { errorText } from '../../../../base/index.ts'
import type { JsonObject, JsonValue } from '../../../../proto/index.ts'
import { deepCopy, entryOf, isObject, isSameJson, textIn, withFields } from '../../../api/json.ts'
import { FailedTestError, PatchError } from './errors.ts'
import { isWide } from '../../../api/numbers/wide-integer.ts'

const OPERATIONS_MAX = 10_000
/** Limits the bytes that a JSON patch copies or moves: repeated copies grow exponentially. */
const COPIED_BYTES_MAX = 3 << 20

/** Applies a JSON patch (RFC 6902) to a copy of `live`. Throws `PatchError`. */
export function applyJsonPatch(live: JsonObject, patch: JsonValue): JsonObject {
  if (!Array.isArray(patch) || !patch.every(isObject)) {
    throw new PatchError('malformed', 'a JSON patch must be an array of operations')
  }
  if (patch.length > OPERATIONS_MAX) {
    const what = `The allowed maximum operations in a JSON patch is ${OPERATIONS_MAX}`
    throw new PatchError('tooLarge', `Request entity too large: ${what}, got ${patch.length}`)
  }
  let document = deepCopy(live)
  let copied = 0
  // An operation may change a value that an earlier one added, and a retry reuses the patch.
  for (const operation of deepCopy<readonly JsonObject[]>(patch)) {
    if (operation['op'] === 'copy' || operation['op'] === 'move') {
      copied += JSON.stringify(valueAt(document, textIn(operation, 'from')) ?? null).length
      if (copied > COPIED_BYTES_MAX) {
        const why = `a JSON patch may copy and move at most ${COPIED_BYTES_MAX} bytes`
        throw new PatchError('tooLarge', why)
      }
    }
    document = applyOperation(document, operation)
  }
  return document
}

function applyOperation(document: JsonObject, operation: JsonObject): JsonObject {
  const path = textIn(operation, 'path')
  const parent = valueAt(document, path.slice(0, Math.max(path.lastIndexOf('/'), 0)))
  // The library would take it for an object, and add a field to it.
  if (isWide(parent)) throw new PatchError('unfit', `${path} is inside a number`)
  // Kubernetes reads a missing member of an object as null, and clients rely on that.
  const isUnset = isObject(parent) && valueAt(document, path) === undefined
  if (isUnset && operation['op'] === 'test' && operation['value'] === null) return document
  const op = isUnset && operation['op'] === 'replace' ? 'add' : operation['op']
  // A negative index counts from the end, where an addition has one more position.
  const end = Array.isArray(parent) ? parent.length + Number(op === 'add') : undefined
  const absolute = path.replace(/(?<=\/)-\d+$/, (at) =>
    end === undefined ? at : `${end + Number(at)}`,
  )
  const done = withFields(operation, { op, ...(absolute === path ? {} : { path: absolute }) })
  try {
    return exactly(document, done)
  } catch (error) {
    const why = failureText(textIn(operation, 'op'), path, parent)
    const isTested = op === 'test' && typeof parent === 'object' && parent !== null
    throw new (isTested ? FailedTestError : PatchError)(
      'unfit',
      why ?? errorText(error).split('\n', 1)[0] ?? '',
    )
  }
}

/** The library would round a wide integer that it copies, and take any two for equal. */
function exactly(document: JsonObject, operation: JsonObject): JsonObject {
  const { op, value } = operation
  const source = op === 'copy' ? valueAt(document, textIn(operation, 'from')) : undefined
  const done =
    source === undefined ? operation : { ...operation, op: 'add', value: deepCopy(source) }
  const { newDocument } = jsonPatch.applyOperation(
    document,
    done as unknown as Operation,
    true,
    true,
  )
  const isFailed = op === 'test' && !isSameJson(valueAt(document, textIn(operation, 'path')), value)
  if (isFailed) throw new Error('test failed')
  return newDocument
}

function valueAt(document: JsonObject, pointer: string): JsonValue | undefined {
  let value: JsonValue | undefined = document
  for (const step of pointer.split('/').slice(1)) {
    if (typeof value !== 'object' || value === null) return undefined
    value = entryOf(value as JsonObject, unescaped(step))
  }
  return value
}

/** Kubernetes' texts for the usual failures. */
function failureText(op: string, path: string, parent: JsonValue | undefined): string | undefined {
  if (!['add', 'remove', 'replace', 'test'].includes(op)) return undefined
  if (typeof parent !== 'object' || parent === null) {
    const subject = op === 'test' ? 'is' : 'doc is'
    const place = op === 'add' || op === 'remove' ? `"${path}"` : path
    return `${op} operation does not apply: ${subject} missing path: ${place}: missing value`
  }
  if (op === 'test') return `testing value ${path} failed: test failed`
  if (op !== 'remove' || !isObject(parent)) return undefined
  const key = unescaped(path.slice(path.lastIndexOf('/') + 1))
  return `error in remove for path: '${path}': Unable to remove nonexistent key: ${key}: missing value`
}

/** One step of a JSON pointer (RFC 6901). */
function unescaped(step: string): string {
  return step.replaceAll('~1', '/').replaceAll('~0', '~')
}
