import { concatBytes, crc32c } from '../../../../../base/index.ts'

const BLOCK_BYTES = 32 * 1024
/** Masked crc32c (4, of type and payload), length (2), type (1); numbers lowest byte first. */
const HEADER_BYTES = 7
/** A batch opens with its first sequence number (8) and its count of writes (4). */
export const BATCH_HEADER_BYTES = 12
const MASK_DELTA = 0xa282ead8
/** The smallest unit that a disk writes atomically. */
const SECTOR_BYTES = 512

/** A batch that does not fit its block is cut into `first`, `middle` ... `last` fragments. */
type WalFragmentType = 'full' | 'first' | 'middle' | 'last'
const FRAGMENT_TYPES: readonly (WalFragmentType | undefined)[] = [
  undefined,
  'full',
  'first',
  'middle',
  'last',
]

/**
 * How the last batch is torn:
 * - `short`: the file ends inside it, as after a crash during the write.
 * - `changed`: it was once complete, and may have been acknowledged.
 * - `zeroed`: it reads as zeros, which were either never written or caused by the disk.
 */
export type TornBatchKind = 'short' | 'zeroed' | 'changed'

/**
 * How a write-ahead file ends.
 * - `whole`: with a complete batch.
 * - `torn`: the last batch is unreadable, and `bytes` from `offset` on are dropped. `how` says
 *   whether that may lose a write that was reported as durable.
 * - `damaged`: the batch at `offset` was once complete, because valid batches follow it.
 */
export type WalEndState =
  | { readonly type: 'whole' }
  | {
      readonly type: 'torn'
      readonly offset: number
      readonly bytes: number
      readonly how: TornBatchKind
    }
  | { readonly type: 'damaged'; readonly offset: number; readonly fault: string }

/** Whether this is normal for a file that is still being written. */
export function isSound(verdict: WalEndState): boolean {
  return verdict.type === 'whole' || (verdict.type === 'torn' && verdict.how === 'short')
}

/** What one write-ahead file holds. Sequence numbers count single writes; files continue them. */
export interface WalFileSummary {
  readonly batches: number
  /** Of the first batch; undefined without one. */
  readonly firstSequence: number | undefined
  /** What the batch after the last must begin with; undefined without a batch. */
  readonly nextSequence: number | undefined
  readonly verdict: WalEndState
}

/**
 * Inspects one of LevelDB's `*.log` files (its doc/log_format.md). LevelDB skips records with a bad
 * checksum and reads on, which is right for a torn end but leaves a silent hole anywhere else.
 */
export function inspectWal(bytes: Uint8Array): WalFileSummary {
  const found = new WalBatchCounter()
  const verdict = readRecords(bytes, (offset, batch) => found.take(offset, batch))
  const { batches, firstSequence, nextSequence } = found
  const isShort = verdict.type === 'torn' && verdict.how === 'short'
  const isForeign = isShort && !mayBeNext(bytes, verdict.offset, nextSequence)
  return {
    batches,
    firstSequence,
    nextSequence,
    verdict: isForeign ? { ...verdict, how: 'changed' } : verdict,
  }
}

/** Whether the partial batch at `offset` has the expected sequence number, or zeros. */
function mayBeNext(bytes: Uint8Array, offset: number, sequence: number | undefined): boolean {
  if (sequence === undefined) return true
  const due = new DataView(new ArrayBuffer(8))
  due.setBigUint64(0, BigInt(sequence), true)
  const from = offset + HEADER_BYTES
  const blockEnd = offset - (offset % BLOCK_BYTES) + BLOCK_BYTES
  const found = bytes.subarray(from, Math.min(from + due.byteLength, blockEnd))
  return found.every((byte, at) => byte === 0 || byte === due.getUint8(at))
}

/** Called with each whole record and where it began; a verdict ends the reading. */
type WalRecordVisitor = (offset: number, record: Uint8Array) => WalEndState | undefined

/** Reads the records of a file that LevelDB writes as a log, and says how it ends. */
export function readRecords(bytes: Uint8Array, take: WalRecordVisitor): WalEndState {
  return new WalRecordReader(bytes, take).readAll()
}

class WalBatchCounter {
  batches = 0
  firstSequence: number | undefined
  nextSequence: number | undefined

  take(offset: number, batch: Uint8Array): WalEndState | undefined {
    if (batch.length < BATCH_HEADER_BYTES) return damaged(offset, 'a batch that is too short')
    const view = new DataView(batch.buffer, batch.byteOffset, BATCH_HEADER_BYTES)
    const sequence = Number(view.getBigUint64(0, true))
    if (this.nextSequence !== undefined && sequence !== this.nextSequence) {
      return damaged(offset, `batches are missing: ${this.nextSequence} expected, not ${sequence}`)
    }
    this.firstSequence ??= sequence
    this.nextSequence = sequence + view.getUint32(8, true)
    this.batches += 1
    return undefined
  }
}

class WalRecordReader {
  readonly #bytes: Uint8Array
  readonly #takeRecord: WalRecordVisitor
  #at = 0
  /** Where the batch that is being put together starts, and its fragments so far. */
  #batchAt: number | undefined
  #parts: Uint8Array[] = []

  constructor(bytes: Uint8Array, take: WalRecordVisitor) {
    this.#bytes = bytes
    this.#takeRecord = take
  }

