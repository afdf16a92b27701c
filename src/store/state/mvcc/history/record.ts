import { bytesToLatin1 } from '../../../../base/index.ts'
import { EncodedKeyValueLayout } from './key-value-bytes.ts'
import type { HistoryPage } from './history-page.ts'

const parts = new EncodedKeyValueLayout()

/** The key of a page's record, as a latin1 string. Throws `damaged`. */
export function keyAt(page: HistoryPage, at: number): string {
  const start = page.startAt(at)
  const end = page.endAt(at)
  if (page.deleteAt(at)) return bytesToLatin1(page.bytes, start, end)
  parts.read(page.bytes, start, end)
  return bytesToLatin1(page.bytes, parts.keyStart, parts.keyEnd)
}

/** Whether a page's record is the put that created its key. Throws `damaged`. */
export function createsAt(page: HistoryPage, at: number): boolean {
  if (page.deleteAt(at)) return false
  parts.read(page.bytes, page.startAt(at), page.endAt(at))
  return parts.version === 1
}
