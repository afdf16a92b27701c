import { crc32c } from '../../../base/index.ts'
import type { RaftPeerHandler, Random, Timer } from '../../../base/index.ts'
import type { SimProcessRun } from '../sim-process-run.ts'
import type { SimNetworkConditions, SimWorldOptions } from '../options.ts'
import type { SimEventScheduler } from '../sim-event-scheduler.ts'
import { SimNetworkTopology } from './sim-network-topology.ts'
import type { SimRunTrace } from '../sim-run-trace.ts'

/** A listening address. It closes explicitly or when its process ends. */
export interface SimListener {
  readonly life: SimProcessRun
  readonly handler: RaftPeerHandler
  readonly urls: readonly string[]
  open: boolean
}

/** A link or call, which breaks when its two ends lose contact. */
export interface BreakableSimConnection {
  readonly near: SimProcessRun
  /** The other end; undefined while there is none. */
  readonly far: SimListener | undefined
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
export class SimNetworkFabric {
  readonly scheduler: SimEventScheduler
  readonly options: SimWorldOptions
  readonly topology = new SimNetworkTopology()
  /** The current network conditions. */
  weather: SimNetworkConditions
  readonly #random: Random
  readonly #trace: SimRunTrace
  readonly #listeners = new Map<string, SimListener>()
  readonly #conduits = new Set<BreakableSimConnection>()

  constructor(
    scheduler: SimEventScheduler,
    options: SimWorldOptions,
    random: Random,
    trace: SimRunTrace,
  ) {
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
  listen(
    life: SimProcessRun,
    urls: readonly string[],
    handler: RaftPeerHandler,
  ): SimListener | undefined {
    if (urls.some((url) => this.#listeners.get(url)?.open === true)) return undefined
    const listener: SimListener = { life, handler, urls, open: true }
    for (const url of urls) this.#listeners.set(url, listener)
    return listener
  }

  /** Closes a listener and breaks its connections. */
  unlisten(listener: SimListener): void {
    listener.open = false
    this.changed()
  }

  /** Ends a process and closes its listeners and connections, as the kernel would. */
  endLife(life: SimProcessRun): void {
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
  find(life: SimProcessRun, urls: readonly string[], orAsleep = false): SimListener | undefined {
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

  after(milliseconds: number, life: SimProcessRun | undefined, fire: () => void): Timer {
    return this.scheduler.after(milliseconds, life, fire)
  }

  /** Monitors a conduit, and breaks it when its ends lose contact. */
  watch(conduit: BreakableSimConnection): void {
    this.#conduits.add(conduit)
    this.#check(conduit)
  }

  unwatch(conduit: BreakableSimConnection): void {
    this.#conduits.delete(conduit)
  }

  /** Rechecks all conduits. Call it after any change of topology, pauses or listeners. */
  changed(): void {
    for (const conduit of this.#conduits) this.#check(conduit)
  }

  #check(conduit: BreakableSimConnection): void {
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

  #breakLater(
    conduit: BreakableSimConnection,
    far: SimListener,
    milliseconds: number,
    since?: number,
  ): void {
    this.after(milliseconds, conduit.near, () => {
      if (!this.#conduits.has(conduit) || conduit.far !== far) return
      if (conduit.silentSince !== since) return
      conduit.silentSince = undefined
      conduit.broken()
    })
  }

  /** Traces a packet if `traceTraffic` is set. */
  note(from: SimProcessRun, to: SimProcessRun, what: string, bytes?: Uint8Array): void {
    if (!this.options.traceTraffic) return
    const content = bytes === undefined ? '' : ` ${bytes.length}:${crc32c(bytes).toString(16)}`
    this.#trace.line(`${this.now.toFixed(3)} ${from.name}>${to.name} ${what}${content}`)
  }
}
