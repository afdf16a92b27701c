/** Tracks which members can reach which, by name and per direction. */
export class SimNetworkTopology {
  /** The number of cuts per direction. Faults overlap, and each undoes only its own cut. */
  readonly #cuts = new Map<string, number>()
  readonly #firewalls = new Set<{ readonly from: readonly string[]; readonly to: string }>()

  /** Blocks traffic from `from` to `to`, but not in the other direction. */
  cut(from: string, to: string): void {
    const way = `${from}>${to}`
    this.#cuts.set(way, (this.#cuts.get(way) ?? 0) + 1)
  }

  /** Undoes one cut, unless `heal` has already removed it. */
  mend(from: string, to: string): void {
    const way = `${from}>${to}`
    const left = (this.#cuts.get(way) ?? 0) - 1
    if (left > 0) this.#cuts.set(way, left)
    else this.#cuts.delete(way)
  }

  /** Blocks all traffic between the groups. Members in no group are unaffected. */
  partition(groups: readonly (readonly string[])[]): void {
    for (const group of groups) {
      for (const other of groups) {
        if (group === other) continue
        for (const from of group) for (const to of other) this.cut(from, to)
      }
    }
  }

  /**
   * Connections that one of `from` opens to `to` carry nothing, until the returned function is
   * called. Connections that `to` opens work in both directions.
   */
  firewall(from: readonly string[], to: string): () => void {
    const firewall = { from, to }
    this.#firewalls.add(firewall)
    return () => void this.#firewalls.delete(firewall)
  }

  /** Whether a firewall blocks connections that `from` opens to `to`. */
  blocks(from: string, to: string): boolean {
    for (const each of this.#firewalls) if (each.to === to && each.from.includes(from)) return true
    return false
  }

  heal(): void {
    this.#cuts.clear()
    this.#firewalls.clear()
  }

  reaches(from: string, to: string): boolean {
    return this.#cuts.size === 0 || !this.#cuts.has(`${from}>${to}`)
  }

  /** Whether a connection that `from` opens to `to` works in both directions. */
  connects(from: string, to: string): boolean {
    return this.reaches(from, to) && this.reaches(to, from) && !this.blocks(from, to)
  }
}
