import { EMPTY_BYTES, type PastTimeSelector } from '../../base/index.ts'
import { method } from '../../proto/index.ts'
import type { KeyWrite, RevisionAtResponse, Stamp } from '../../proto/index.ts'
import type { RequestOptions, RetryingCaller } from '../calls/retrying-caller.ts'
import { ClientError, CompactedError, isCompacted, unlessUnimplemented } from '../error.ts'
import type { KeyValue } from '../key-value.ts'
import type { Keys, KeySpan } from '../keys.ts'
import { pages } from '../pages.ts'
import { callRange, type RangeCallOptions, type RangeResult } from '../range.ts'
import { RevisionBatcher } from '../revision-batcher.ts'
import { Watch } from '../watch.ts'
import { callWire } from '../calls/wire-call.ts'

const revisionAtMethod = method('keelson.past.Past', 'RevisionAt')
const stampsMethod = method('keelson.past.Past', 'Stamps')

/** Reaches back before 1970, and still fits the request. */
const AGO_MS_MAX = 1e14
/** The store counts all remaining keys for each page of an old revision, so pages are long. */
const PAGE_KEYS_MAX = 10_000

/** The reads that the past needs, for one span of keys and with one call's options. */
export class StoreReader {
  readonly caller: RetryingCaller
  readonly span: KeySpan
  readonly options: RequestOptions

  constructor(caller: RetryingCaller, span: KeySpan, { signal, timeoutMs }: RequestOptions) {
    this.caller = caller
    this.span = span
    this.options = { signal, timeoutMs }
  }

  range(keys: Keys, options: RangeCallOptions): Promise<RangeResult> {
    return callRange(this.caller, keys, { ...options, ...this.options })
  }

  pages(revision: number, span: KeySpan = this.span): AsyncGenerator<readonly KeyValue[]> {
    return pages(this, span, revision, { pageKeysMax: PAGE_KEYS_MAX })
  }

  watch(startRevision: number, span: KeySpan = this.span): Watch {
    const options = { startRevision, previous: true, signal: this.options.signal }
    return new Watch(this.caller, span, options, new RevisionBatcher(startRevision))
  }

  /** The store's revision. Rejects if the user may not read the span. */
  async latest(): Promise<number> {
    return (await this.range(this.span, { countOnly: true })).revision
  }

  /** Undefined if the server has no times. Without a time, only its limits are of use. */
  async revisionAt(when: PastTimeSelector | undefined): Promise<RevisionAtResponse | undefined> {
    const request = {
      // 0 would mean that no time is given.
      time: when?.type === 'time' ? Math.max(Math.floor(when.time), 1) : 0,
      agoMs: when?.type === 'ago' ? Math.min(Math.ceil(when.milliseconds), AGO_MS_MAX) : 0,
    }
    const options = { ...this.options, kind: 'read' } as const
    return callWire(this.caller, revisionAtMethod, request, options).catch(unlessUnimplemented)
  }

  /** One stamp for each write, or none at all if the server has no times. */
  async stamps(writes: readonly KeyWrite[]): Promise<readonly Stamp[]> {
    const options = { ...this.options, kind: 'read' } as const
    const asking = callWire(this.caller, stampsMethod, { writes }, options)
    return (await asking.catch(unlessUnimplemented))?.stamps ?? []
  }

  async timeOf(revision: number): Promise<number | undefined> {
    const [stamp] = await this.stamps([{ revision, key: EMPTY_BYTES }])
    return stamp?.time || undefined
  }

  /** The oldest revision that can be read. etcd tells it only to a watch that starts too early. */
  async oldestRevision(): Promise<number> {
    try {
      await this.range(this.span, { revision: 1, countOnly: true })
      return 1
    } catch (error) {
      if (!isCompacted(error)) throw error
    }
    const watch = this.watch(1)
    const { clock, defaults } = this.caller
    const limit = clock.after(this.options.timeoutMs ?? defaults.timeoutMs, () => watch.close())
    try {
      for await (const message of watch) if (message.type === 'events') break
    } catch (error) {
      if (error instanceof CompactedError) return error.compactRevision
      throw error
    } finally {
      limit.cancel()
    }
    throw new ClientError('unavailable', 'the store did not tell up to where it is compacted')
  }
}
