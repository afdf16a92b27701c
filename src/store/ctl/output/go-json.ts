import { goJson as goString } from '../../../base/index.ts'
import {
  messageSchema,
  type FieldSchema,
  type MessageName,
  type MessageTypes,
} from '../../../proto/index.ts'

/** What {@link goJson} writes: JSON's values, 64-bit integers, and bytes for base64. */
export type GoJsonValue =
  string | number | bigint | boolean | null | Uint8Array | readonly GoJsonValue[] | GoJsonObject

/** An object; its fields keep their order, and those that are undefined are left out. */
export interface GoJsonObject {
  readonly [name: string]: GoJsonValue | undefined
}

/**
 * Converts a message as Go's encoding/json does: proto field names, numbers for enums and 64-bit
 * integers, and no zero values.
 */
export function goObject<N extends MessageName>(name: N, message: MessageTypes[N]): GoJsonObject {
  const source = message as unknown as Readonly<Record<string, unknown>>
  const entries: [string, GoJsonValue][] = []
  for (const field of messageSchema(name).fields) {
    const value = goField(field, source[field.name])
    if (value === undefined) continue
    // Go nests a oneof's member in a field named after the oneof.
    const { oneof, protoName } = field
    if (oneof === undefined) entries.push([protoName, value])
    else entries.push([oneof.charAt(0).toUpperCase() + oneof.slice(1), { [protoName]: value }])
  }
  return Object.fromEntries(entries)
}

function goField(field: FieldSchema, value: unknown): GoJsonValue | undefined {
  if (value === undefined) return undefined
  const one = (item: unknown): GoJsonValue =>
    field.type === 'message'
      ? goObject(field.message as MessageName, item as MessageTypes[MessageName])
      : (item as GoJsonValue)
  if (Array.isArray(value)) return value.length === 0 ? undefined : value.map(one)
  if (field.shape === 'presence') return one(value)
  const zero = !value || (value instanceof Uint8Array && value.length === 0)
  return zero ? undefined : one(value)
}

/** The text that Go's encoding/json writes. */
export function goJson(value: GoJsonValue): string {
  if (typeof value === 'string') return goString(value)
  if (value === null || typeof value !== 'object') return String(value)
  if (value instanceof Uint8Array) return `"${Buffer.from(value).toString('base64')}"`
  if (isList(value)) return `[${value.map(goJson).join(',')}]`
  const fields = Object.entries(value).filter((entry): entry is [string, GoJsonValue] => {
    return entry[1] !== undefined
  })
  return `{${fields.map(([name, field]) => `${goString(name)}:${goJson(field)}`).join(',')}}`
}

function isList(value: readonly GoJsonValue[] | GoJsonObject): value is readonly GoJsonValue[] {
  return Array.isArray(value)
}
