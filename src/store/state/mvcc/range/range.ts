import { bytesToLatin1, compareBytes, EMPTY_BYTES, varintBytes } from '../../../../base/index.ts'
import {
  SortOrder,
  SortTarget,
  type Encodable,
  type EncodedMessage,
  type KeyValue,
  type RangeRequest,
  type RangeResponse,
} from '../../../../proto/generated/messages.ts'
import { KeyIndexHit } from '../key-index/key-index-hit.ts'
import { countKeys } from '../key-index/key-counter.ts'
import type { KeyIndexVisitor } from '../key-index/key-tree.ts'
import type { MvccKeySpan } from '../key-index/key-span.ts'
import { keyValueBytes, NO_LEASE } from '../history/key-value-bytes.ts'
import { RangePutReader } from '../history/range-put-reader.ts'
import { keySpan, readRevision, type MvccReadView } from '../view.ts'

/** A key-value of a reply. It stays encoded unless fields are left out. */
export type RangeReplyKeyValue = KeyValue | EncodedMessage<KeyValue>

/** The answer to a range; the member adds the rest of the header. */
export interface RangeAnswer extends Encodable<RangeResponse> {
  readonly header: { readonly revision: number }
  readonly kvs: readonly RangeReplyKeyValue[]
  readonly more: boolean
  readonly count: number
}

/**
 * Answers a range as etcd does. `count` is the size of the whole range at the revision, before
 * limit and filters; `more` means that the limit cut the result. The header has the view's
 * revision, even for a read of an older one. Throws `futureRevision` or `compacted`.
 */
export function range(view: MvccReadView, request: RangeRequest): RangeAnswer {
  const revision = readRevision(view, request.revision)
  view.counts.ranges += 1
  if (request.rangeEnd.length === 0) {
    const found = findKey(view, bytesToLatin1(request.key), revision)
    return assemble(view, request, found, found.length)
  }
  const span = keySpan(request.key, request.rangeEnd)
  const found = request.countOnly
    ? []
    : findKeys(view, span, revision, fetchLimit(request), wantsKeys(request))
  return assemble(view, request, found, countKeys(view, span, revision))
}

function assemble(
  view: MvccReadView,
  request: RangeRequest,
  found: readonly KeyIndexHit[],
  count: number,
): RangeAnswer {
  const header = { revision: view.revision }
  if (request.countOnly) return { header, kvs: [], more: false, count }
  const limit = limitOf(request)
  const ordered = ordering(wantedOf(found, request), request)
  const kvs = ordered.slice(0, limit).map((hit) => rangeAnswer(hit, request))
  return { header, kvs, more: ordered.length > limit, count }
}

/** Returns zero or one hit. */
function findKey(view: MvccReadView, key: string, revision: number): KeyIndexHit[] {
  const index = view.keys.get(key)
  const place = index === undefined ? -1 : index.find(revision)
  if (index === undefined || place < 0 || !index.liveAt(place)) return []
  return [new KeyIndexHit(view.pages, index, place, key)]
}

/** The hits that pass the request's filters. */
export function wantedOf(
  found: readonly KeyIndexHit[],
  request: RangeRequest,
): readonly KeyIndexHit[] {
  return hasFilters(request) ? found.filter((hit) => passes(hit, request)) : found
}

/** Sorts hits, given in key order, as the request asks. */
export function ordering(
  hits: readonly KeyIndexHit[],
  request: RangeRequest,
): readonly KeyIndexHit[] {
  return isSorted(request) ? hits.toSorted(comparator(request)) : hits
}

/** A limit of zero or less means no limit. */
export function limitOf(request: RangeRequest): number {
  return request.limit > 0 ? request.limit : Infinity
}

/**
 * The first `limit` keys of the span that existed at `revision`, in key order. With `named`, hits
 * get their keys from the index. Long ranges use `visitHits` instead.
 */
