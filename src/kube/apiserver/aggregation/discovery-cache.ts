import type { Clock } from '../../../base/index.ts'
import type { ForeignServers } from './remote-servers.ts'
import type { ForeignVersion } from './api-services.ts'

interface Known<T> {
  readonly version: ForeignVersion
  readonly askedAt: number
  readonly answer: Promise<T>
}

/** Asks for a version, with the last answer at hand; never rejects. */
type Ask<T> = (version: ForeignVersion, before: T | undefined) => Promise<T>

const KEPT_MS = 10_000

/** What others say of each version that they serve: asked when it is wanted, and kept a while. */
export class ForeignAnswers<T> {
  readonly #servers: ForeignServers
  readonly #clock: Pick<Clock, 'now'>
  readonly #ask: Ask<T>
  #known: ReadonlyMap<string, Known<T>> = new Map()

  constructor(servers: ForeignServers, clock: Pick<Clock, 'now'>, ask: Ask<T>) {
    this.#servers = servers
    this.#clock = clock
    this.#ask = ask
  }

  /** All, the preferred first; never rejects, and waits a few seconds at most. */
  async all(): Promise<readonly T[]> {
    // What is served no more is forgotten.
    this.#known = new Map(this.#servers.versions.all.map((one) => [one.apiVersion, this.#of(one)]))
    return Promise.all([...this.#known.values()].map(({ answer }) => answer))
  }

  #of(version: ForeignVersion): Known<T> {
    const before = this.#known.get(version.apiVersion)
    const askedAt = this.#clock.now()
    if (before?.version === version && askedAt - before.askedAt < KEPT_MS) return before
    const ask = async (): Promise<T> => this.#ask(version, await before?.answer)
    return { version, askedAt, answer: ask() }
  }
}
