import {
  assert,
  BTree,
  createKeyArena,
  type KeyRun,
  type PackedKeys,
  type BTreeVisitor,
} from '../../../../base/index.ts'
import type { MvccKeySpan } from './key-span.ts'
import type { KeyIndex } from './key-index.ts'
import type { IndexedKeyVersion } from './key-version.ts'
import { KeyRecords } from './key-records.ts'
import type { EncodedKeyValueLayout } from '../history/key-value-bytes.ts'
import { LateDeletes } from './late-deletes.ts'
import { LoadedKeys } from './loaded-keys.ts'
import { KeySorter } from './key-sorter.ts'
import { PrefixQuotaUsageTracker, type PrefixUsage } from './prefix-quota-usage-tracker.ts'

/** The quota cost of a key on top of its key and value bytes (etcd's figure). */
export const KEY_COST_BYTES = 256

/** Sorts after every key, since keys hold one byte per character. */
export const ABOVE_ALL_KEYS = '\u0100'

/** Visits the key `keys.at(place)`. Returns whether to continue. */
export type KeyIndexVisitor = (index: KeyIndex, keys: PackedKeys, place: number) => boolean

/** The index of all keys that have a write in history, in byte order. It holds no values. */
export class KeyTree {
  readonly #records = new KeyRecords()
  /** Maps each key to its record number. */
  readonly #tree = new BTree<number>(
    (number) => (this.#records.isLive(number) ? 1 : 0),
    createKeyArena(),
  )
  /** The loaded keys, until they are in the tree. Each has the number of its record. */
  #loaded: LoadedKeys | undefined
  readonly #hashSeed: number
  readonly #deletesAtOnce: number
  #liveBytes = 0
  /** Undefined if no prefix is tracked, which keeps writes cheap. */
  readonly #prefixes: PrefixQuotaUsageTracker | undefined
  #late: LateDeletes | undefined

  /** A revision with more than `deletesAtOnce` deletes is applied to the index lazily. */
  constructor(deletesAtOnce: number, prefixes: readonly string[] = [], hashSeed = 0) {
    this.#hashSeed = hashSeed
    this.#deletesAtOnce = deletesAtOnce
    if (prefixes.length > 0) this.#prefixes = new PrefixQuotaUsageTracker(prefixes)
  }

  /** Keys that exist at the newest revision. */
  get liveCount(): number {
    return this.countLive({ from: '', to: undefined })
  }

  /** The quota cost of the live keys: 256 bytes plus key and value for each. */
  get liveBytes(): number {
    return this.#liveBytes
  }

  /** The quota cost of the live keys under each tracked prefix. */
  get prefixUsages(): readonly PrefixUsage[] {
    return this.#prefixes?.all ?? []
  }

  get(key: string): KeyIndex | undefined {
    const index = this.#find(key)
    if (index !== undefined) this.#applyLateDelete(key, index)
    return index
  }

