import { createHash } from 'node:crypto'
import type { Kind } from '../../api/kinds.ts'
import { allWords } from '../../api/descriptions.ts'
import { typesTable } from '../../api/generated/types-table.ts'

const marks = new WeakMap<Kind, string>()
let tableMark: string | undefined

/**
 * A hash that changes whenever the OpenAPI document of these kinds does. It is computed without
 * building the document, because a client that reads the index fetches only one or two.
 */
export function markOf(kinds: readonly Kind[]): string {
  return hashOf(kinds.map(markOfOne).join(''))
}

function markOfOne(kind: Kind): string {
  const known = marks.get(kind)
  if (known !== undefined) return known
  tableMark ??= hashOf(typesTable + allWords)
  const mark = hashOf(tableMark + JSON.stringify(kind))
  marks.set(kind, mark)
  return mark
}

/** SHA-256 in upper-case hex, for ETags and `hash` parameters. */
export function hashOf(content: string | Uint8Array): string {
  return createHash('sha256').update(content).digest('hex').toUpperCase()
}

/** Groups kinds by API version. */
export function byVersion(kinds: readonly Kind[]): ReadonlyMap<string, readonly Kind[]> {
  const versions = new Map<string, Kind[]>()
  for (const kind of kinds) {
    const known = versions.get(kind.apiVersion)
    if (known === undefined) versions.set(kind.apiVersion, [kind])
    else known.push(kind)
  }
  return versions
}
