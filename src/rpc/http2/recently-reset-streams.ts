/** The number of ids kept. */
const KEPT = 2048

/** The streams that this side reset recently. Frames still in flight for them are not errors. */
export class RecentlyResetStreams {
  readonly #ids = new Set<number>()

  has(id: number): boolean {
    return this.#ids.has(id)
  }

  add(id: number): void {
    this.#ids.add(id)
    if (this.#ids.size <= KEPT) return
    const [oldest = id] = this.#ids
    this.#ids.delete(oldest)
  }
}
