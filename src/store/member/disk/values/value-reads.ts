import { bytesToLatin1, compareBytes, equalBytes, storedValue } from '../../../../base/index.ts'
import type { DiskScanOptions, OrderedKeyValueDb, DiskWrite } from '../../../../base/index.ts'
import { CURSOR_KEY } from './journal.ts'
import { decodePointer } from './pointer.ts'
import { createReadAhead } from './read-ahead.ts'
import type { ValueFolder } from './value-folder.ts'

/** A slice of a scan ends after this many bytes of values. */
const SLICE_BYTES = 256 * 1024

type ValueReadScan = ReturnType<OrderedKeyValueDb['scan']>
type StoredRecord = readonly [key: Uint8Array, value: Uint8Array]

/** What a read sees: the key-value store or a snapshot of it, and the writes that it lacks. */
export interface ValueFileReadView<Inner = Pick<OrderedKeyValueDb, 'scan'>> {
  readonly inner: Inner
  readonly pending: ReadonlyMap<string, DiskWrite>
  readonly folder: ValueFolder
}

/** The value of a key, wherever it lies. */
export function getValue(
  view: ValueFileReadView<OrderedKeyValueDb>,
  key: Uint8Array,
): Uint8Array | undefined {
  const write = view.pending.size > 0 ? view.pending.get(bytesToLatin1(key)) : undefined
  if (write?.type === 'del') return undefined
  const stored = write === undefined ? view.inner.get(key) : storedValue(write)
  const extent = stored && decodePointer(stored)
  return extent === undefined ? stored : view.folder.readNow(extent)
}

/** The records of a range, with their values in place of pointers. */
export async function* scanValues(view: ValueFileReadView, range: DiskScanOptions): ValueReadScan {
  let left = range.limit ?? Infinity
  const isPass = range.limit === undefined && range.reverse !== true
  const readAhead = isPass ? createReadAhead(view.folder) : undefined
  for await (const found of scanStored(view, range)) {
    const slice = found.filter(([key]) => !equalBytes(key, CURSOR_KEY)).slice(0, left)
    left -= slice.length
    for (const part of inParts(slice, ([, value]) => (decodePointer(value) ?? value).length)) {
      yield await readValues(view.folder, part, readAhead)
    }
    if (left <= 0) return
  }
}

/** Splits `items` into parts of about one slice's bytes. */
export function* inParts<Item>(
  items: readonly Item[],
  bytesOf: (item: Item) => number,
  partBytes = SLICE_BYTES,
): Generator<readonly Item[]> {
  let from = 0
  let bytes = 0
  for (const [at, item] of items.entries()) {
    bytes += bytesOf(item)
    if (bytes < partBytes && at + 1 < items.length) continue
    yield items.slice(from, at + 1)
    from = at + 1
    bytes = 0
  }
}

/** Resolves pointers. Values that lie back to back take one read. */
export async function readValues(
  folder: ValueFolder,
  stored: readonly StoredRecord[],
  readAhead?: (file: number) => void,
): Promise<readonly StoredRecord[]> {
  const extents = stored.map(([, value]) => decodePointer(value))
  const pairs = [...stored]
  for (let at = 0; at < stored.length;) {
    const first = extents[at++]
    if (first === undefined) continue
    const run = [{ at: at - 1, start: 0, end: first.length }]
    let { length } = first
    for (let next = extents[at]; next?.file === first.file; next = extents[++at]) {
      if (next.offset !== first.offset + length) break
      run.push({ at, start: length, end: (length += next.length) })
    }
    readAhead?.(first.file)
    const bytes = await folder.read({ ...first, length })
    for (const value of run) {
      const [key] = stored[value.at] as StoredRecord
      pairs[value.at] = [key, bytes.subarray(value.start, value.end)]
    }
  }
  return pairs
}

/** Merges the pending writes into a scan. It may exceed the range's limit. */
async function* scanStored(
  { inner, pending }: ValueFileReadView,
  range: DiskScanOptions,
): ValueReadScan {
  const hidden = new Set(pending.keys())
  const order = ([a]: StoredRecord, [b]: StoredRecord): number =>
    compareBytes(a, b) * (range.reverse ? -1 : 1)
  let added = [...pending.values()]
    .flatMap((write): StoredRecord[] =>
      write.type === 'put' ? [[write.key, storedValue(write)]] : [],
    )
    .filter(([key]) => isWithin(key, range))
  // Each pending write may hide a record, and so does the cursor.
  const limit = range.limit === undefined ? {} : { limit: range.limit + hidden.size + 1 }
  for await (const slice of inner.scan({ ...range, ...limit })) {
    const last = slice.at(-1)
    if (hidden.size === 0 || last === undefined) {
      yield slice
      continue
    }
    const due = added.filter((pair) => order(pair, last) <= 0)
    added = added.filter((pair) => order(pair, last) > 0)
    yield [...slice.filter(([key]) => !hidden.has(bytesToLatin1(key))), ...due].toSorted(order)
  }
  yield added.toSorted(order)
}

function isWithin(key: Uint8Array, { gte, lt }: DiskScanOptions): boolean {
  if (gte !== undefined && compareBytes(key, gte) < 0) return false
  return lt === undefined || compareBytes(key, lt) < 0
}
