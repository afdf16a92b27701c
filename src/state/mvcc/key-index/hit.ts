import { bytesToLatin1, EMPTY_BYTES, latin1ToBytes } from '../../../base/index.ts'
import type { EncodedMessage, KeyValue } from '../../../proto/generated/messages.ts'
import type { KeyIndex } from './key-index.ts'
import type { KeyVersion } from './key-version.ts'
import { readKeyValue, recordBytes } from '../history/key-value-bytes.ts'
import type { PageReader } from '../history/page-reader.ts'
import { storedPut } from '../view.ts'

/**
 * A key that existed at the revision read. What the index does not know is read late and once:
 * filters, limits and most ways of sorting do without it. It may be kept while that revision is
 * pinned, whatever is written or compacted meanwhile. Without `key` that is taken from the record.
 */
export class Hit {
  readonly #pages: PageReader
  readonly #index: KeyIndex
  readonly #main: number
  readonly #sub: number
  #key: string | undefined
  #whole: KeyValue | undefined

  /** The put at `place` of what the index has of the key. */
  constructor(pages: PageReader, index: KeyIndex, place: number, key?: string) {
    this.#pages = pages
    this.#index = index
    this.#main = index.mainAt(place)
    this.#sub = index.subAt(place)
    this.#key = key
  }

  get key(): string {
    return (this.#key ??= bytesToLatin1(this.whole().key))
  }

  /** All of it, as it is stored. */
  stored(): EncodedMessage<KeyValue> {
    return storedPut(this.#pages, this.#main, this.#sub)
  }

  /** Bytes of what `stored` answers: from memory, unless the key was written since. */
  storedBytes(keyBytes: number): number {
    const version = this.#version
    if (version !== undefined) return recordBytes(keyBytes, this.#index.valueBytes, version)
    const { end, start } = this.stored()
    return end - start
  }

  /** All of it, from the record; copied, since it is kept, which its page need not be. */
  whole(): KeyValue {
    if (this.#whole === undefined) {
      const { bytes, end, start } = this.stored()
      this.#whole = readKeyValue(bytes.slice(start, end), 0, end - start)
    }
    return this.#whole
  }

  /** All but the value: from memory, unless the key was written since. */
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

  /** Writes since the key was created, that included. */
  get version(): number {
    return (this.#version ?? this.whole()).version
  }

  /** As the index has it, which knows no more than the newest write. */
  get #version(): KeyVersion | undefined {
    const { createRevision, main, sub, version, lease } = this.#index
    if (main !== this.#main || sub !== this.#sub) return undefined
    return { createRevision, modRevision: main, version, lease }
  }
}
