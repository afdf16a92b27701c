import { createHash } from 'node:crypto'
import type { Kind } from '../../api/kinds.ts'
import { allWords } from '../../api/descriptions.ts'
import { typesTable } from '../../api/generated/types-table.ts'

const marks = new WeakMap<Kind, string>()
let tableMark: string | undefined

/**
 * Changes with all that is said of some kinds. It costs little: who asks where the documents are
 * wants one or two of them, so they are not all made for their hashes.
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

/** As clients know hashes. */
export function hashOf(content: string | Uint8Array): string {
  return createHash('sha256').update(content).digest('hex').toUpperCase()
}

/** The kinds of each version. */
export function byVersion(kinds: readonly Kind[]): ReadonlyMap<string, readonly Kind[]> {
  const versions = new Map<string, Kind[]>()
  for (const kind of kinds) {
    const known = versions.get(kind.apiVersion)
    if (known === undefined) versions.set(kind.apiVersion, [kind])
    else known.push(kind)
  }
  return versions
}
