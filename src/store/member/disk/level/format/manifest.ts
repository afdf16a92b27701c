import { readVarint } from '../../../../../base/index.ts'
import { isSound, readRecords } from './wal.ts'
import { readWriteTag } from './write.ts'

/** The values that follow each tag of a version edit: varints and length-prefixed bytes. */
const FIELDS: Readonly<Record<number, readonly ('number' | 'bytes')[]>> = {
  1: ['bytes'],
  2: ['number'],
  3: ['number'],
  4: ['number'],
  5: ['number', 'bytes'],
  6: ['number', 'number'],
  7: ['number', 'number', 'number', 'bytes', 'bytes'],
  9: ['number'],
}
const FIRST_LOG = 2
const DELETED_FILE = 6
const NEW_FILE = 7

/** The live files of a LevelDB directory. Any other file is left over from a crash. */
export interface LevelDbLiveFiles {
  /** The first key of each table, by its number. */
  readonly tables: ReadonlyMap<number, Uint8Array>
  /** The first live write-ahead file; the content of earlier ones is in tables. */
  readonly firstLog: number
  /** Whether every edit of the manifest was read, but for one that is unfinished. */
  readonly isSound: boolean
}

/**
 * Reads the live files from a manifest, which is a log of edits. Undefined if it cannot be parsed,
 * which LevelDB detects too.
 */
export function liveFiles(manifest: Uint8Array): LevelDbLiveFiles | undefined {
  const live = { tables: new Map<number, Uint8Array>(), firstLog: 0 }
  let reads = true
  const verdict = readRecords(manifest, (_, edit) => {
    reads &&= applyEdit(edit, live)
    return undefined
  })
  return reads ? { ...live, isSound: isSound(verdict) } : undefined
}

function applyEdit(
  edit: Uint8Array,
  live: { readonly tables: Map<number, Uint8Array>; firstLog: number },
): boolean {
  const cursor = { at: 0 }
  while (cursor.at < edit.length) {
    const tag = readVarint(edit, cursor) ?? 0
    const numbers: number[] = []
    const keys: Uint8Array[] = []
    const fields = FIELDS[tag]
    if (fields === undefined) return false
    for (const field of fields) {
      const number = readVarint(edit, cursor)
      if (number === undefined) return false
      if (field === 'number') numbers.push(number)
      else keys.push(edit.subarray(cursor.at, (cursor.at += number)))
    }
    const [first = 0, file = 0] = numbers
    const [firstKey] = keys
    if (tag === FIRST_LOG) live.firstLog = first
    if (tag === DELETED_FILE) live.tables.delete(file)
    if (tag === NEW_FILE && firstKey !== undefined) {
      live.tables.set(file, readWriteTag(firstKey).userKey)
    }
  }
  return true
}
