import { assert } from '../../../../base/index.ts'
import { EncodedMessage, type KeyValue } from '../../../../proto/generated/messages.ts'
import type { HistoryPage } from './history-page.ts'

/** Reads the put at a history position taken from the index. */
export interface HistoryPutReader {
  putAt(main: number, sub: number): EncodedMessage<KeyValue>
}

/** The put at a position of this page. */
export function putIn(page: HistoryPage, main: number, sub: number): EncodedMessage<KeyValue> {
  const at = page.find(main, sub)
  // The index is built from the same records: a gap is lost data, not a missing key.
  assert(page.has(at, main, sub), 'each place in the index has its record')
  assert(!page.deleteAt(at), 'the index knows a delete from a put')
  return new EncodedMessage(page.bytes, page.startAt(at), page.endAt(at))
}
