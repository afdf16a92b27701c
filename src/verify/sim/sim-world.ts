import { assert, crc32c, latin1ToBytes, seededRandom } from '../../base/index.ts'
import type { Clock, Random } from '../../base/index.ts'
import { SimClock } from './sim-clock.ts'
import { SimNetworkFabric } from './network/sim-network-fabric.ts'
import { WORLD_DEFAULTS } from './options.ts'
import type { SimNetworkConditions, SimWorldOptions } from './options.ts'
import { SimEventScheduler } from './sim-event-scheduler.ts'
import { SimFailure } from './sim-failure.ts'
import { SimProcessWithDisk } from './members/sim-process-with-disk.ts'
import { SimRunTrace } from './sim-run-trace.ts'

/**
 * The number of events between yields to Node's event loop, which reports unhandled rejections. It
 * is small because such a rejection would end a real process at once.
 */
const BREATHE_EVERY = 16
/** Trace lines in the text of a failure. */
const RECENT_LINES = 40

/** A new world; all of its randomness comes from `seed`. */
export function createWorld(seed: number, options: Partial<SimWorldOptions> = {}): SimWorld {
  return new SimWorld(seed, { ...WORLD_DEFAULTS, ...options })
}

/**
 * A simulated world for whole members: virtual time, and a network and disks with seeded faults.
 * Members use promises as in production. All microtasks drain between two events, so the host
 * machine cannot affect the order. Only `runFor`, `runUntil` and `settle` advance time.
 */
export class SimWorld {
  readonly seed: number
  /** For the world's own decisions, such as a schedule of faults. */
  readonly random: Random
  /** A clock that no crash or pause affects, for fault schedules and judges. */
  readonly clock: Clock
  readonly trace: SimRunTrace
  readonly #options: SimWorldOptions
  readonly #scheduler = new SimEventScheduler()
  readonly #fabric: SimNetworkFabric
  readonly #members = new Map<string, SimProcessWithDisk>()
  /** The active changes to network conditions, oldest first. */
  readonly #weather = new Set<Partial<SimNetworkConditions>>()
  #failure: { readonly error: unknown } | undefined

  constructor(seed: number, options: SimWorldOptions) {
    this.seed = seed
    this.#options = options
    this.random = this.#randomOf('world')
    this.clock = new SimClock(this.#scheduler, undefined)
    this.trace = new SimRunTrace(options.traceLinesMax)
    this.#fabric = new SimNetworkFabric(
      this.#scheduler,
      options,
      this.#randomOf('network'),
      this.trace,
    )
  }

  /** How many events have happened. */
  get events(): number {
    return this.#scheduler.events
  }

  /** Adds a process with an empty disk; `start` runs it. */
  addMember(name: string): SimProcessWithDisk {
    assert(!this.#members.has(name), 'each member of a world has a name of its own')
    const member = new SimProcessWithDisk(name, this.#seedOf(name), {
      scheduler: this.#scheduler,
      fabric: this.#fabric,
      options: this.#options,
      note: (text) => this.note(text),
      fail: (error) => {
        this.#failure ??= { error }
      },
    })
    this.#members.set(name, member)
    return member
  }

  member(name: string): SimProcessWithDisk {
    const member = this.#members.get(name)
    assert(member !== undefined, `the world has a member ${name}`)
    return member
  }

  /** Blocks all traffic between the groups. Members in no group are unaffected. */
  partition(groups: readonly (readonly string[])[]): void {
    this.note(`partition ${groups.map((group) => group.join(',')).join(' | ')}`)
    this.#fabric.topology.partition(groups)
    this.#fabric.changed()
  }

  /** Blocks traffic from `from` to `to`, but not in the other direction. */
  cut(from: string, to: string): void {
    this.note(`cut ${from}>${to}`)
    this.#fabric.topology.cut(from, to)
    this.#fabric.changed()
  }

  /** Undoes one {@link cut}. */
  mend(from: string, to: string): void {
    this.note(`mend ${from}>${to}`)
    this.#fabric.topology.mend(from, to)
    this.#fabric.changed()
  }

