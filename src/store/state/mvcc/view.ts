import { bytesToLatin1 } from '../../../base/index.ts'
import type { KeyValue } from '../../../proto/generated/messages.ts'
import { MvccError } from './errors.ts'
import { readKeyValue } from './history/key-value-bytes.ts'
import type { KeyTree } from './key-index/key-tree.ts'
import type { MvccKeySpan } from './key-index/key-span.ts'
import type { OperationCounts } from './operation-counts.ts'
import type { HistoryPutReader } from './history/put-reader.ts'
import type { HistoryPages } from './history/history-pages.ts'

/** The state that a read sees: the store between writes, or the revision being written. */
export interface MvccReadView {
  readonly pages: HistoryPages
  readonly keys: KeyTree
  /** The newest revision that the view sees. */
  readonly revision: number
  /** Revisions below are gone. -1: nothing was ever compacted. */
  readonly compactRevision: number
  /** The oldest revision that is still complete, for reads that began before a compaction. */
  readonly keptRevision: number
  /** Revisions up to this one may lack records, because the backup did; 0 without a backup. */
  readonly restoredRevision: number
  /** Where operations through the view are counted. */
  readonly counts: OperationCounts
}

/**
 * The span that a request's key and range_end name: one key where the end is empty, everything
 * from the key on where it is one zero byte. An end that is not above the key spans nothing.
 */
export function keySpan(key: Uint8Array, rangeEnd: Uint8Array): MvccKeySpan {
  const from = bytesToLatin1(key)
  if (rangeEnd.length === 0) return { from, to: `${from}\0` }
  if (rangeEnd.length === 1 && rangeEnd[0] === 0) return { from, to: undefined }
  return { from, to: bytesToLatin1(rangeEnd) }
}

/**
 * Resolves a request's revision: 0 and below mean the view's own. Throws `futureRevision` above the
 * view, and `compacted` below the compacted revision.
 */
export function readRevision(view: MvccReadView, requested: number): number {
  if (requested > view.revision) throw new MvccError('futureRevision')
  const revision = requested > 0 ? requested : view.revision
  if (revision < view.compactRevision) throw new MvccError('compacted')
  return revision
}

/** Decodes the put at a history position taken from the index. */
export function readPut(pages: HistoryPutReader, main: number, sub: number): KeyValue {
  const { bytes, end, start } = pages.putAt(main, sub)
  return readKeyValue(bytes, start, end)
}

/** The key as it stood at `revision`; undefined when it did not exist. */
export function readKey(view: MvccReadView, key: string, revision: number): KeyValue | undefined {
  const index = view.keys.get(key)
  if (index === undefined) return undefined
  const place = index.find(revision)
  if (place < 0 || !index.liveAt(place)) return undefined
  return readPut(view.pages, index.mainAt(place), index.subAt(place))
}
