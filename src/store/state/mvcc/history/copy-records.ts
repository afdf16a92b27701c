import { HistoryPage } from './history-page.ts'

/** The indexes of all records of a page. */
export function all({ count }: HistoryPage): number[] {
  return Array.from({ length: count }, (_, at) => at)
}

/** Copies some records into a new page with a capacity of `bytes`. */
export function copyRecords(
  from: HistoryPage,
  records: readonly number[],
  bytes: number,
): HistoryPage {
  const [first = 0] = records
  const place = { main: from.mainAt(first), sub: from.subAt(first) }
  return copyInto(HistoryPage.open(place, bytes), from, records)
}

/** Appends some records of one page to another, which must have the capacity. */
export function copyInto(
  to: HistoryPage,
  from: HistoryPage,
  records: readonly number[],
): HistoryPage {
  for (const at of records) {
    const start = from.startAt(at)
    const end = from.endAt(at)
    const place = { main: from.mainAt(at), sub: from.subAt(at) }
    to.bytes.set(from.bytes.subarray(start, end), to.append(place, from.deleteAt(at), end - start))
  }
  return to
}