  /** Blocks connections that `from` open to `to`, until the returned function is called. */
  firewall(from: readonly string[], to: string): () => void {
    this.note(`firewall at ${to}`)
    const remove = this.#fabric.topology.firewall(from, to)
    this.#fabric.changed()
    return () => {
      this.note(`no firewall at ${to}`)
      remove()
      this.#fabric.changed()
    }
  }

  /** Changes network conditions until the returned function is called. Changes can overlap. */
  setWeather(change: Partial<SimNetworkConditions>): () => void {
    this.#weather.add(change)
    this.#noteWeather()
    return () => {
      if (this.#weather.delete(change)) this.#noteWeather()
    }
  }

  /** Ends all network faults. */
  heal(): void {
    this.note('heal')
    this.#fabric.topology.heal()
    this.#weather.clear()
    this.#noteWeather()
    this.#fabric.changed()
  }

  /** Adds a line to the trace, with the time. */
  note(text: string): void {
    this.trace.line(`${this.clock.now().toFixed(3)} ${text}`)
  }

  #noteWeather(): void {
    let weather: SimNetworkConditions = this.#options
    for (const change of this.#weather) weather = { ...weather, ...change }
    this.#fabric.weather = weather
    this.note(`weather ${JSON.stringify([...this.#weather])}`)
  }

  /** Lets `milliseconds` of virtual time pass. */
  async runFor(milliseconds: number): Promise<void> {
    const until = this.clock.now() + milliseconds
    await this.#run(until, () => false)
    this.#scheduler.advanceTo(until)
  }

  /**
   * Lets time pass until `predicate`, asked after every event, holds. Throws after `limitMs`, with
   * `what` it has waited for, or else with the predicate's source.
   */
  async runUntil(predicate: () => boolean, limitMs = 60_000, what?: string): Promise<void> {
    if (await this.#run(this.clock.now() + limitMs, predicate)) return
    throw this.#failed(`waited ${limitMs} ms in vain for ${what ?? String(predicate)}`)
  }

  /** Lets time pass until `promise` settles, and returns its value. Throws as `runUntil` does. */
  async settle<Value>(
    promise: PromiseLike<Value>,
    limitMs = 60_000,
    what = 'a promise to settle',
  ): Promise<Value> {
    const state = { settled: false }
    const done = (): void => {
      state.settled = true
    }
    const awaited = Promise.resolve(promise)
    awaited.then(done, done)
    await this.runUntil(() => state.settled, limitMs, what)
    return awaited
  }

  async #run(until: number, predicate: () => boolean): Promise<boolean> {
    await atRest()
    while (!predicate()) {
      if (!this.#step(until)) return false
      await atRest()
      if (this.#scheduler.events % BREATHE_EVERY === 0) await breathe()
      if (this.#failure !== undefined) throw this.#failed('a member failed', this.#failure.error)
    }
    return true
  }

  #step(until: number): boolean {
    try {
      return this.#scheduler.step(until)
    } catch (error) {
      throw this.#failed('a member threw', error)
    }
  }

  #failed(what: string, cause?: unknown): SimFailure {
    const reason = cause instanceof Error ? `: ${cause.stack ?? cause.message}` : ''
    const trace = this.trace.recent(this.#options.traceLinesMax)
    const recent = trace.slice(-RECENT_LINES).join('\n')
    const message = `seed ${this.seed}, at ${this.clock.now()} ms: ${what}${reason}`
    return new SimFailure(`${message}\n${recent}`, trace)
  }

  /** A separate random stream per user, so that one user's draws do not shift another's. */
  #randomOf(what: string): Random {
    return seededRandom(this.#seedOf(what))
  }

  #seedOf(what: string): number {
    return crc32c(latin1ToBytes(what), this.seed)
  }
}

/** Resolves once all microtasks have run: Node drains them before the next tick. */
function atRest(): Promise<void> {
  return new Promise((resolve) => {
    process.nextTick(resolve)
  })
}

/** Yields to Node's event loop. */
function breathe(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve)
  })
}
