/** Of all files written here: what bbolt takes on most machines. Files may have other sizes. */
export const PAGE_BYTES = 4096

/** Before what is in a page: its id (8), kind (2), number of items (2), pages that follow (4). */
export const PAGE_HEAD_BYTES = 16

/** Before the keys and values of a page: what and where each is, in leaves and branches alike. */
export const ITEM_HEAD_BYTES = 16

/** A bucket as an item of another: the id of its root (8), a counter that etcd has no use for. */
export const BUCKET_BYTES = 16

/** What a page holds. */
export const PageKind = { branch: 0x01, leaf: 0x02, meta: 0x04, freelist: 0x10 } as const

/** Set in the head of a leaf's item that is a bucket. */
export const BUCKET_FLAG = 0x01

/** What stands before the items of a page. */
export interface PageHead {
  readonly id: number
  readonly kind: number
  readonly count: number
  /** Pages behind this one that belong to it. */
  readonly overflow: number
}

/** Writes the head at `at`. */
export function writePageHead(view: DataView, head: PageHead, at = 0): void {
  view.setBigUint64(at, BigInt(head.id), true)
  view.setUint16(at + 8, head.kind, true)
  view.setUint16(at + 10, head.count, true)
  view.setUint32(at + 12, head.overflow, true)
}

/** Reads the head at `at`. */
export function readPageHead(view: DataView, at = 0): PageHead {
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
