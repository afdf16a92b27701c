import { crc32c } from '../../../base/index.ts'
import type { PeerHandler, Random, Timer } from '../../../base/index.ts'
import type { Life } from '../life.ts'
import type { Weather, WorldOptions } from '../options.ts'
import type { Scheduler } from '../scheduler.ts'
import { Topology } from './topology.ts'
import type { Trace } from '../trace.ts'

/** A listening address. It closes explicitly or when its process ends. */
export interface Listener {
  readonly life: Life
  readonly handler: PeerHandler
  readonly urls: readonly string[]
  open: boolean
}

/** A link or call, which breaks when its two ends lose contact. */
export interface Conduit {
  readonly near: Life
  /** The other end; undefined while there is none. */
  readonly far: Listener | undefined
  /** The time at which the ends lost contact. */
  silentSince: number | undefined
  /** Called in the near process when the connection to `far` breaks. */
  broken(): void
  /** Called when the near process ends. */
  orphaned(): void
}

/**
 * The network of a world: addresses, topology and delays. It carries single packets, from which
 * link.ts and exchange.ts build links and calls.
 */
export class Fabric {
  readonly scheduler: Scheduler
  readonly options: WorldOptions
  readonly topology = new Topology()
  /** The current network conditions. */
  weather: Weather
  readonly #random: Random
  readonly #trace: Trace
  readonly #listeners = new Map<string, Listener>()
  readonly #conduits = new Set<Conduit>()

  constructor(scheduler: Scheduler, options: WorldOptions, random: Random, trace: Trace) {
    this.scheduler = scheduler
    this.options = options
    this.weather = options
    this.#random = random
    this.#trace = trace
  }

  get now(): number {
    return this.scheduler.now
  }

  /** Listens on `urls`. Returns undefined if one is in use. */
  listen(life: Life, urls: readonly string[], handler: PeerHandler): Listener | undefined {
    if (urls.some((url) => this.#listeners.get(url)?.open === true)) return undefined
    const listener: Listener = { life, handler, urls, open: true }
    for (const url of urls) this.#listeners.set(url, listener)
    return listener
  }

  /** Closes a listener and breaks its connections. */
  unlisten(listener: Listener): void {
    listener.open = false
    this.changed()
  }

  /** Ends a process and closes its listeners and connections, as the kernel would. */
  endLife(life: Life): void {
    life.end()
    for (const listener of this.#listeners.values())
      if (listener.life === life) listener.open = false
    for (const conduit of this.#conduits) {
      if (conduit.near !== life) continue
      this.#conduits.delete(conduit)
      conduit.orphaned()
    }
    this.changed()
  }

  /**
   * The first listener on `urls` that `life` can reach. `orAsleep` includes paused processes, for
   * which the kernel still accepts connections.
   */
  find(life: Life, urls: readonly string[], orAsleep = false): Listener | undefined {
    for (const url of urls) {
      const listener = this.#listeners.get(url)
      if (listener?.open !== true || (listener.life.paused && !orAsleep)) continue
      if (this.topology.connects(life.name, listener.life.name)) return listener
    }
    return undefined
  }

  /** Whether any process listens on one of `urls`, reachable or not. */
  isServed(urls: readonly string[]): boolean {
    return urls.some((url) => this.#listeners.get(url)?.open === true)
  }

  latency(): number {
    const { lateMs, lateRate, latencyMs } = this.weather
    const [min, max] = latencyMs
    const late = this.chance(lateRate) ? lateMs * this.#random.next() : 0
    return min + this.#random.next() * (max - min) + late
  }

  /** Returns true with probability `rate`. A rate of 0 consumes no randomness. */
  chance(rate: number): boolean {
    return rate > 0 && this.#random.next() < rate
  }

  after(milliseconds: number, life: Life | undefined, fire: () => void): Timer {
    return this.scheduler.after(milliseconds, life, fire)
  }

  /** Monitors a conduit, and breaks it when its ends lose contact. */
  watch(conduit: Conduit): void {
    this.#conduits.add(conduit)
    this.#check(conduit)
  }

  unwatch(conduit: Conduit): void {
    this.#conduits.delete(conduit)
  }

  /** Rechecks all conduits. Call it after any change of topology, pauses or listeners. */
  changed(): void {
    for (const conduit of this.#conduits) this.#check(conduit)
  }

  #check(conduit: Conduit): void {
    const { near, far } = conduit
    if (far === undefined) return
    const reached = this.topology.connects(near.name, far.life.name)
    const silent = !reached || near.paused || (far.open && far.life.paused)
    if (!silent) {
      conduit.silentSince = undefined
      // The far kernel resets the connection of a process that is gone.
      if (!far.open) this.#breakLater(conduit, far, this.latency(), undefined)
    } else if (conduit.silentSince === undefined) {
      conduit.silentSince = this.now
      this.#breakLater(conduit, far, this.options.deadLinkMs, this.now)
    }
  }

  #breakLater(conduit: Conduit, far: Listener, milliseconds: number, since?: number): void {
    this.after(milliseconds, conduit.near, () => {
      if (!this.#conduits.has(conduit) || conduit.far !== far) return
      if (conduit.silentSince !== since) return
      conduit.silentSince = undefined
      conduit.broken()
    })
  }

  /** Traces a packet if `traceTraffic` is set. */
  note(from: Life, to: Life, what: string, bytes?: Uint8Array): void {
    if (!this.options.traceTraffic) return
    const content = bytes === undefined ? '' : ` ${bytes.length}:${crc32c(bytes).toString(16)}`
    this.#trace.line(`${this.now.toFixed(3)} ${from.name}>${to.name} ${what}${content}`)
  }
}
