import { bytesToLatin1, KeyRun, type Backend } from '../../../base/index.ts'
import type { KeyValue } from '../../../proto/generated/messages.ts'
import { markRestored, type HistoryEnds } from './compaction.ts'
import { MvccError } from '../errors.ts'
import type { RecordPlace } from './page.ts'
import { Pages, PAGES_DEFAULTS, type PagesOptions } from './pages.ts'

/**
 * Takes over the history of another store, write by write, for a backend that a {@link Store} is
 * made on later. It keeps no index, so it takes little memory however many keys there are.
 */
export class HistoryImport {
  readonly #backend: Backend
  readonly #pages: Pages
  readonly #holesUntil: number
  /** Of the last write; an empty store stands at revision 1. */
  #main = 1
  #sub = -1

  /** Above `holesUntil` no write may be missing: it shall be possible to read there. */
  constructor(backend: Backend, holesUntil: number, options?: Partial<PagesOptions>) {
    this.#backend = backend
    this.#holesUntil = holesUntil
    this.#pages = new Pages(backend, { ...PAGES_DEFAULTS, ...options })
  }

  /** The revision of the last write so far; 1 without one. */
  get revision(): number {
    return this.#main
  }

  /** Adds a put behind all before. Throws `damaged` for one that cannot be there. */
  put(place: RecordPlace, kv: KeyValue): void {
    const { createRevision, key, modRevision, version } = kv
    const right = key.length > 0 && createRevision > 0 && createRevision <= modRevision
    if (!right || version < 1 || modRevision !== place.main) {
      throw new MvccError('damaged', `the put of revision ${place.main}`)
    }
    this.#advance(place)
    this.#pages.put(place, kv)
  }

  /** The same for a delete. */
  tombstone(place: RecordPlace, key: Uint8Array): void {
    if (key.length === 0) throw new MvccError('damaged', `the delete of revision ${place.main}`)
    this.#advance(place)
    this.#pages.tombstones(place.main, place.sub, KeyRun.of([bytesToLatin1(key)]))
  }

  /** Says where the store stands, which is not before the last write. */
  finish(ends: HistoryEnds): void {
    markRestored(this.#backend, ends)
  }

  #advance({ main, sub }: RecordPlace): void {
    const same = main === this.#main
    const next = Math.max(this.#main, this.#holesUntil) + 1
    const whole = same ? sub === this.#sub + 1 : main === next && sub === 0
    const rises = same ? sub > this.#sub : main > this.#main
    const follows = main > this.#holesUntil ? whole : rises
    if (!follows || !Number.isSafeInteger(main) || sub >= 0x8000_0000) {
      throw new MvccError('damaged', `the writes before ${main}/${sub} are missing`)
    }
    this.#main = main
    this.#sub = sub
  }
}
