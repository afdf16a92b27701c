import { compareBytes, type DiskStoreReadView } from '../../base/index.ts'
import { DEAD_PREFIX, RECORD_PREFIX, type StoredHistoryPage } from '../state/mvcc/index.ts'

type HistoryPageDiskRecord = readonly [Uint8Array, Uint8Array]

/**
 * The pages of history, each with its dead marks. Both are keyed by the page's position, so one
 * merged scan pairs them.
 */
export async function* storedPages(
  pinned: DiskStoreReadView,
): AsyncGenerator<StoredHistoryPage, void, void> {
  const marks = entriesOf(pinned, DEAD_PREFIX)
  try {
    let mark = await nextOf(marks)
    for await (const slice of pinned.scan(rangeOf(RECORD_PREFIX))) {
      for (const [key, value] of slice) {
        while (mark !== undefined && comparePlaces(mark[0], key) < 0) mark = await nextOf(marks)
        const own = mark !== undefined && comparePlaces(mark[0], key) === 0
        yield { key, value, marks: own ? mark?.[1] : undefined }
      }
    }
    // A scan reports missing records only at its end. This one also covers the pages of stamps.
    while (mark !== undefined) mark = await nextOf(marks)
  } finally {
    await marks.return()
  }
}

/** All keys that begin with that byte. */
export function rangeOf(prefix: number): { readonly gte: Uint8Array; readonly lt: Uint8Array } {
  return { gte: Uint8Array.of(prefix), lt: Uint8Array.of(prefix + 1) }
}

async function* entriesOf(
  pinned: DiskStoreReadView,
  prefix: number,
): AsyncGenerator<HistoryPageDiskRecord, void, void> {
  for await (const slice of pinned.scan(rangeOf(prefix))) yield* slice
}

async function nextOf(
  entries: AsyncGenerator<HistoryPageDiskRecord, void, void>,
): Promise<HistoryPageDiskRecord | undefined> {
  const next = await entries.next()
  return next.done === true ? undefined : next.value
}

/** Compares two keys without their prefix byte. */
function comparePlaces(a: Uint8Array, b: Uint8Array): number {
  return compareBytes(a.subarray(1), b.subarray(1))
}
