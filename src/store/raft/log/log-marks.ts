import { crc32c, writeUint32, writeUint64 } from '../../../base/index.ts'
import type { HardState } from '../core/index.ts'

/** The index and term that identify an entry. Zeros mean the position before the first entry. */
export interface RaftLogPosition {
  readonly index: number
  readonly term: number
}

/** What is written with each batch: the hard state, and the log's last entry after the batch. */
export interface HardStateAndLogEnd {
  readonly hardState: HardState
  readonly end: RaftLogPosition
}

const VERSION = 1

/** Version (1), term (8), vote (8), commit (8), index and term of the end (8, 8), CRC-32C (4). */
export function encodeHead({ hardState, end }: HardStateAndLogEnd): Uint8Array {
  const { term, vote, commit } = hardState
  return seal([term, vote, commit, end.index, end.term])
}

/** Decodes a head; undefined if its checksum is wrong. */
export function decodeHead(bytes: Uint8Array): HardStateAndLogEnd | undefined {
  const numbers = unseal(bytes)
  if (numbers === undefined) return undefined
  const [term = 0n, vote = 0n, commit = 0n, index = 0n, endTerm = 0n] = numbers
  return {
    hardState: { term: Number(term), vote, commit: Number(commit) },
    end: { index: Number(index), term: Number(endTerm) },
  }
}

/** Version (1), index (8), term (8), CRC-32C (4). */
export function encodeStart({ index, term }: RaftLogPosition): Uint8Array {
  return seal([index, term])
}

/** Decodes a start position; undefined if its checksum is wrong. */
export function decodeStart(bytes: Uint8Array): RaftLogPosition | undefined {
  const numbers = unseal(bytes)
  if (numbers === undefined) return undefined
  const [index = 0n, term = 0n] = numbers
  return { index: Number(index), term: Number(term) }
}

/** Uses no view of the array, which would move it off the heap. */
function seal(numbers: readonly (number | bigint)[]): Uint8Array {
  const sealed = new Uint8Array(1 + 8 * numbers.length + 4)
  sealed[0] = VERSION
  let at = 1
  for (const value of numbers) {
    if (typeof value === 'number') writeUint64(sealed, at, value)
    else {
      writeUint32(sealed, at, Number(value >> 32n))
      writeUint32(sealed, at + 4, Number(value & 0xffff_ffffn))
    }
    at += 8
  }
  writeUint32(sealed, at, crc32c(sealed.slice(0, at)))
  return sealed
}

function unseal(bytes: Uint8Array): readonly bigint[] | undefined {
  const end = bytes.length - 4
  if (end < 1 || bytes[0] !== VERSION) return undefined
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  if (view.getUint32(end) !== crc32c(bytes.subarray(0, end))) return undefined
  const numbers: bigint[] = []
  for (let at = 1; at < end; at += 8) numbers.push(view.getBigUint64(at))
  return numbers
}
