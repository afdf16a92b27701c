import type { BackupHistory } from '../changes/index.ts'
import type { BackupKeyWrite } from '../../snapshot/index.ts'
import { bytesToLatin1, latin1ToBytes } from '../../../base/index.ts'
import { isInSpan, KeyValue, type ArchivedKeys, type HistoryPoint } from '../../../client/index.ts'
import type { KeySpan, StampedRevision, WatchEvent } from '../../../client/index.ts'
import { revisionAt } from '../../state/mvcc/index.ts'
import { ValueSpool } from './value-spool.ts'

const PAGE_KEYS = 1000
const PAGE_BYTES = 4 * 1024 * 1024

/** A key's version, whose value lies in the spool. */
type SpooledVersion = Pick<KeyValue, 'createRevision' | 'modRevision' | 'version' | 'lease'> & {
  readonly offset: number
  readonly length: number
}

/** By latin1 key. */
type LiveKeys = Map<string, SpooledVersion>

/**
 * The history of a span of keys in a backup. A backup is ordered by revision, so each read scans it
 * from its start. It checks no permissions, because the file itself shows all keys.
 */
export class BackedUpKeys implements ArchivedKeys {
  readonly first: number
  readonly last: number
  readonly sharedUntil: number
  readonly #history: BackupHistory
  readonly #span: KeySpan
  readonly #spool = new ValueSpool()
  /** A rewind reads the same revision several times. */
  #state: { readonly revision: number; readonly keys: LiveKeys } | undefined

  /** It ends at the revision `until`, if the backup has more. */
  constructor(
    history: BackupHistory & { readonly sharedUntil: number },
    span: KeySpan,
    until: number,
  ) {
    this.#history = history
    this.#span = span
    this.first = Math.max(history.compactRevision, 1)
    this.last = Math.min(history.revision, until)
    this.sharedUntil = history.sharedUntil
  }

  revisionAt(time: number): number | HistoryPoint | undefined {
    const found = revisionAt(this.#history, time, Date.now())
    if (found.revision !== undefined) return found.revision
    const firstTime = this.#history.stamps.runOf(this.first)?.time
    return firstTime !== undefined && time < firstTime
      ? { revision: this.first, time: firstTime }
      : found.next
  }

  async timeOf(revision: number): Promise<number | undefined> {
    return revision > this.last ? undefined : this.#stampOf(revision).time
  }

  async *keysAt(revision: number): AsyncGenerator<readonly KeyValue[], void, void> {
    if (this.#state?.revision !== revision) {
      const keys: LiveKeys = new Map()
      for (const write of this.#writesUntil(revision)) this.#apply(keys, write)
      this.#state = { revision, keys: new Map([...keys].toSorted(([a], [b]) => (a < b ? -1 : 1))) }
    }
    let page: KeyValue[] = []
    let bytes = 0
    for (const [key, version] of this.#state.keys) {
      page.push(this.#read(key, version))
      bytes += key.length + version.length
      if (page.length < PAGE_KEYS && bytes < PAGE_BYTES) continue
      yield page
      page = []
      bytes = 0
    }
    if (page.length > 0) yield page
  }

  async *changes(after: number, until: number): AsyncGenerator<StampedRevision, void, void> {
    const keys: LiveKeys = new Map()
    let open: (StampedRevision & { readonly events: WatchEvent[] }) | undefined
    for (const write of this.#writesUntil(until)) {
      const revision = write.main
      if (revision > after) {
        if (open?.revision !== revision) {
          if (open !== undefined) yield open
          open = { type: 'events', revision, ...this.#stampOf(revision), events: [] }
        }
        open.events.push(this.#eventOf(keys, write))
      }
      this.#apply(keys, write)
    }
    if (open !== undefined) yield open
  }

  async close(): Promise<void> {
    this.#spool.close()
    await this.#history.close()
  }

  *#writesUntil(revision: number): Generator<BackupKeyWrite, void, void> {
    for (const write of this.#history.backup.writes()) {
      if (write.main > revision) return
      if (isInSpan(write.kv.key, this.#span)) yield write
    }
  }

  #apply(keys: LiveKeys, { isDelete, kv }: BackupKeyWrite): void {
    const { createRevision, modRevision, version, lease, value } = kv
    const key = bytesToLatin1(kv.key)
    if (isDelete) return void keys.delete(key)
    const offset = this.#spool.add(value)
    keys.set(key, { createRevision, modRevision, version, lease, offset, length: value.length })
  }

  #eventOf(keys: LiveKeys, { main, isDelete, kv }: BackupKeyWrite): WatchEvent {
    const key = bytesToLatin1(kv.key)
    const before = keys.get(key)
    return {
      type: isDelete ? 'delete' : 'put',
      kv: new KeyValue({ ...kv, modRevision: main }),
      previous: before && this.#read(key, before),
    }
  }

  #read(key: string, version: SpooledVersion): KeyValue {
    const value = this.#spool.read(version.offset, version.length)
    return new KeyValue({ ...version, key: latin1ToBytes(key), value })
  }

  #stampOf(revision: number): Pick<StampedRevision, 'time' | 'user'> {
    const run = this.#history.stamps.runOf(revision)
    if (run === undefined || run.isUpperBound) return { time: undefined, user: undefined }
    return { time: run.time, user: run.user || undefined }
  }
}
