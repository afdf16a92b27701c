import { createHash } from 'node:crypto'
import type { ApiKind } from '../../api/kinds.ts'
import { allDescriptions } from '../../api/descriptions.ts'
import { typesTable } from '../../api/generated/types-table.ts'
import { exactText } from '../../api/numbers/exact-json.ts'

const hashes = new WeakMap<ApiKind, string>()
let tableHash: string | undefined

/**
 * A hash that changes whenever the OpenAPI document of these kinds does. It is computed without
 * building the document, because a client that reads the index fetches only one or two.
 */
export function kindsHash(kinds: readonly ApiKind[]): string {
  return hashOf(kinds.map(kindHash).join(''))
}

function kindHash(kind: ApiKind): string {
  const known = hashes.get(kind)
  if (known !== undefined) return known
  tableHash ??= hashOf(typesTable + allDescriptions)
  const hash = hashOf(tableHash + exactText(kind))
  hashes.set(kind, hash)
  return hash
}

/** SHA-256 in upper-case hex, for ETags and `hash` parameters. */
export function hashOf(content: string | Uint8Array): string {
  return createHash('sha256').update(content).digest('hex').toUpperCase()
}

/** Groups kinds by API version. */
export function byVersion(kinds: readonly ApiKind[]): ReadonlyMap<string, readonly ApiKind[]> {
  return Map.groupBy(kinds, ({ apiVersion }) => apiVersion)
}
