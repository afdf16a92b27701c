// Results hold bytes and 64-bit ids. `JSON.stringify` refuses the ids, and it and `console.log`
// show bytes as lists of numbers. These functions give results a form that people can read.
import { isUtf8 } from 'node:buffer'
import type { InspectOptions } from 'node:util'
import { encodeBase64 } from '../base/index.ts'
import { toText } from './keys.ts'

/** The method that `console.log` and `util.inspect` call. */
export const INSPECT: unique symbol = Symbol.for('nodejs.util.inspect.custom')

/** The function that Node passes to an {@link INSPECT} method. */
export type Inspect = (value: unknown, options: InspectOptions) => string

/** The fields of a record, with bytes as text, or as `{ base64 }` if they are not UTF-8. */
export function readableFields(record: object): object {
  return mapFields(record, readable)
}

/** Like {@link readableFields}, with ids as decimal strings. The client accepts them as ids. */
export function jsonFields(record: object): object {
  return mapFields(record, (field) => (typeof field === 'bigint' ? String(field) : readable(field)))
}

/** Makes a record or a list print and serialize well. Hidden methods keep it plain data. */
export function withTextForm<Result extends object>(record: Result): Result {
  return Object.defineProperties(record, {
    toJSON: { value: () => jsonFields(record) },
    [INSPECT]: { value: () => readableFields(record) },
  })
}

function mapFields(record: object, map: (field: unknown) => unknown): object {
  if (Array.isArray(record)) return record.map(map)
  return Object.fromEntries(
    Object.entries(record).map(([name, field]) => [
      name,
      Array.isArray(field) ? field.map(map) : map(field),
    ]),
  )
}

function readable(field: unknown): unknown {
  if (!(field instanceof Uint8Array)) return field
  return isUtf8(field) ? toText(field) : { base64: encodeBase64(field) }
}
