import {
  BTree,
  roomsForKeys,
  type KeyRun,
  type PackedKeys,
  type Visit,
} from '../../../base/index.ts'
import type { KeySpan } from './key-span.ts'
import type { KeyIndex } from './key-index.ts'
import type { KeyVersion } from './key-version.ts'
import { KeyBatch } from './key-batch.ts'
import { KeyRecords } from './key-records.ts'
import type { KeyValueParts } from '../history/key-value-bytes.ts'
import { LateDeletes } from './late-deletes.ts'
import { PrefixUsages, type PrefixUsage } from './prefix-usage.ts'

/** What the quota charges for a key beside its own bytes and those of its value (etcd's figure). */
export const KEY_COST_BYTES = 256

/** Above every key: keys hold one byte a character. */
export const ABOVE_ALL_KEYS = '\u0100'

/** Called for a key, which is `keys.at(place)`; answers whether to go on. */
export type VisitKey = (index: KeyIndex, keys: PackedKeys, place: number) => boolean

/** All keys that have a write in history, in byte order. Values are not here. */
export class KeyTree {
  readonly #records = new KeyRecords()
  /** The numbers of their records. */
  readonly #tree = new BTree<number>(
    (number) => (this.#records.isLive(number) ? 1 : 0),
    roomsForKeys(),
  )
  /** What was read back and is not in the tree yet. */
  #restored = new KeyBatch()
  readonly #deletesAtOnce: number
  #liveBytes = 0
  /** Undefined where nobody measures any: it is asked at each write. */
  readonly #prefixes: PrefixUsages | undefined
  #late: LateDeletes | undefined

  /** Of more deletes than `deletesAtOnce` the index hears late. */
  constructor(deletesAtOnce: number, prefixes: readonly string[] = []) {
    this.#deletesAtOnce = deletesAtOnce
    if (prefixes.length > 0) this.#prefixes = new PrefixUsages(prefixes)
  }

  /** Keys that exist at the newest revision. */
  get liveCount(): number {
    return this.countLive({ from: '', to: undefined })
  }

  /** Their cost by the rules of the quota: 256 bytes and the key and the value, for each. */
  get liveBytes(): number {
    return this.#liveBytes
  }

  /** The same for the keys with each prefix that is measured, kept up to date. */
  get prefixUsages(): readonly PrefixUsage[] {
    return this.#prefixes?.all ?? []
  }

  get(key: string): KeyIndex | undefined {
    const index = this.#find(key)
    if (index !== undefined) this.#hear(key, index)
    return index
  }

  /** `index` is what `get` answers for the key, to look it up once a write. */
  put(
    key: string,
    index: KeyIndex | undefined,
    sub: number,
    kv: KeyVersion,
    valueBytes: number,
  ): void {
    this.#charge(key, KEY_COST_BYTES + key.length + valueBytes)
    if (index === undefined) {
      const number = this.#records.add()
      this.#records.at(number).put(sub, kv, valueBytes)
      this.#tree.insert(key, number)
      return
    }
    if (index.live) this.#charge(key, -costOf(key, index))
    else this.#tree.reweigh(key, 1)
    index.put(sub, kv, valueBytes)
  }

  /** The same for a delete. */
  tombstone(key: string, index: KeyIndex, main: number, sub: number): void {
    if (index.live) {
      this.#charge(key, -costOf(key, index))
      this.#tree.reweigh(key, -1)
    }
    index.tombstone(main, sub)
  }

  /**
   * Takes a put found on the disk; they come in the order of history. Until `finishRestore` keys
   * may be missing: they go into the tree by the thousand.
   */
  restorePut(bytes: Uint8Array, put: KeyValueParts, sub: number): void {
    const { keyEnd, keyStart, valueEnd, valueStart } = put
    const valueBytes = valueEnd - valueStart
    const number = this.#records.addWrite(put.modRevision, sub, put, valueBytes)
    const cost = KEY_COST_BYTES + keyEnd - keyStart + valueBytes
    this.#liveBytes += cost
    this.#prefixes?.addAt(bytes, keyStart, keyEnd, cost)
    this.#restore(bytes, keyStart, keyEnd, number)
  }

