import { placeName, readMarks } from './dead-marks.ts'
import { HistoryPage, parsePageKey, type HistoryWriteVisitor } from './history-page.ts'

/** A stored page of history, with the marks of its dead records. */
export interface StoredHistoryPage {
  readonly key: Uint8Array
  readonly value: Uint8Array
  readonly marks: Uint8Array | undefined
}

/** Visits the page's live records in history order. Throws `damaged`. */
export function visitStoredPage(
  { key, value, marks }: StoredHistoryPage,
  visit: HistoryWriteVisitor,
): void {
  const place = parsePageKey(key)
  const dead = marks === undefined ? undefined : readMarks(place, marks)
  visitLiving(HistoryPage.read(place, value), dead, visit)
}

/** Visits the records that are not in `dead`. Returns how many it skipped. */
export function visitLiving(
  page: HistoryPage,
  dead: ReadonlySet<string> | undefined,
  visit: HistoryWriteVisitor,
): number {
  let passed = 0
  page.visit((main, sub, isDelete, bytes, start, end) => {
    if (dead?.has(placeName(main, sub)) === true) passed += 1
    else visit(main, sub, isDelete, bytes, start, end)
  })
  return passed
}
