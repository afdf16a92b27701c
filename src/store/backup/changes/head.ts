// Each file of a chain names the one before it, so only the last ones can vanish unnoticed. A
// store therefore keeps a small file, its head, that says how far its backups reach at least.
import { decodeJson, encodeJson } from '../../../base/index.ts'
import { originOf, overwrite, owns, readIfPresent } from '../archive/index.ts'
import type { BackupCatalogEntry, BackupStorage } from '../archive/index.ts'
import { BackupError } from '../../snapshot/errors.ts'
import { comparePositions, pointText, type NamedPosition } from './position.ts'
import type { ReachableBackup } from './reach.ts'

/** It sorts before the backups, so a copy that was interrupted has it. */
const HEAD_FILE = /^head-[\da-f]{16}-[\da-f]{16}\.json$/

/** A state that was saved, in a snapshot or in its chain. */
export interface BackupHead extends NamedPosition {
  readonly snapshot: string
}

/** Call it only once that state is saved. A store without an identity has no head. */
export async function writeHead(place: BackupStorage, head: BackupHead): Promise<void> {
  const name = headName(head.snapshot)
  if (name !== undefined) await overwrite(place, name, () => [encodeJson(head)])
}

function headName(snapshot: string): string | undefined {
  const { clusterId, storeId } = originOf(snapshot) ?? {}
  return storeId && `head-${clusterId}-${storeId}.json`
}

/**
 * The heads to judge `known` by. Read them before the chains, which a running store extends first.
 * One that names a snapshot of the place which is not among `known` says nothing about those.
 */
export async function readHeads(
  place: BackupStorage,
  known: readonly BackupCatalogEntry[],
): Promise<readonly BackupHead[]> {
  const names = (await place.list()).map(({ name }) => name)
  const heads: BackupHead[] = []
  for (const name of names.filter((one) => HEAD_FILE.test(one))) {
    const bytes = await readIfPresent(place, name)
    const head = bytes && decodeJson(bytes)
    if (isHead(head) && headName(head.snapshot) === name) heads.push(head)
  }
  if (heads.length === 0) return heads
  const present = new Set((await place.list()).map(({ name }) => name))
  for (const { name } of known) present.delete(name)
  return heads.filter(({ snapshot }) => !present.has(snapshot))
}

function isHead(record: unknown): record is BackupHead {
  const { snapshot, revision, index, time } = (record ?? {}) as Partial<BackupHead>
  return typeof snapshot === 'string' && [revision, index, time].every(Number.isFinite)
}

/** Throws `brokenChain` if a head shows that the place had a later state than `last`. */
export function refuseMissingEnd(
  place: BackupStorage,
  heads: readonly BackupHead[],
  known: readonly BackupCatalogEntry[],
  last: ReachableBackup,
): void {
  const { backup, chain, end } = last
  const later = heads.find((head) => {
    const isOwnOf = ({ owner }: BackupCatalogEntry): boolean =>
      owner !== undefined && owns(owner, originOf(head.snapshot))
    // A restored store may have lost all of its files, and left those of its parent.
    if (!isOwnOf(backup)) return !known.some(isOwnOf) && head.time > end.time
    return chain === undefined ? head.revision > end.revision : comparePositions(head, end) > 0
  })
  if (later === undefined) return
  const lost = `${place.locate(headName(later.snapshot) ?? '')} says that they reached ${pointText(later)}`
  const way = `to restore what is left, ${wayTo(place, last)}`
  const text = `the last files of the backups are missing: ${lost} with ${later.snapshot}`
  throw new BackupError('brokenChain', `${text}, and they end at ${pointText(end)}; ${way}`)
}

/** How a user asks for the end of this backup. */
export function wayTo(place: BackupStorage, { backup, chain, end }: ReachableBackup): string {
  return chain?.files.length ? `add --to ${end.revision}` : `name ${place.locate(backup.name)}`
}
