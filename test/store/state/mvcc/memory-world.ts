import {
  bytesToLatin1,
  KeyRun,
  latin1ToBytes,
  type StateMachineBackend,
} from '../../../../src/base/index.ts'
import {
  createStore,
  type MvccKeySpan,
  type LeaseKeyAttacher,
  type MvccStore,
  type MvccStoreOptions,
} from '../../../../src/store/state/mvcc/index.ts'

/** A backend on a Map; what it holds can be read back in byte order, as from a disk. */
export class MemoryBackend implements StateMachineBackend {
  readonly records = new Map<string, Uint8Array>()
  readonly #saves: (() => void)[] = []

  beforeFlush(save: () => void): void {
    this.#saves.push(save)
  }

  /** As a member does it before what was written leaves for the disk. */
  flush(): void {
    for (const save of this.#saves) save()
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.records.get(bytesToLatin1(key))
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.records.set(bytesToLatin1(key), value.slice())
  }

  del(key: Uint8Array): void {
    this.records.delete(bytesToLatin1(key))
  }
}

/** Leases as a set of ids, and what is attached to each. */
export class MemoryLeases implements LeaseKeyAttacher {
  readonly attached = new Map<string, bigint>()
  readonly #ids: ReadonlySet<bigint>

  constructor(ids: readonly bigint[]) {
    this.#ids = new Set(ids)
  }

  has(id: bigint): boolean {
    return this.#ids.has(id)
  }

  /** The lease ends: answers what was attached, in byte order. */
  revoke(id: bigint): KeyRun {
    const keys = [...this.attached.keys()].filter((key) => this.attached.get(key) === id)
    for (const key of keys) this.attached.delete(key)
    return KeyRun.of(keys.toSorted())
  }

  attach(id: bigint, key: string): void {
    if (this.attached.has(key)) throw new Error('a key is attached twice')
    this.attached.set(key, id)
  }

  detach(id: bigint, key: string): void {
    if (this.attached.get(key) !== id) throw new Error('a key is detached from another lease')
    this.attached.delete(key)
  }

  detachSpan(id: bigint, { from, to }: MvccKeySpan): void {
    for (const [key, lease] of this.attached) {
      if (lease === id && key >= from && (to === undefined || key < to)) this.attached.delete(key)
    }
  }
}

/** So small that a few writes fill pages, and reads find them on the disk. */
const SMALL_PAGES = { pageBytes: 100, cacheBytes: 300 }

/** A store as a restarted member has it: fed with all that `backend` holds. */
export function restoredStore(
  backend: MemoryBackend,
  options: Partial<MvccStoreOptions> = SMALL_PAGES,
): MvccStore {
  backend.flush()
  const store = createStore(backend, options)
  for (const key of [...backend.records.keys()].toSorted()) {
    const value = backend.records.get(key)
    if (value !== undefined) store.restore(latin1ToBytes(key), value)
  }
  store.finishRestore()
  return store
}
