import type { Clock } from '../../../base/index.ts'

const OWNERS_MAX = 512
const KEYS_MAX = 48
const KEY_LENGTH_MAX = 500
const KEPT_MS = 360_000

/** The latest values of some keys for each pod. One pod cannot push out those of another. */
export class RecentValuesByPod<Value> {
  readonly #clock: Clock
  readonly #owners = new Map<string, Map<string, { readonly value: Value; readonly at: number }>>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  add(owner: string, key: string, value: Value): void {
    const own = this.#owners.get(owner) ?? new Map()
    setNewest(this.#owners, owner, own, OWNERS_MAX)
    setNewest(own, key.slice(0, KEY_LENGTH_MAX), { value, at: this.#clock.wallTime() }, KEYS_MAX)
  }

  /** The newest first. They outlast the longest back-off of a container. */
  of(owner: string, since = 0): readonly (readonly [key: string, value: Value])[] {
    const oldest = Math.max(since, this.#clock.wallTime() - KEPT_MS)
    return [...(this.#owners.get(owner) ?? [])]
      .filter(([, { at }]) => at >= oldest)
      .map(([key, { value }]) => [key, value] as const)
      .toReversed()
  }
}

function setNewest<Value>(map: Map<string, Value>, key: string, value: Value, most: number): void {
  map.delete(key)
  const [oldest = key] = map.set(key, value).keys()
  if (map.size > most) map.delete(oldest)
}