  /** Records a put. `index` is the result of `get(key)`, which saves a second lookup. */
  put(
    key: string,
    index: KeyIndex | undefined,
    sub: number,
    kv: IndexedKeyVersion,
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

  /** Records a delete. */
  tombstone(key: string, index: KeyIndex, main: number, sub: number): void {
    if (index.live) {
      this.#charge(key, -costOf(key, index))
      this.#tree.reweigh(key, -1)
    }
    index.tombstone(main, sub)
  }

  /** Records the delete of a key whose puts another store had compacted already. */
  loneTombstone(key: string, main: number, sub: number): void {
    this.#tree.insert(key, this.#records.addWrite(main, sub))
  }

  /** Loads a stored put; writes come in history order. No key is found before `restoreSteps`. */
  restorePut(bytes: Uint8Array, put: EncodedKeyValueLayout, sub: number): void {
    const { keyEnd, keyStart, valueEnd, valueStart } = put
    const valueBytes = valueEnd - valueStart
    const index = this.#loadedIndex(bytes, keyStart, keyEnd)
    const cost = KEY_COST_BYTES + keyEnd - keyStart + valueBytes
    const added = index?.live === true ? valueBytes - index.valueBytes : cost
    this.#liveBytes += added
    this.#prefixes?.addAt(bytes, keyStart, keyEnd, added)
    if (index === undefined) this.#records.addWrite(put.modRevision, sub, put, valueBytes)
    else index.put(sub, put, valueBytes)
  }

  /** Loads a stored delete of the key in `bytes` from `start` to `end`. */
  restoreTombstone(
    bytes: Uint8Array,
    [start, end]: readonly [start: number, end: number],
    main: number,
    sub: number,
  ): void {
    const index = this.#loadedIndex(bytes, start, end)
    if (index === undefined) return void this.#records.addWrite(main, sub)
    const cost = index.live ? KEY_COST_BYTES + end - start + index.valueBytes : 0
    this.#liveBytes -= cost
    this.#prefixes?.addAt(bytes, start, end, -cost)
    index.tombstone(main, sub)
  }

  /** Completes the index after all stored writes are loaded, in steps of about a millisecond. */
  *restoreSteps(): Generator<void, void, void> {
    const loaded = this.#loaded
    if (loaded === undefined) return
    this.#loaded = undefined
    for (const numbers of new KeySorter(loaded).steps()) {
      if (numbers !== undefined) {
        const values: number[] = []
        for (const number of numbers) values.push(number)
        this.#tree.insertAll({ keys: loaded.pack(numbers), values, join: neverJoin })
      }
      yield
    }
  }

  /** Runs all of {@link restoreSteps}. */
  finishRestore(): void {
    for (const steps = this.restoreSteps(); steps.next().done !== true;);
  }

  /**
   * The record of a key that was loaded before. Otherwise the caller must add a record. No record
   * is removed while loading, so that one gets the same number as the key.
   */
  #loadedIndex(bytes: Uint8Array, start: number, end: number): KeyIndex | undefined {
    const loaded = (this.#loaded ??= new LoadedKeys(this.#hashSeed))
    const { count } = loaded
    const number = loaded.numberOf(bytes, start, end)
    return number < count ? this.#records.at(number) : undefined
  }

  /** Removes a key whose newest write is a delete that is compacted. */
  forget(key: string): void {
    const number = this.#tree.delete(key)
    if (number !== undefined) this.#records.remove(number)
  }

  /** How many keys of the span exist at the newest revision; O(log n). */
  countLive(span: MvccKeySpan): number {
    const late = this.#late?.countIn(span) ?? 0
    return this.#tree.weight(span.from, span.to) - late
  }

  /**
   * Records that revision `main` deleted these live keys, in byte order from sub-revision `sub`.
   * Returns true if they are so many that `applyLateDeletes` applies them lazily, which readers
   * cannot observe.
   */
  deleted(main: number, sub: number, keys: KeyRun): boolean {
    const late = new LateDeletes(main, sub, keys)
    if (keys.length <= this.#deletesAtOnce) {
      this.#tell(late, keys.length)
      return false
    }
    this.applyLateDeletes(Infinity)
    this.#late = late
    return true
  }

  /** Applies up to `keysMax` pending deletes. Returns true when none are left. */
  applyLateDeletes(keysMax: number): boolean {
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
  visitLive(span: MvccKeySpan, visit: KeyIndexVisitor): void {
    const subOf = this.#late?.along(span.from)
    const visitOthers: KeyIndexVisitor = (index, keys, place) =>
      subOf?.(keys.at(place), index) !== undefined || visit(index, keys, place)
    const chosen = subOf === undefined ? visit : visitOthers
    this.#tree.ascendWeighted(span.from, span.to, this.#showing(chosen))
  }

  /** Visits all keys that have a write in history, and applies their pending deletes. */
  visitAll(span: MvccKeySpan, visit: KeyIndexVisitor): void {
    const visitUpdated: KeyIndexVisitor = (index, keys, place) => {
      this.#applyLateDelete(keys.at(place), index)
      return visit(index, keys, place)
    }
    const chosen = this.#late === undefined ? visit : visitUpdated
    this.#tree.ascend(span.from, span.to, this.#showing(chosen))
  }

  #applyLateDelete(key: string, index: KeyIndex): void {
    const late = this.#late
    const sub = late?.takeKey(key, index)
    if (late !== undefined && sub !== undefined) this.tombstone(key, index, late.revision, sub)
  }

  #find(key: string): KeyIndex | undefined {
    const number = this.#tree.get(key)
    return number === undefined ? undefined : this.#records.at(number)
  }

  #showing(visit: KeyIndexVisitor): BTreeVisitor<number> {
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

function neverJoin(): never {
  assert(false, 'the loaded keys are distinct')
}
