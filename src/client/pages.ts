import type { RequestOptions } from './calls/retrying-caller.ts'
import { ClientError, isCompacted } from './error.ts'
import type { KeyValue } from './key-value.ts'
import type { KeySpan } from './keys.ts'
import type { RangeCallOptions, RangeResult } from './range.ts'

const FIRST_PAGE_KEYS = 10
const PAGE_KEYS_MAX = 1000
/** The size that a page aims at. */
const PAGE_BYTES = 4 * 1024 * 1024
/** Timeouts lower that aim down to this. */
const PAGE_BYTES_MIN = 64 * 1024
/** A larger reply is dropped at its header, unless it is a single key-value. */
const REPLY_BYTES_MAX = 2 * PAGE_BYTES

const ZERO = Uint8Array.of(0)

/** The store counts all remaining keys for each page, so a read of a whole span takes long ones. */
const WHOLE_SPAN_PAGE_KEYS_MAX = 10_000
/** Attempts to read a whole span before a compaction removes its revision. */
const WHOLE_SPAN_ATTEMPTS = 3

interface RangeReader {
  range(keys: KeySpan, options: RangeCallOptions): Promise<RangeResult>
}

/** Options of {@link pages}. */
export interface PagesOptions extends RequestOptions {
  readonly keysOnly?: boolean
  /** The most keys of a page. Default: 1,000. */
  readonly pageKeysMax?: number
}

/**
 * Yields all keys of a span at one revision, in pages of about 4 MiB. A page exceeds 8 MiB only if
 * it is a single key-value. After a timeout, the read is tried again with a smaller page.
 */
export async function* pages(
  client: RangeReader,
  { key, rangeEnd }: KeySpan,
  revision: number,
  { pageKeysMax = PAGE_KEYS_MAX, ...options }: PagesOptions = {},
): AsyncGenerator<readonly KeyValue[], void, void> {
  const size = new RangePageSizer(pageKeysMax)
  for (let start = key; ;) {
    const { limit, replyBytesMax } = size
    const page = await client
      .range({ key: start, rangeEnd }, { ...options, revision, limit, replyBytesMax })
      .catch((error: unknown) => size.shrink(error))
    if (page === undefined) continue
    const last = page.kvs.at(-1)
    if (last === undefined) return
    yield page.kvs
    if (!page.more) return
    start = Buffer.concat([last.key, ZERO])
    size.adapt(page.kvs)
  }
}

/** Reads all keys of a span at the store's present revision, in pages. */
export async function readSpan(
  client: RangeReader,
  span: KeySpan,
  options: RequestOptions = {},
): Promise<Pick<RangeResult, 'revision' | 'kvs'>> {
  for (let attempt = 1; ; attempt++) {
    const { revision, kvs, more } = await client.range(span, { ...options, limit: 1 })
    if (!more) return { revision, kvs }
    try {
      const paging = { ...options, pageKeysMax: WHOLE_SPAN_PAGE_KEYS_MAX }
      const all: KeyValue[] = []
      for await (const page of pages(client, span, revision, paging)) all.push(...page)
      return { revision, kvs: all }
    } catch (error) {
      if (!isCompacted(error) || attempt === WHOLE_SPAN_ATTEMPTS) throw error
    }
  }
}

/** etcd limits a range only by key count, so the count is estimated from the previous page. */
class RangePageSizer {
  limit = FIRST_PAGE_KEYS
  #bytes = PAGE_BYTES
  readonly #keysMax: number

  constructor(keysMax: number) {
    this.#keysMax = keysMax
    this.limit = Math.min(this.limit, keysMax)
  }

  get replyBytesMax(): number | undefined {
    return this.limit > 1 ? REPLY_BYTES_MAX : undefined
  }

  adapt(kvs: readonly KeyValue[]): void {
    const bytes = kvs.reduce((sum, kv) => sum + kv.key.length + kv.value.length, 1)
    const fitting = Math.ceil((this.#bytes * kvs.length) / bytes)
    // Gradual growth avoids asking again for the large values that have just been refused.
    this.limit = Math.min(fitting, 4 * this.limit, this.#keysMax)
  }

  /** Rethrows `error` if a smaller page cannot help. */
  shrink(error: unknown): undefined {
    if (!(error instanceof ClientError) || this.limit === 1) throw error
    if (error.status === 'ResourceExhausted') {
      this.limit = Math.ceil(this.limit / 16)
    } else if (error.code === 'unavailable' && error.status === 'DeadlineExceeded') {
      // Straight to one key, so that a cluster that is down costs only one more timeout.
      this.limit = 1
      this.#bytes = Math.max(this.#bytes / 4, PAGE_BYTES_MIN)
    } else throw error
  }
}
