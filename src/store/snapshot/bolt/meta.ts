import { PAGE_HEAD_BYTES, readPageId } from './page.ts'

const MAGIC = 0xed0cdaed
const VERSION = 2
/** Magic, version, page size, flags (4 each), root (16), free list, end, transaction (8 each). */
const SUMMED_BYTES = 56
/** The end offset of the metadata in its page. */
export const META_END: number = PAGE_HEAD_BYTES + SUMMED_BYTES + 8

const FNV_START = 0xcbf29ce484222325n
const FNV_PRIME = 0x100000001b3n

/** The file's metadata. Each of the first two pages has a copy, and the newer valid one counts. */
export interface BoltMeta {
  readonly pageBytes: number
  /** The root page of the top-level bucket. */
  readonly root: number
  readonly freelist: number
  /** The number of pages. */
  readonly pages: number
  readonly transaction: number
}

/** Writes the metadata after the page header. */
export function writeMeta(page: DataView, meta: BoltMeta): void {
  const at = PAGE_HEAD_BYTES
  page.setUint32(at, MAGIC, true)
  page.setUint32(at + 4, VERSION, true)
  page.setUint32(at + 8, meta.pageBytes, true)
  page.setBigUint64(at + 16, BigInt(meta.root), true)
  page.setBigUint64(at + 32, BigInt(meta.freelist), true)
  page.setBigUint64(at + 40, BigInt(meta.pages), true)
  page.setBigUint64(at + 48, BigInt(meta.transaction), true)
  page.setBigUint64(at + SUMMED_BYTES, checksum(page, at), true)
}

/** Reads the metadata; undefined if it is missing or corrupt. */
export function readMeta(page: DataView): BoltMeta | undefined {
  const at = PAGE_HEAD_BYTES
  if (page.byteLength < META_END) return undefined
  if (page.getUint32(at, true) !== MAGIC || page.getUint32(at + 4, true) !== VERSION) {
    return undefined
  }
  if (page.getBigUint64(at + SUMMED_BYTES, true) !== checksum(page, at)) return undefined
  return {
    pageBytes: page.getUint32(at + 8, true),
    root: readPageId(page, at + 16),
    freelist: readPageId(page, at + 32),
    pages: readPageId(page, at + 40),
    transaction: readPageId(page, at + 48),
  }
}

/** FNV-1a of 64 bits. */
function checksum(page: DataView, start: number): bigint {
  let sum = FNV_START
  for (let at = start; at < start + SUMMED_BYTES; at++) {
    sum = BigInt.asUintN(64, (sum ^ BigInt(page.getUint8(at))) * FNV_PRIME)
  }
  return sum
}
