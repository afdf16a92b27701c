/** A token that is used again within this time keeps its place among the others. */
const PLACE_MS = 1_000
/** Of more logins the one that was used least recently is over. */
const LOGINS_MAX = 100_000

interface Login {
  readonly user: string
  /** When the token was used last, to within {@link PLACE_MS}. */
  usedMs: number
}

/**
 * Who is logged in by a simple token. Each member learns all logins from the log and lets them end
 * by its own clock; they are not stored: a member that starts, or gets its state from another, asks
 * for a new login (etcd). Nothing that is applied depends on them.
 */
export class Logins {
  /** By token: those that were used least recently first. */
  readonly #logins = new Map<string, Login>()
  /** Goes along with the map: whoever begins at its front again passes all who have left there. */
  #order = this.#logins.keys()
  /** Where `#order` stands, while that token is in its place. */
  #first: string | undefined
  #nowMs = 0
  /** Nobody has said yet what time it is. */
  #timeless = true

  get size(): number {
    return this.#logins.size
  }

  /** The user has logged in. */
  begin(token: string, user: string): void {
    this.#logins.set(token, { user, usedMs: this.#nowMs })
    if (this.#logins.size <= LOGINS_MAX) return
    const idlest = this.#idlest()
    if (idlest !== undefined) this.#end(idlest)
  }

  /**
   * Whose token this is; its time runs anew. How long the look-up takes tells nothing of how near a
   * guess came: the map goes by a hash of the whole token, with a seed of this process.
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

  /** All logins of the user are over. */
  endOf(user: string): void {
    for (const [token, login] of this.#logins) {
      if (login.user === user) this.#end(token)
    }
  }

  endAll(): void {
    this.#logins.clear()
    this.#first = undefined
  }

  /** It is `nowMs` by now: logins that nobody used for `ttlMs` are over. To be told often. */
  pass(nowMs: number, ttlMs: number): void {
    // What was applied since the start, or since the state was received, is of now.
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

  /** The token that was used least recently; undefined where nobody is logged in. */
  #idlest(): string | undefined {
    if (this.#first !== undefined || this.#logins.size === 0) return this.#first
    let next = this.#order.next()
    // Once at the end, it stays there.
    if (next.done === true) next = (this.#order = this.#logins.keys()).next()
    return (this.#first = next.value)
  }

  #end(token: string): void {
    this.#logins.delete(token)
    if (token === this.#first) this.#first = undefined
  }
}
