import { latin1ToBytes, writeUint64 } from '../../base/index.ts'

/** The buckets of etcd's database, in name order. Each of etcd's own exists even when empty. */
export const Bucket = {
  alarm: 'alarm',
  auth: 'auth',
  authRoles: 'authRoles',
  authUsers: 'authUsers',
  cluster: 'cluster',
  key: 'key',
  lease: 'lease',
  members: 'members',
  removed: 'members_removed',
  meta: 'meta',
  /** Keelson's pages of times and authors, which etcd ignores. It is absent without any. */
  stamps: 'revision_stamps',
  /** The store that Keelson has saved, which etcd ignores too. */
  owner: 'store_identity',
} as const

/** Keys of the buckets `auth`, `cluster`, `meta` and `store_identity`. */
export const MetaKey = {
  authEnabled: latin1ToBytes('authEnabled'),
  authRevision: latin1ToBytes('authRevision'),
  clusterVersion: latin1ToBytes('clusterVersion'),
  confState: latin1ToBytes('confState'),
  index: latin1ToBytes('consistent_index'),
  /** Keelson's own, which etcd ignores. */
  limits: latin1ToBytes('keelsonLimits'),
  owner: latin1ToBytes('store'),
  finishedCompaction: latin1ToBytes('finishedCompactRev'),
  scheduledCompaction: latin1ToBytes('scheduledCompactRev'),
  storageVersion: latin1ToBytes('storageVersion'),
  term: latin1ToBytes('term'),
} as const

/** The size of a key in the bucket `key`: main (8), `_`, sub (8). A delete adds a `t`. */
export const REVISION_BYTES = 17
const SEPARATOR = 0x5f
const DELETE_MARK = 0x74

/** Encodes the bucket key of a write, in a buffer that the next call reuses. */
export class RevisionKeyEncoder {
  readonly #put = new Uint8Array(REVISION_BYTES)
  readonly #delete = new Uint8Array(REVISION_BYTES + 1)

  constructor() {
    this.#put[8] = this.#delete[8] = SEPARATOR
    this.#delete[REVISION_BYTES] = DELETE_MARK
  }

  of(main: number, sub: number, isDelete = false): Uint8Array {
    const key = isDelete ? this.#delete : this.#put
    writeUint64(key, 0, main)
    writeUint64(key, 9, sub)
    return key
  }
}

/** Decodes the bucket key of a write; undefined if it is invalid. */
export function parseRevision(
  key: Uint8Array,
): { readonly main: number; readonly sub: number; readonly isDelete: boolean } | undefined {
  const isDelete = key.length === REVISION_BYTES + 1 && key[REVISION_BYTES] === DELETE_MARK
  if ((key.length !== REVISION_BYTES && !isDelete) || key[8] !== SEPARATOR) return undefined
  const main = readNumber(key, 0)
  const sub = readNumber(key, 9)
  if (!Number.isSafeInteger(main) || !Number.isSafeInteger(sub)) return undefined
  return { main, sub, isDelete }
}

/** 8 bytes, big endian. */
export function numberBytes(value: number | bigint): Uint8Array {
  const bytes = new Uint8Array(8)
  new DataView(bytes.buffer).setBigUint64(0, BigInt(value))
  return bytes
}

/** The inverse of {@link numberBytes}. Above 2^53 it is inexact; check `Number.isSafeInteger`. */
export function readNumber(bytes: Uint8Array, at = 0): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, 8)
  return view.getUint32(0) * 2 ** 32 + view.getUint32(4)
}
