import { assert, type Clock, type Turns } from '../../base/index.ts'
import { MemberError, type Member } from '../../member/index.ts'
import {
  countKeys,
  isLongAgo,
  isPlainRange,
  MvccError,
  keySpan,
  PlainRange,
  SelectedRange,
  weighsMore,
  type AnsweredKey,
  type MeasuredRange,
  type RevisionPin,
} from '../../state/mvcc/index.ts'
import { codec, type RangeRequest, type RangeResponse } from '../../proto/index.ts'
import { EncodedPieces, RpcError, serverHeldBytesMax, type CallContext } from '../../rpc/index.ts'
import { headerOf } from '../header.ts'
import { checkReader } from '../auth/read-permission.ts'
import type { WorkTimes } from '../work-times.ts'

/** An answer with more keys than this is made in slices, and one with more bytes. */
const LONG_KEYS = 2000
const LONG_BYTES = 512 * 1024
/** Keys that are looked at before the clock is: of an answer each may be a page to read. */
const MEASURED_KEYS = 100
const ANSWERED_KEYS = 10
/** A piece of an answer has few more, however much time there is. */
const PIECE_KEYS = 250
const PIECE_BYTES = 64 * 1024
/** Compactions wait so long for a reader; one who takes longer may find his revision compacted. */
const PINNED_MS = 30_000

/** What all long work of one member shares. */
export interface SharedTime {
  readonly clock: Clock
  readonly turns: Turns
  /** Where ranges are timed, if they are: one that is long until it is known what to answer. */
  readonly workTimes?: WorkTimes | undefined
}

const reply = codec('etcdserverpb.RangeResponse')

/** Whether an answer may be so long that others would wait for it. */
export function isLongRange({ store }: Member, request: RangeRequest): boolean {
  const { countOnly, key, limit, rangeEnd, revision } = request
  if (rangeEnd.length === 0) return false
  if (isLongAgo(store, revision)) return true
  if (countOnly) return false
  const span = keySpan(key, rangeEnd)
  // In another order, or with filters, all keys are looked at whatever the limit.
  if (isPlainRange(request) && limit > 0 && limit <= LONG_KEYS) {
    return weighsMore(store, span, revision, limit, LONG_BYTES)
  }
  // How many keys an older revision had is as much work to know as to answer.
  if (revision > 0 || countKeys(store, span, store.revision) > LONG_KEYS) return true
  return weighsMore(store, span, revision, LONG_KEYS, LONG_BYTES)
}

/**
 * Answers a range in slices, all of one revision: first it is found out how long the answer is,
 * then it is made piece by piece, as its reader takes it. So it costs neither others their time nor
 * the member its memory, however long it is and however slow its reader.
 */
export async function longRange(
  member: Member,
  request: RangeRequest,
  call: CallContext,
  time: SharedTime,
): Promise<EncodedPieces<RangeResponse>> {
  if (!request.serializable) await member.linearizable()
  checkReader(member, call, request)
  const since = time.clock.now()
  const { store } = member
  const plain = request.countOnly || isPlainRange(request)
  const range = plain ? new PlainRange(store, request) : new SelectedRange(store, request)
  const pin = store.pin(range.revision)
  const release = releaseInTime(pin, call, time.clock)
  const nextTurn = async (): Promise<number> => {
    const end = await time.turns.next()
    if (call.aborted) throw new MemberError('cancelled', 'the caller went away')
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
    const keys = keyPieces(range, time.clock, nextTurn)
    time.workTimes?.noteRange(since, true)
    return new EncodedPieces(length, piecesOf(head, keys, tail, release))
  } catch (error) {
    release()
    time.workTimes?.noteRange(since, false)
    throw error
  }
}

/** Releases the pin when its caller is gone, or takes too long, or by what this answers. */
function releaseInTime(pin: RevisionPin, call: CallContext, clock: Clock): () => void {
  const timer = clock.after(PINNED_MS, () => pin.release())
  const release = (): void => {
    timer.cancel()
    pin.release()
  }
  // Nobody comes for the pieces then.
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

/** The key-values of an answer, as many in a piece as a turn has time for. */
async function* keyPieces(
  range: MeasuredRange,
  clock: Clock,
  nextTurn: () => Promise<number>,
): AsyncGenerator<Uint8Array, void, void> {
  let length = 0
  while (range.left > 0) {
    const end = await nextTurn()
    const kvs: AnsweredKey[] = []
    let room = PIECE_BYTES
    do room -= range.next(kvs, ANSWERED_KEYS, room)
    while (range.left > 0 && room > 0 && kvs.length < PIECE_KEYS && clock.now() < end)
    const piece = reply.encode({ kvs })
    length += piece.length
    yield piece
  }
  assert(length === range.bytes, 'an answer is as long as it was said')
}

/** More than may wait for all clients together: where it has to be held, it would cost them all. */
function tooLong(): RpcError {
  const text = 'the reply is longer than 512 MiB: ask with a limit, or by RangeStream'
  return new RpcError('ResourceExhausted', text)
}

/** What is read in parts must not be replaced meanwhile: its store is closed then. */
export function checkSame(member: Member, store: Member['store']): void {
  if (member.store === store) return
  throw new MemberError('leaderChanged', 'the state was replaced by a snapshot while it was read')
}