  readAll(): WalEndState {
    const { length } = this.#bytes
    while (this.#at < length) {
      const blockLeft = BLOCK_BYTES - (this.#at % BLOCK_BYTES)
      // A header never crosses a block's end: what is too short for one is filled with zeros.
      if (blockLeft < HEADER_BYTES) {
        this.#at += blockLeft
        continue
      }
      const fragment = fragmentAt(this.#bytes, this.#at)
      const verdict = fragment === undefined ? this.#judge() : this.#take(fragment)
      if (verdict !== undefined) return verdict
    }
    return this.#batchAt === undefined ? { type: 'whole' } : this.#torn(this.#batchAt, 'short')
  }

  /** Adds a valid fragment to the current batch. Returns a verdict if it does not fit there. */
  #take({ type, payload }: WalFragment): WalEndState | undefined {
    const opens = type === 'full' || type === 'first'
    if (opens && this.#batchAt !== undefined) {
      return damaged(this.#batchAt, 'a batch without its end')
    }
    if (!opens && this.#batchAt === undefined) {
      return damaged(this.#at, 'a batch without its start')
    }
    this.#batchAt ??= this.#at
    this.#parts.push(payload)
    this.#at += HEADER_BYTES + payload.length
    if (type === 'first' || type === 'middle') return undefined
    const verdict = this.#takeRecord(this.#batchAt, concatBytes(this.#parts))
    this.#batchAt = undefined
    this.#parts = []
    return verdict
  }

  /**
   * Judges an invalid fragment: a torn end, unless a valid batch begins after it. A torn value that
   * itself contains such a batch is taken for damage, which is the safe side.
   */
  #judge(): WalEndState {
    const last = this.#bytes.length - HEADER_BYTES
    for (let at = this.#at + 1; at <= last; at++) {
      const type = FRAGMENT_TYPES[this.#bytes[at + 6] ?? 0]
      // Later fragments of one batch may reach the disk before its first: they prove nothing.
      if (type !== 'full' && type !== 'first') continue
      if (fragmentAt(this.#bytes, at) === undefined) continue
      return damaged(this.#at, `checksum mismatch, with a good batch after it at ${at}`)
    }
    return this.#torn(
      this.#batchAt ?? this.#at,
      howTorn(this.#bytes, this.#at, this.#batchAt !== undefined),
    )
  }

  #torn(offset: number, how: TornBatchKind): WalEndState {
    return { type: 'torn', offset, bytes: this.#bytes.length - offset, how }
  }
}

interface WalFragment {
  readonly type: WalFragmentType
  readonly payload: Uint8Array
}

/** The fragment whose header is at `at`; undefined unless it is all there and its sum is right. */
function fragmentAt(bytes: Uint8Array, at: number): WalFragment | undefined {
  if (at + HEADER_BYTES > bytes.length) return undefined
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, HEADER_BYTES)
  const type = FRAGMENT_TYPES[view.getUint8(6)]
  const end = at + HEADER_BYTES + view.getUint16(4, true)
  const blockEnd = at - (at % BLOCK_BYTES) + BLOCK_BYTES
  if (type === undefined || end > blockEnd || end > bytes.length) return undefined
  if (view.getUint32(0, true) !== maskedSum(crc32c(bytes.subarray(at + 6, end)))) return undefined
  return { type, payload: bytes.subarray(at + HEADER_BYTES, end) }
}

/** Classifies an invalid fragment, assuming as etcd does that sectors are written atomically. */
function howTorn(bytes: Uint8Array, at: number, goesOn: boolean): TornBatchKind {
  const [low = 0, high = 0] = bytes.subarray(at + 4, at + 6)
  const end = at + HEADER_BYTES + low + 256 * high
  if (end > bytes.length && isBegun(bytes, at, goesOn)) return 'short'
  for (let from = at; from < Math.min(end, bytes.length);) {
    const next = Math.min(end, from - (from % SECTOR_BYTES) + SECTOR_BYTES)
    if (bytes.subarray(from, next).every((byte) => byte === 0)) return 'zeroed'
    from = next
  }
  return 'changed'
}

/**
 * Whether a fragment that reaches beyond the file was being written, and has not got its length
 * from damage: its header is what LevelDB would write here, and its sum is not that of fewer bytes.
 * `goesOn`: a batch is open before it.
 */
function isBegun(bytes: Uint8Array, at: number, goesOn: boolean): boolean {
  if (at + HEADER_BYTES > bytes.length) return true
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, HEADER_BYTES)
  const length = view.getUint16(4, true)
  const type = FRAGMENT_TYPES[view.getUint8(6)]
  const room = BLOCK_BYTES - (at % BLOCK_BYTES) - HEADER_BYTES
  const [filling, ending] = goesOn ? ['middle', 'last'] : ['first', 'full']
  if (!(type === filling ? length === room : type === ending && length <= room)) return false
  const flipped = Array.from({ length: 16 }, (_, bit) => length ^ (1 << bit))
  return [length, ...flipped].every((other) => {
    const summed = bytes.subarray(at + 6, at + HEADER_BYTES + other)
    return view.getUint32(0, true) !== maskedSum(crc32c(summed))
  })
}

/** LevelDB masks checksums, so that a checksum over data that contains checksums stays strong. */
export function maskedSum(sum: number): number {
  return (((sum >>> 15) | (sum << 17)) + MASK_DELTA) >>> 0
}

function damaged(offset: number, fault: string): WalEndState {
  return { type: 'damaged', offset, fault }
}
