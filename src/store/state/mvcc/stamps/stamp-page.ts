import {
  bytesToText,
  readVarint,
  textToBytes,
  varintBytes,
  writeVarint,
} from '../../../../base/index.ts'
import { MvccError } from '../errors.ts'
import { DEAD_PREFIX, deadKey } from '../history/dead-marks.ts'
import { PAGE_KEY_BYTES, parsePageKey } from '../history/history-page.ts'

/** Consecutive revisions that one user wrote within one millisecond. */
export interface StampRun {
  readonly first: number
  readonly last: number
  /** In Unix milliseconds. */
  readonly time: number
  /** Empty without auth. */
  readonly user: string
  /**
   * True for a single revision whose own time is unknown, such as the last one before an upgrade.
   * The store only saw that it existed at `time`.
   */
  readonly isUpperBound: boolean
}

/**
 * Stamps are stored as if they were dead marks of pages at revision 0, which no history has, and
 * are padded to the size of marks.
 */
export function stampPageKey(number: number): Uint8Array {
  return deadKey({ main: 0, sub: number })
}

/** The range of all keys of {@link stampPageKey}. */
export const STAMP_PAGE_KEYS: { readonly gte: Uint8Array; readonly lt: Uint8Array } = {
  gte: stampPageKey(0),
  lt: deadKey({ main: 1, sub: 0 }),
}

/** The inverse of {@link stampPageKey}; undefined for any other key. */
export function stampPageNumber(key: Uint8Array): number | undefined {
  if (key[0] !== DEAD_PREFIX || key.length !== PAGE_KEY_BYTES) return undefined
  const { main, sub } = parsePageKey(key)
  return main === 0 ? sub : undefined
}

const PADDED_TO = 8
/** In place of a user's number. */
const UPPER_BOUND = 0

/**
 * Encodes runs as varints. The users come first: their count, each one's length, and their bytes.
 * Each run follows as its length, its distances in revisions and in time from the run before, and
 * its user's number. A length of 0 ends the page.
 */
export function encodeStampPage(runs: readonly StampRun[]): Uint8Array {
  const users = new Map<string, number>()
  const fields: number[] = []
  let last = 0
  let time = 0
  for (const run of runs) {
    if (!users.has(run.user)) users.set(run.user, users.size + 1)
    const user = run.isUpperBound ? UPPER_BOUND : (users.get(run.user) ?? 0)
    fields.push(run.last - run.first + 1, run.first - last, run.time - time, user)
    last = run.last
    time = run.time
  }
  const names = [...users.keys()].map(textToBytes)
  const head = [names.length, ...names.map(({ length }) => length)]
  let size = names.reduce((sum, { length }) => sum + length, 1)
  for (const field of [...head, ...fields]) size += varintBytes(field)
  const page = new Uint8Array(Math.ceil(size / PADDED_TO) * PADDED_TO)
  let at = 0
  for (const field of head) at = writeVarint(page, at, field)
  for (const name of names) {
    page.set(name, at)
    at += name.length
  }
  for (const field of fields) at = writeVarint(page, at, field)
  return page
}

/** The inverse of {@link encodeStampPage}. Throws `damaged`. */
export function decodeStampPage(page: Uint8Array): StampRun[] {
  const cursor = { at: 0 }
  const next = (): number => readVarint(page, cursor) ?? damaged()
  const lengths: number[] = []
  for (let left = next(); left > 0; left--) lengths.push(next())
  const users = lengths.map((length) => {
    cursor.at += length
    return bytesToText(page.subarray(cursor.at - length, cursor.at))
  })
  const runs: StampRun[] = []
  let last = 0
  let time = 0
  for (let length = next(); length > 0; length = next()) {
    const first = last + next()
    if (first === last) damaged()
    last = first + length - 1
    time += next()
    const number = next()
    const isUpperBound = number === UPPER_BOUND
    const user = isUpperBound ? '' : (users[number - 1] ?? damaged())
    runs.push({ first, last, time, user, isUpperBound })
  }
  return runs.length > 0 ? runs : damaged()
}

function damaged(): never {
  throw new MvccError('damaged', 'times of revisions')
}
