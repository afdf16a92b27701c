import { placeName, readMarks } from './dead-marks.ts'
import { Page, parsePageKey, type VisitWrite } from './page.ts'

/** A page of history as a backend has it, with the marks of its dead records. */
export interface StoredPage {
  readonly key: Uint8Array
  readonly value: Uint8Array
  readonly marks: Uint8Array | undefined
}

/** Visits what no compaction has marked as dead, in the order of history. Throws `damaged`. */
export function visitStoredPage({ key, value, marks }: StoredPage, visit: VisitWrite): void {
  const place = parsePageKey(key)
  const dead = marks === undefined ? undefined : readMarks(place, marks)
  visitLiving(Page.read(place, value), dead, visit)
}

/** Visits what is not among the names of dead records; answers how many are. */
export function visitLiving(
  page: Page,
  dead: ReadonlySet<string> | undefined,
  visit: VisitWrite,
): number {
  let passed = 0
  page.visit((main, sub, isDelete, bytes, start, end) => {
    if (dead?.has(placeName(main, sub)) === true) passed += 1
    else visit(main, sub, isDelete, bytes, start, end)
  })
  return passed
}
