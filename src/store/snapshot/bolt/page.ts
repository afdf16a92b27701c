/** The page size of written files, bbolt's default on most machines. Files read may have others. */
export const PAGE_BYTES = 4096

/** A page header: id (8), kind (2), number of items (2), overflow pages (4). */
export const PAGE_HEAD_BYTES = 16

/** The size of an item's header, in leaves and branches alike. */
export const ITEM_HEAD_BYTES = 16

/** A bucket's header: the id of its root (8), and a sequence number that etcd does not use (8). */
export const BUCKET_BYTES = 16

/** What a page holds. */
export const PageKind = { branch: 0x01, leaf: 0x02, meta: 0x04, freelist: 0x10 } as const

/** Set in the head of a leaf's item that is a bucket. */
export const BUCKET_FLAG = 0x01

/** The header of a page. */
export interface BoltPageHeader {
  readonly id: number
  readonly kind: number
  readonly count: number
  /** The number of following pages that belong to this one. */
  readonly overflow: number
}

/** Writes the head at `at`. */
export function writePageHead(view: DataView, head: BoltPageHeader, at = 0): void {
  view.setBigUint64(at, BigInt(head.id), true)
  view.setUint16(at + 8, head.kind, true)
  view.setUint16(at + 10, head.count, true)
  view.setUint32(at + 12, head.overflow, true)
}

/** Reads the head at `at`. */
export function readPageHead(view: DataView, at = 0): BoltPageHeader {
  return {
    id: readPageId(view, at),
    kind: view.getUint16(at + 8, true),
    count: view.getUint16(at + 10, true),
    overflow: view.getUint32(at + 12, true),
  }
}

/** The id of a page, or infinity for one that no file can have. */
export function readPageId(view: DataView, at: number): number {
  const high = view.getUint32(at + 4, true)
  return high < 2 ** 20 ? high * 2 ** 32 + view.getUint32(at, true) : Infinity
}

/** A view of exactly these bytes. */
export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
}
