import { bytesToLatin1, EMPTY_BYTES, latin1ToBytes } from '../../../../base/index.ts'
import type { EncodedMessage, KeyValue } from '../../../../proto/generated/messages.ts'
import type { KeyIndex } from './key-index.ts'
import type { IndexedKeyVersion } from './key-version.ts'
import { readKeyValue, recordBytes } from '../history/key-value-bytes.ts'
import type { HistoryPutReader } from '../history/put-reader.ts'

/**
 * A key that existed at the revision being read. Its record is read lazily, since filters, limits
 * and most sort orders need only the index. A hit stays valid while its revision is pinned. Without
 * `key`, the key is taken from the record.
 */
export class KeyIndexHit {
  readonly #pages: HistoryPutReader
  readonly #index: KeyIndex
  readonly #main: number
  readonly #sub: number
  #key: string | undefined
  #whole: KeyValue | undefined

  /** The hit for the put at `place` in the key's index. */
  constructor(pages: HistoryPutReader, index: KeyIndex, place: number, key?: string) {
    this.#pages = pages
    this.#index = index
    this.#main = index.mainAt(place)
    this.#sub = index.subAt(place)
    this.#key = key
  }

  get key(): string {
    return (this.#key ??= bytesToLatin1(this.whole().key))
  }

  /** The encoded key-value. */
  stored(): EncodedMessage<KeyValue> {
    return this.#pages.putAt(this.#main, this.#sub)
  }

  /** The size of {@link stored}. Needs no page read unless the key was written since. */
  storedBytes(keyBytes: number): number {
    const version = this.#version
    if (version !== undefined) return recordBytes(keyBytes, this.#index.valueBytes, version)
    const { end, start } = this.stored()
    return end - start
  }

  /** The decoded key-value. It is a copy, so that it does not keep its page in memory. */
  whole(): KeyValue {
    if (this.#whole === undefined) {
      const { bytes, end, start } = this.stored()
      this.#whole = readKeyValue(bytes.slice(start, end), 0, end - start)
    }
    return this.#whole
  }

  /**
   * The key-value, possibly without its value. Needs no page read unless the key was written since.
   */
  head(): KeyValue {
    const version = this.#version
    if (version === undefined) return this.whole()
    return { key: latin1ToBytes(this.key), value: EMPTY_BYTES, ...version }
  }

  get modRevision(): number {
    return this.#main
  }

  get createRevision(): number {
    return (this.#version ?? this.whole()).createRevision
  }

  /** The number of puts since the key was created, including the first. */
  get version(): number {
    return (this.#version ?? this.whole()).version
  }

  /** The metadata from the index, which has it only for the newest write. */
  get #version(): IndexedKeyVersion | undefined {
    const { createRevision, main, sub, version, lease } = this.#index
    if (main !== this.#main || sub !== this.#sub) return undefined
    return { createRevision, modRevision: main, version, lease }
  }
}
