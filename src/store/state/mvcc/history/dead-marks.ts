import { concatBytes, readUint32, writeUint32 } from '../../../../base/index.ts'
import { MvccError } from '../errors.ts'
import { pageKey, type HistoryPosition } from './history-page.ts'

/**
 * The first byte of the backend keys of dead-record marks. It sorts before the pages, so the marks
 * load first.
 */
export const DEAD_PREFIX = 0x6a

/** One mark is main (relative to the page) and sub, 4 bytes each. */
const MARK_BYTES = 8

/** The backend key of the marks of the page that begins at this position. */
export function deadKey(page: HistoryPosition): Uint8Array {
  const key = pageKey(page)
  key[0] = DEAD_PREFIX
  return key
}

/** Appends marks for `places`, which are pairs of main and sub, to the page's `known` marks. */
export function addMarks(
  page: HistoryPosition,
  places: readonly number[],
  known: Uint8Array | undefined,
): Uint8Array {
  const added = new Uint8Array(places.length * 4)
  for (const [at, place] of places.entries()) {
    writeUint32(added, at * 4, at % 2 === 0 ? place - page.main : place)
  }
  return known === undefined ? added : concatBytes([known, added])
}

/** The marked positions, as {@link placeName} strings. Throws `damaged`. */
export function readMarks(page: HistoryPosition, stored: Uint8Array): ReadonlySet<string> {
  if (stored.length % MARK_BYTES !== 0) throw new MvccError('damaged', 'marks of dead records')
  const names = new Set<string>()
  for (let at = 0; at < stored.length; at += MARK_BYTES) {
    names.add(placeName(page.main + readUint32(stored, at), readUint32(stored, at + 4)))
  }
  return names
}

/** A history position as a key for maps and sets. */
export function placeName(main: number, sub: number): string {
  return `${main}/${sub}`
}
