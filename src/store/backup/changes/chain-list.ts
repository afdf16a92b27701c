import { ifExists } from '../../../os/index.ts'
import { chainKeyName, isOwn, type BackupStorage, type StoreMoment } from '../archive/index.ts'
import { readChainStart, withoutChanges, type ChainStart } from './chain-start.ts'
import { chainedSnapshots, chainFolderName, chainStartName } from './names.ts'
import { parseChainFile, type ChainFileName } from './names.ts'
import { comparePositions, type NamedPosition } from './position.ts'

/** A chain, as the names of its files show it. */
export interface ListedChain extends ChainStart, LinkedChainFiles {
  readonly folder: BackupStorage
  /** The size of all files in the folder. */
  readonly bytes: number
}

/** The files that continue each other from a chain's start. */
export interface LinkedChainFiles {
  readonly files: readonly ChainFileName[]
  /** The state after them. */
  readonly end: NamedPosition
  /** The first file after that state. It shows that a file is missing, or is itself foreign. */
  readonly stray: ChainFileName | undefined
}

/** Undefined if the snapshot has no chain. Throws `brokenChain`. */
export async function listChain(
  place: BackupStorage,
  snapshot: string,
): Promise<ListedChain | undefined> {
  const folder = place.below(chainFolderName(snapshot))
  const [start, all = []] = await Promise.all([
    readChainStart(place, snapshot),
    ifExists(folder.list()),
  ])
  const names = all.flatMap(({ name }) => parseChainFile(name) ?? [])
  if (start === undefined) {
    if (names.length === 0) return undefined
    throw withoutChanges(place, snapshot, chainStartName(snapshot), 'is missing')
  }
  const bytes = all.reduce((sum, file) => sum + file.bytes, 0)
  return { ...start, ...linkFiles(start, names), folder, bytes }
}

/**
 * Finds the way to the latest state. A chain forks where a deposed leader, or a retry after a lost
 * answer, has continued the same file a second time. Each branch is a true history.
 */
export function linkFiles(
  { id, start }: Pick<ChainStart, 'id' | 'start'>,
  names: readonly ChainFileName[],
): LinkedChainFiles {
  const inOrder = names.toSorted((a, b) => a.number - b.number || (a.id < b.id ? -1 : 1))
  const linked = new Map<string, ChainFileName>()
  let last: ChainFileName | undefined
  for (const file of inOrder) {
    const parentNumber = file.parent === id ? 0 : linked.get(file.parent)?.number
    if (parentNumber !== file.number - 1 || file.id === id || linked.has(file.id)) continue
    linked.set(file.id, file)
    if (comparePositions(file.to, last?.to ?? start) > 0) last = file
  }
  const files: ChainFileName[] = []
  for (let file = last; file !== undefined; file = linked.get(file.parent)) files.push(file)
  const end = last?.to ?? start
  const stray = inOrder.find(({ to }) => comparePositions(to, end) > 0)
  return { files: files.reverse(), end, stray }
}

/** Whether any changes are saved after a snapshot. */
export async function hasChanges(place: BackupStorage, snapshot: string): Promise<boolean> {
  const files = await ifExists(place.below(chainFolderName(snapshot)).list())
  return files !== undefined && files.length > 0
}

/**
 * Deletes the store's chains whose snapshot has expired or was never finished. `taken` is the
 * newest backup that cannot be in progress any more. Until a newer one is good, only chains without
 * changes may go, since an older snapshot can stand in for one that is missing.
 */
export async function pruneChains(
  place: BackupStorage,
  taken: StoreMoment,
  which: 'all' | 'empty',
): Promise<void> {
  const files = await place.list()
  const names = new Set(files.map(({ name }) => name))
  for (const snapshot of chainedSnapshots(files)) {
    if (names.has(snapshot) || !isOwn(snapshot, taken)) continue
    if (which === 'empty' && (await hasChanges(place, snapshot))) continue
    await place.removeBelow(chainFolderName(snapshot))
    await place.remove(chainKeyName(snapshot))
    await place.remove(chainStartName(snapshot))
  }
}
