/** A token that is used again within this time is not moved in the LRU order. */
const PLACE_MS = 1_000
/** Beyond this many logins, the least recently used one is dropped. */
const LOGINS_MAX = 100_000

interface SimpleTokenLogin {
  readonly user: string
  /** When the token was used last, to within {@link PLACE_MS}. */
  usedMs: number
}

/**
 * The simple-token logins. Each member learns all logins from the log and expires them by its own
 * clock. They are not stored: as in etcd, clients log in again after a member restarts or installs
 * a snapshot. Apply never depends on them.
 */
export class TokenLogins {
  /** By token, least recently used first. */
  readonly #logins = new Map<string, SimpleTokenLogin>()
  /** A long-lived iterator. A new one would have to skip every deleted entry at the map's front. */
  #order = this.#logins.keys()
  /** The token that `#order` returned last, until that token is moved or removed. */
  #first: string | undefined
  #nowMs = 0
  /** True until `pass` first supplies the time. */
  #timeless = true

  get size(): number {
    return this.#logins.size
  }

  /** Registers a login. */
  begin(token: string, user: string): void {
    this.#logins.set(token, { user, usedMs: this.#nowMs })
    if (this.#logins.size <= LOGINS_MAX) return
    const idlest = this.#idlest()
    if (idlest !== undefined) this.#end(idlest)
  }

  /**
   * Returns the token's user and renews the token. The lookup time does not leak how close a guess
   * was, because the map hashes the whole token with a per-process seed.
   */
  userOf(token: string): string | undefined {
    const login = this.#logins.get(token)
    if (login === undefined) return undefined
    if (this.#nowMs - login.usedMs >= PLACE_MS) {
      login.usedMs = this.#nowMs
      this.#end(token)
      this.#logins.set(token, login)
    }
    return login.user
  }

  /** Ends all logins of the user. */
  endOf(user: string): void {
    for (const [token, login] of this.#logins) {
      if (login.user === user) this.#end(token)
    }
  }

  endAll(): void {
    this.#logins.clear()
    this.#first = undefined
  }

  /** Advances the time, and expires the logins that were unused for `ttlMs`. Call it often. */
  pass(nowMs: number, ttlMs: number): void {
    // Logins applied before the time was known count as new.
    if (this.#timeless) for (const login of this.#logins.values()) login.usedMs = nowMs
    this.#timeless = false
    this.#nowMs = nowMs
    for (;;) {
      const token = this.#idlest()
      const { usedMs = nowMs } = this.#logins.get(token ?? '') ?? {}
      if (token === undefined || nowMs - usedMs < ttlMs + PLACE_MS) return
      this.#end(token)
    }
  }

  /** The least recently used token; undefined if there are no logins. */
  #idlest(): string | undefined {
    if (this.#first !== undefined || this.#logins.size === 0) return this.#first
    let next = this.#order.next()
    // A finished iterator does not see later entries.
    if (next.done === true) next = (this.#order = this.#logins.keys()).next()
    return (this.#first = next.value)
  }

  #end(token: string): void {
    this.#logins.delete(token)
    if (token === this.#first) this.#first = undefined
  }
}
