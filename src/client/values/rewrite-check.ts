import { unlessThrown } from '../../base/index.ts'
import { toBytes, toText, type Bytes } from '../keys.ts'
import { ValueError } from './formats.ts'

/**
 * Throws ValueError unless a value that was decoded and encoded again still has all that was
 * stored. A schema that strips unknown fields would otherwise make each update of an older program
 * erase the fields of a newer one, and one that converts a field would convert it again and again.
 */
export function checkRewrite(key: string, stored: Uint8Array, rewritten: Bytes): void {
  const before = unlessThrown((): unknown => JSON.parse(toText(stored)))
  const after = unlessThrown((): unknown => JSON.parse(toText(toBytes(rewritten))))
  if (before === undefined || after === undefined) return
  const path = firstLoss(before, after)
  if (path === undefined) return
  const part = path.length === 0 ? 'the value' : `the field ${JSON.stringify(path.join('.'))}`
  const text =
    `its validator drops or changes ${part}, which an update would store; ` +
    'use one that keeps what it is given, such as z.looseObject'
  throw new ValueError(key, new TypeError(text))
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