export function findKeys(
  view: MvccReadView,
  span: MvccKeySpan,
  revision: number,
  limit: number,
  named: boolean,
): KeyIndexHit[] {
  const hits: KeyIndexHit[] = []
  const puts = new RangePutReader(view.pages, 'caching')
  const visit: KeyIndexVisitor = (index, keys, at) => {
    const place = index.find(revision)
    if (place >= 0 && index.liveAt(place)) {
      hits.push(new KeyIndexHit(puts, index, place, named ? keys.at(at) : undefined))
    }
    return hits.length < limit
  }
  if (revision === view.revision) view.keys.visitLive(span, visit)
  else view.keys.visitAll(span, visit)
  return hits
}

/**
 * How many keys must be looked at: one more than wanted, to know whether there are more. Sorting
 * and filters need all. etcd quirk, kept: a sort target without an order does sort, but only the
 * keys that an unsorted read would have answered.
 */
export function fetchLimit(request: RangeRequest): number {
  const natural = request.sortOrder === SortOrder.NONE || !isSorted(request)
  return natural && !hasFilters(request) ? limitOf(request) + 1 : Infinity
}

/** Whether hits need their keys from the index, for the reply or for sorting. */
export function wantsKeys(request: RangeRequest): boolean {
  return request.keysOnly || !isPlainRange(request)
}

/** Whether the range has key order and no filters, so that it can be read in parts. */
export function isPlainRange(request: RangeRequest): boolean {
  return !isSorted(request) && !hasFilters(request)
}

function isSorted(request: RangeRequest): boolean {
  return request.sortTarget !== SortTarget.KEY || request.sortOrder === SortOrder.DESCEND
}

function hasFilters(request: RangeRequest): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request
  const boundsMod = minModRevision !== 0 || maxModRevision !== 0
  return boundsMod || minCreateRevision !== 0 || maxCreateRevision !== 0
}

/** Bounds are inclusive, 0 is off. */
function passes(hit: KeyIndexHit, request: RangeRequest): boolean {
  const { modRevision, createRevision } = hit
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request
  if (maxModRevision !== 0 && modRevision > maxModRevision) return false
  if (minModRevision !== 0 && modRevision < minModRevision) return false
  if (maxCreateRevision !== 0 && createRevision > maxCreateRevision) return false
  return minCreateRevision === 0 || createRevision >= minCreateRevision
}

/** The request's sort order. Equal hits stay in key order. */
export function comparator({
  sortOrder,
  sortTarget,
}: RangeRequest): (a: KeyIndexHit, b: KeyIndexHit) => number {
  const compare = ascending(sortTarget)
  return sortOrder === SortOrder.DESCEND ? (a, b) => compare(b, a) : compare
}

function ascending(target: number): (a: KeyIndexHit, b: KeyIndexHit) => number {
  switch (target) {
    case SortTarget.VERSION:
      return (a, b) => a.version - b.version
    case SortTarget.CREATE:
      return (a, b) => a.createRevision - b.createRevision
    case SortTarget.MOD:
      return (a, b) => a.modRevision - b.modRevision
    case SortTarget.VALUE:
      return (a, b) => compareBytes(a.whole().value, b.whole().value)
    default:
      return (a, b) => (a.key < b.key ? -1 : Number(a.key > b.key))
  }
}

/** keys_only drops the lease too, unless sorting by value: etcd 3.7 answers from its index. */
export function rangeAnswer(hit: KeyIndexHit, request: RangeRequest): RangeReplyKeyValue {
  return request.keysOnly ? keyAnswer(hit, request) : hit.stored()
}

/** The encoded size of a hit in the reply, including its field tag and length. */
export function answerBytes(hit: KeyIndexHit, request: RangeRequest, keyBytes: number): number {
  const bytes = request.keysOnly
    ? keyValueBytes(keyAnswer(hit, request))
    : hit.storedBytes(keyBytes)
  return 1 + varintBytes(bytes) + bytes
}

function keyAnswer(hit: KeyIndexHit, request: RangeRequest): KeyValue {
  const lease = request.sortTarget === SortTarget.VALUE ? hit.head().lease : NO_LEASE
  return { ...hit.head(), value: EMPTY_BYTES, lease }
}
