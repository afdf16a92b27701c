import { assert, type Clock, type TimeSlicer } from '../../../base/index.ts'
import { MemberError, type LoadAccount, type Member } from '../../member/index.ts'
import {
  countKeys,
  isLongAgo,
  isPlainRange,
  MvccError,
  keySpan,
  PlainRangeScan,
  SelectedRangeScan,
  weighsMore,
  type RangeReplyKeyValue,
  type TwoPassRangeScan,
  type RevisionPin,
} from '../../state/mvcc/index.ts'
import { codec, type RangeRequest, type RangeResponse } from '../../../proto/index.ts'
import {
  EncodedPieces,
  RpcError,
  serverHeldBytesMax,
  type RpcCallContext,
} from '../../../rpc/index.ts'
import { headerOf } from '../header.ts'
import { checkReader } from '../auth/read-permission.ts'
import { ClientSlices } from './client-slices.ts'
import type { WorkTimes } from '../work-times.ts'

/** A reply with more keys or bytes than this is built in time slices. */
const LONG_KEYS = 2000
const LONG_BYTES = 512 * 1024
/** The keys processed between clock checks. Reading a value may load a page from disk. */
const MEASURED_KEYS = 100
const ANSWERED_KEYS = 10
/** The approximate size limit of one piece of a reply. */
const PIECE_KEYS = 250
const PIECE_BYTES = 256 * 1024
/** How long a reader delays compaction. A slower one may find its revision compacted. */
const PINNED_MS = 30_000
/** A range gives up what it has read ahead when its client has read nothing for this long. */
export const STALLED_MS = 5000

/** The clock and time slices that all long-running work of a member shares. */
export interface TimeSlicingDeps {
  readonly clock: Clock
  readonly turns: TimeSlicer
  /** Records range durations, if set. A long range is timed until its size is known. */
  readonly workTimes?: WorkTimes | undefined
}

const reply = codec('etcdserverpb.RangeResponse')

/** Whether a range may take long enough to delay other requests. */
export function isLongRange({ store }: Member, request: RangeRequest): boolean {
  const { countOnly, key, limit, rangeEnd, revision } = request
  if (rangeEnd.length === 0) return false
  if (isLongAgo(store, revision)) return true
  if (countOnly) return false
  const span = keySpan(key, rangeEnd)
  // With a sort order or filters, all keys are scanned regardless of the limit.
  if (isPlainRange(request) && limit > 0 && limit <= LONG_KEYS) {
    return weighsMore(store, span, revision, limit, LONG_BYTES)
  }
  // Counting the keys at an older revision costs as much as reading them.
  if (revision > 0 || countKeys(store, span, store.revision) > LONG_KEYS) return true
  return weighsMore(store, span, revision, LONG_KEYS, LONG_BYTES)
}

/**
 * Serves a range at one revision, in time slices. It first measures the reply, then builds it piece
 * by piece as the client reads. Neither a large range nor a slow client blocks other requests or
 * accumulates memory.
 */
export async function longRange(
  member: Member,
  request: RangeRequest,
  call: RpcCallContext,
  time: TimeSlicingDeps,
  account: LoadAccount,
): Promise<EncodedPieces<RangeResponse>> {
  if (!request.serializable) await member.linearizable()
  checkReader(member, call, request)
  const since = time.clock.now()
  const { store } = member
  const plain = request.countOnly || isPlainRange(request)
  const range = plain ? new PlainRangeScan(store, request) : new SelectedRangeScan(store, request)
  const pin = store.pin(range.revision)
  const release = releaseInTime(range, pin, call, time.clock)
  const slices = new ClientSlices(time, account)
  const nextTurn = async (): Promise<number> => {
    const end = await slices.next()
    if (call.aborted) throw new MemberError('cancelled', 'the client cancelled the call')
    checkSame(member, store)
    if (!pin.held && pin.revision < store.compactRevision) throw new MvccError('compacted')
    return end
  }
  try {
    for (let end = await nextTurn(); !range.measure(MEASURED_KEYS);) {
      if (time.clock.now() < end) continue
      end = await nextTurn()
      checkReader(member, call, request)
    }
    const head = reply.encode({ header: headerOf(member, range.headerRevision) })
    const tail = reply.encode({ more: range.more, count: range.count })
    const length = head.length + range.bytes + tail.length
    if (length > serverHeldBytesMax) throw tooLong()
    // The whole reply counts now, so that a limit on bytes refuses the client's next range.
    slices.worked(length)
    const keys = keyPieces(range, time.clock, nextTurn, slices)
    time.workTimes?.noteRange(since, true)
    return new EncodedPieces(length, piecesOf(head, keys, tail, release))
  } catch (error) {
    release()
    time.workTimes?.noteRange(since, false)
    throw error
  }
}

/**
 * Returns a function that frees the range's windows and its pin. An abort of the call does the
 * same. The pin alone is also released after `PINNED_MS`.
 */
function releaseInTime(
  range: TwoPassRangeScan,
  pin: RevisionPin,
  call: RpcCallContext,
  clock: Clock,
): () => void {
  const timer = clock.after(PINNED_MS, () => pin.release())
  const release = (): void => {
    timer.cancel()
    pin.release()
    range.release?.()
  }
  // After an abort the pieces are never consumed, so their generator would not release it.
  call.signal.addEventListener('abort', release, { once: true })
  return release
}

async function* piecesOf(
  head: Uint8Array,
  keys: AsyncIterable<Uint8Array>,
  tail: Uint8Array,
  release: () => void,
): AsyncGenerator<Uint8Array, void, void> {
  try {
    yield head
    yield* keys
    yield tail
  } finally {
    release()
  }
}

/** Yields the encoded key-values of a reply, at most one time slice's worth per piece. */
async function* keyPieces(
  range: TwoPassRangeScan,
  clock: Clock,
  nextTurn: () => Promise<number>,
  slices: ClientSlices,
): AsyncGenerator<Uint8Array, void, void> {
  let length = 0
  while (range.left > 0) {
    const end = await nextTurn()
    const kvs: RangeReplyKeyValue[] = []
    let bytesLeft = PIECE_BYTES
    do bytesLeft -= range.next(kvs, ANSWERED_KEYS, bytesLeft)
    while (range.left > 0 && bytesLeft > 0 && kvs.length < PIECE_KEYS && clock.now() < end)
    const piece = reply.encode({ kvs })
    length += piece.length
    slices.worked(0)
    const stall = clock.after(STALLED_MS, () => range.release?.())
    try {
      yield piece
    } finally {
      stall.cancel()
    }
  }
  assert(length === range.bytes, 'a range reply has its measured length')
}

/** Refuses a reply above the buffer limit for all clients, which it could exhaust by itself. */
function tooLong(): RpcError {
  const text = 'the response is larger than 512 MiB: set a limit, or use RangeStream'
  return new RpcError('ResourceExhausted', text)
}

/** Throws if a snapshot has replaced, and so closed, the store during a read. */
export function checkSame(member: Member, store: Member['store']): void {
  if (member.store === store) return
  throw new MemberError('leaderChanged', 'the state was replaced by a snapshot while it was read')
}