  /** The same for a delete of the key that lies in `bytes` from `start` to `end`. */
  restoreTombstone(
    bytes: Uint8Array,
    [start, end]: readonly [start: number, end: number],
    main: number,
    sub: number,
  ): void {
    this.#restore(bytes, start, end, this.#records.addWrite(main, sub))
  }

  /** All that is on the disk was read. */
  finishRestore(): void {
    this.#insertRestored()
    this.#restored = new KeyBatch()
  }

  #restore(bytes: Uint8Array, start: number, end: number, number: number): void {
    this.#restored.add(bytes, start, end, number)
    if (this.#restored.full) this.#insertRestored()
  }

  #insertRestored(): void {
    const join = (key: string, there: number, added: number): number => {
      const index = this.#records.at(there)
      if (index.live) this.#charge(key, -costOf(key, index))
      index.follow(this.#records.at(added))
      this.#records.remove(added)
      return there
    }
    this.#tree.insertAll(this.#restored.sorted(join))
    this.#restored.clear()
  }

  /** Removes a key whose newest write is a delete that is compacted. */
  forget(key: string): void {
    const number = this.#tree.delete(key)
    if (number !== undefined) this.#records.remove(number)
  }

  /** How many keys of the span exist at the newest revision; O(log n). */
  countLive(span: KeySpan): number {
    const late = this.#late?.countIn(span) ?? 0
    return this.#tree.weight(span.from, span.to) - late
  }

  /**
   * Revision `main` has deleted these keys, which existed, in byte order from its write `sub` on.
   * Nobody notices that the index hears of many only as `hearSome` goes on; answers whether it
   * does.
   */
  deleted(main: number, sub: number, keys: KeyRun): boolean {
    const late = new LateDeletes(main, sub, keys)
    if (keys.length <= this.#deletesAtOnce) {
      this.#tell(late, keys.length)
      return false
    }
    this.hearSome(Infinity)
    this.#late = late
    return true
  }

  /** Has the index hear of `keysMax` more deletes; answers whether there are none left. */
  hearSome(keysMax: number): boolean {
    if (this.#late === undefined) return true
    this.#tell(this.#late, keysMax)
    if (!this.#late.done) return false
    this.#late = undefined
    return true
  }

  #tell(late: LateDeletes, keysMax: number): void {
    const keys = late.take(keysMax)
    const subOf = late.along(keys[0] ?? '')
    for (const key of keys) {
      const index = this.#find(key)
      const sub = index === undefined ? undefined : subOf(key, index)
      if (index === undefined || sub === undefined) continue
      this.tombstone(key, index, late.revision, sub)
    }
  }

  /** Visits the keys that exist at the newest revision. */
  visitLive(span: KeySpan, visit: VisitKey): void {
    const subOf = this.#late?.along(span.from)
    const visitOthers: VisitKey = (index, keys, place) =>
      subOf?.(keys.at(place), index) !== undefined || visit(index, keys, place)
    const chosen = subOf === undefined ? visit : visitOthers
    this.#tree.ascendWeighted(span.from, span.to, this.#showing(chosen))
  }

  /** Visits all keys that have a write in history; the index hears of late deletes on the way. */
  visitAll(span: KeySpan, visit: VisitKey): void {
    const visitHeard: VisitKey = (index, keys, place) => {
      this.#hear(keys.at(place), index)
      return visit(index, keys, place)
    }
    const chosen = this.#late === undefined ? visit : visitHeard
    this.#tree.ascend(span.from, span.to, this.#showing(chosen))
  }

  #hear(key: string, index: KeyIndex): void {
    const late = this.#late
    const sub = late?.hear(key, index)
    if (late !== undefined && sub !== undefined) this.tombstone(key, index, late.revision, sub)
  }

  #find(key: string): KeyIndex | undefined {
    const number = this.#tree.get(key)
    return number === undefined ? undefined : this.#records.at(number)
  }

  #showing(visit: VisitKey): Visit<number> {
    return (number, keys, place) => visit(this.#records.at(number), keys, place)
  }

  #charge(key: string, bytes: number): void {
    this.#liveBytes += bytes
    this.#prefixes?.add(key, bytes)
  }
}

function costOf(key: string, index: KeyIndex): number {
  return KEY_COST_BYTES + key.length + index.valueBytes
}
