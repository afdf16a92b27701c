import { bytesToLatin1, KeyRun, type StateMachineBackend } from '../../../../base/index.ts'
import type { KeyValue } from '../../../../proto/generated/messages.ts'
import { markRestored, type HistoryRevisionBounds } from './history-compactor.ts'
import { MvccError } from '../errors.ts'
import type { HistoryPosition } from './history-page.ts'
import { HistoryPages, PAGES_DEFAULTS, type HistoryPagesOptions } from './history-pages.ts'

/**
 * Imports another store's history, write by write, into a backend that a {@link Store} opens later.
 * It keeps no index, so its memory does not grow with the number of keys.
 */
export class HistoryImport {
  readonly #backend: StateMachineBackend
  readonly #pages: HistoryPages
  readonly #holesUntil: number
  /** The position of the last write. An empty store is at revision 1. */
  #last: HistoryPosition = { main: 1, sub: -1 }

  /**
   * No write may be missing above revision `holesUntil`, because those revisions must be readable.
   */
  constructor(
    backend: StateMachineBackend,
    holesUntil: number,
    options?: Partial<HistoryPagesOptions>,
  ) {
    this.#backend = backend
    this.#holesUntil = holesUntil
    this.#pages = new HistoryPages(backend, { ...PAGES_DEFAULTS, ...options })
  }

  /** The revision of the last write so far; 1 without one. */
  get revision(): number {
    return this.#last.main
  }

  /** Appends a put. Throws `damaged` if it is invalid or out of order. */
  put(place: HistoryPosition, kv: KeyValue): void {
    if (!isValidPut(kv) || kv.modRevision !== place.main) {
      throw new MvccError('damaged', `the put of revision ${place.main}`)
    }
    this.#advance(place)
    this.#pages.put(place, kv)
  }

  /** Appends a delete. Throws like {@link put}. */
  tombstone(place: HistoryPosition, key: Uint8Array): void {
    if (key.length === 0) throw new MvccError('damaged', `the delete of revision ${place.main}`)
    this.#advance(place)
    this.#pages.tombstones(place.main, place.sub, KeyRun.of([bytesToLatin1(key)]))
  }

  /** Records the store's revision, which must not be below the last write. */
  finish(ends: HistoryRevisionBounds): void {
    markRestored(this.#backend, ends)
  }

  #advance(place: HistoryPosition): void {
    if (!followsInHistory(this.#last, place, this.#holesUntil)) {
      throw new MvccError('damaged', `the writes before ${place.main}/${place.sub} are missing`)
    }
    this.#last = place
  }
}

/** Whether a store could have written this put. */
export function isValidPut({ createRevision, key, modRevision, version }: KeyValue): boolean {
  return key.length > 0 && createRevision > 0 && createRevision <= modRevision && version >= 1
}

/** Whether a write may come next after `last`, if writes may be missing up to `holesUntil`. */
export function followsInHistory(
  last: HistoryPosition,
  { main, sub }: HistoryPosition,
  holesUntil: number,
): boolean {
  const same = main === last.main
  const next = Math.max(last.main, holesUntil) + 1
  const whole = same ? sub === last.sub + 1 : main === next && sub === 0
  const rises = same ? sub > last.sub : main > last.main
  return (main > holesUntil ? whole : rises) && Number.isSafeInteger(main) && sub < 0x8000_0000
}
