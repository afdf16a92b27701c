import type { Clock } from '../../base/index.ts'

/** A lookup that takes longer than this is slow. */
export const SLOW_LOOKUP_MS = 300
/** The names that are remembered. The one that was looked up longest ago is forgotten first. */
const NAMES_MAX = 1000
/** The resolver answered, and the answer is that there is no such record. */
const NO_RECORD = new Set<unknown>(['ENOTFOUND', 'ENODATA'])

interface RunningDnsLookup<Answer> {
  readonly answer: Promise<Answer>
  /** Resolves if the lookup turns out to be slow. */
  readonly slow: Promise<void>
}

interface DnsLookupCacheEntry<Answer> {
  running?: RunningDnsLookup<Answer> | undefined
  /** Unset once the resolver has denied the name. */
  last?: { readonly answer: Answer; readonly at: number } | undefined
  /** Whether the last lookup got no reply. */
  isUnanswered?: boolean
}

/**
 * DNS lookups that bear a slow or dead name server.
 *
 * `getaddrinfo` cannot be cancelled, and blocks a thread of the pool that LevelDB uses too. libuv
 * runs two such calls at a time and queues the rest. So a name has at most one lookup, which
 * outlives a caller that gives up, and all names that get no reply take turns on one thread.
 */
export class SharedLookups<Answer> {
  readonly #clock: Pick<Clock, 'now' | 'after'>
  readonly #names = new Map<string, DnsLookupCacheEntry<Answer>>()
  /** The end of the queue of unanswered names. */
  #turn: Promise<unknown> = Promise.resolve()

  constructor(clock: Pick<Clock, 'now' | 'after'>) {
    this.#clock = clock
  }

  /**
   * Runs `resolve`, or joins the running lookup of `key`. If that is slow or gets no reply, the
   * result is the previous answer, provided that it is at most `staleMsMax` old.
   */
  async get(key: string, staleMsMax: number, resolve: () => Promise<Answer>): Promise<Answer> {
    const name = this.#remember(key)
    const { answer, slow } = (name.running ??= this.#start(name, resolve))
    const fresh = await Promise.race([answer, slow]).catch(() => undefined)
    if (fresh !== undefined) return fresh
    const { last } = name
    return last !== undefined && this.#clock.now() - last.at <= staleMsMax ? last.answer : answer
  }

  #remember(key: string): DnsLookupCacheEntry<Answer> {
    const name = this.#names.get(key) ?? {}
    this.#names.delete(key)
    this.#names.set(key, name)
    const [oldest = key] = this.#names.keys()
    if (this.#names.size > NAMES_MAX) this.#names.delete(oldest)
    return name
  }

  #start(
    name: DnsLookupCacheEntry<Answer>,
    resolve: () => Promise<Answer>,
  ): RunningDnsLookup<Answer> {
    const reply = name.isUnanswered ? this.#inTurn(resolve) : resolve()
    const slow = Promise.withResolvers<void>()
    const timer = this.#clock.after(SLOW_LOOKUP_MS, () => slow.resolve())
    const answer = this.#record(name, reply).finally(() => {
      timer.cancel()
      name.running = undefined
    })
    return { answer, slow: slow.promise }
  }

  #inTurn(resolve: () => Promise<Answer>): Promise<Answer> {
    const reply = this.#turn.then(resolve)
    this.#turn = reply.catch(() => undefined)
    return reply
  }

  async #record(name: DnsLookupCacheEntry<Answer>, reply: Promise<Answer>): Promise<Answer> {
    try {
      const answer = await reply
      name.last = { answer, at: this.#clock.now() }
      name.isUnanswered = false
      return answer
    } catch (error) {
      name.isUnanswered = !NO_RECORD.has((error as NodeJS.ErrnoException).code)
      if (!name.isUnanswered) name.last = undefined
      throw error
    }
  }
}
