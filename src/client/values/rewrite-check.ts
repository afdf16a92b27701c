import { unlessThrown } from '../../base/index.ts'
import { toBytes, toText, type Bytes } from '../keys.ts'
import { ValueError } from './formats.ts'

/**
 * Throws ValueError unless a value that was decoded and encoded again still has all that was
 * stored. A schema that strips unknown fields would otherwise make each update of an older program
 * erase the fields of a newer one, and one that converts a field would convert it again and again.
 */
export function checkRewrite(key: string, stored: Uint8Array, rewritten: Bytes): void {
  const before = parseExactly(stored)
  const after = parseExactly(toBytes(rewritten))
  if (before === undefined || after === undefined) return
  const path = firstLoss(before, after)
  if (path === undefined) return
  const part = path.length === 0 ? 'the value' : `the field ${JSON.stringify(path.join('.'))}`
  const text =
    `reading it drops or changes ${part}, which an update would store; a validator must keep ` +
    'what it is given, as z.looseObject does, and an integer must be below 2^53'
  throw new ValueError(key, new TypeError(text))
}

/** Undefined for anything but JSON. */
function parseExactly(bytes: Uint8Array): unknown {
  return unlessThrown((): unknown => JSON.parse(toText(bytes), exactInteger))
}

/** A reviver that makes an integer beyond 2^53 a bigint. */
function exactInteger(_name: string, value: unknown, { source = '' } = {}): unknown {
  return !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? BigInt(source) : value
}

/** The path of the first part of `before` that `after` lacks. Added fields are no loss. */
function firstLoss(before: unknown, after: unknown): readonly string[] | undefined {
  if (!isComposite(before) || !isComposite(after)) return before === after ? undefined : []
  for (const [name, part] of Object.entries(before)) {
    const path = firstLoss(part, Object.hasOwn(after, name) ? after[name] : undefined)
    if (path !== undefined) return [name, ...path]
  }
  return undefined
}

function isComposite(json: unknown): json is Record<string, unknown> {
  return typeof json === 'object' && json !== null
}
