import type { RaftPeerLinkState, RaftPeerLink } from '../../../base/index.ts'
import { call, upload } from './exchange.ts'
import type { SimCallDestination } from './exchange.ts'
import type { BreakableSimConnection, SimNetworkFabric, SimListener } from './sim-network-fabric.ts'
import type { SimProcessRun } from '../sim-process-run.ts'

/**
 * A member's link to a peer. It reconnects by itself and can lose frames, but reorders only stray
 * duplicates. It detects a peer's crash at once, and silence after a timeout.
 */
export class SimRaftPeerLink implements RaftPeerLink, BreakableSimConnection {
  readonly near: SimProcessRun
  silentSince: number | undefined = undefined
  readonly #fabric: SimNetworkFabric
  readonly #urls: readonly string[]
  readonly #onState: (state: RaftPeerLinkState) => void
  readonly #onFrame: (frame: Uint8Array) => void
  #far: SimListener | undefined
  /** Whether `gone` is still to be reported if no process listens at the peer's URLs. */
  #lost = true
  #closed = false
  #lastArrival = 0
  #lastAnswerArrival = 0
  #bytesOnTheWay = 0

  constructor(
    fabric: SimNetworkFabric,
    life: SimProcessRun,
    urls: readonly string[],
    onState: (state: RaftPeerLinkState) => void,
    onFrame: (frame: Uint8Array) => void = () => {},
  ) {
    this.#fabric = fabric
    this.near = life
    this.#urls = urls
    this.#onState = onState
    this.#onFrame = onFrame
    fabric.watch(this)
    this.#attempt()
  }

  get far(): SimListener | undefined {
    return this.#far
  }

  post(frame: Uint8Array): boolean {
    const far = this.#far
    const fabric = this.#fabric
    if (far === undefined || this.#closed || !this.near.alive) return false
    if (this.#bytesOnTheWay + frame.length > fabric.options.linkBytesMax) return false
    fabric.note(this.near, far.life, 'frame', frame)
    const { lossRate, strayRate } = fabric.weather
    // Copy the frame, because the sender may reuse its buffer.
    const copy = frame.slice()
    const strays = fabric.chance(strayRate) && fabric.options.mayStray(copy)
    if (strays) this.#deliver(far, copy, fabric.latency() + fabric.latency())
    if (fabric.chance(lossRate)) return true
    this.#lastArrival = Math.max(this.#lastArrival, fabric.now + fabric.latency())
    this.#deliver(far, copy, this.#lastArrival - fabric.now)
    return true
  }

  call(method: string, body: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    return call(this.#fabric, this.near, this.#target(), { method, body: body.slice(), signal })
  }

  upload(
    method: string,
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    return upload(this.#fabric, this.near, this.#target(), { method, chunks, signal })
  }

  close(): void {
    this.#closed = true
    this.#fabric.unwatch(this)
    this.#far = undefined
  }

  broken(): void {
    this.#far = undefined
    this.#lost = true
    this.#onState('down')
    this.#attemptLater()
  }

  orphaned(): void {
    this.#far = undefined
  }

  #target(): SimCallDestination {
    if (this.#closed) return 'refused'
    const far = this.#far ?? this.#fabric.find(this.near, this.#urls, true)
    if (far !== undefined) return far
    return this.#fabric.isServed(this.#urls) ? 'silent' : 'refused'
  }

  #deliver(far: SimListener, frame: Uint8Array, milliseconds: number): void {
    const fabric = this.#fabric
    const near = this.near
    this.#bytesOnTheWay += frame.length
    fabric.after(milliseconds, undefined, () => {
      const reached = fabric.topology.reaches(near.name, far.life.name)
      const blocked = fabric.topology.blocks(near.name, far.life.name)
      if (!reached || blocked || !far.open) return this.#leave(frame)
      far.life.run(() => {
        this.#leave(frame)
        if (far.open) far.handler.onFrame(frame, (reply) => this.#answer(far, reply))
      })
    })
  }

  /** Carries a frame back from the peer, while a firewall blocks the peer's own link. */
  #answer(far: SimListener, frame: Uint8Array): boolean {
    const fabric = this.#fabric
    const { near } = this
    if (this.#far !== far || !fabric.topology.blocks(far.life.name, near.name)) return false
    fabric.note(far.life, near, 'frame', frame)
    const copy = frame.slice()
    this.#lastAnswerArrival = Math.max(this.#lastAnswerArrival, fabric.now + fabric.latency())
    fabric.after(this.#lastAnswerArrival - fabric.now, near, () => {
      const open = this.#far === far && fabric.topology.connects(near.name, far.life.name)
      if (open) this.#onFrame(copy)
    })
    return true
  }

  #leave(frame: Uint8Array): void {
    this.#bytesOnTheWay -= frame.length
  }

  #attempt(): void {
    const fabric = this.#fabric
    // The handshake takes one round trip.
    fabric.after(fabric.latency() + fabric.latency(), this.near, () => {
      if (this.#closed) return
      const far = fabric.find(this.near, this.#urls)
      if (far === undefined) return this.#attemptFailed()
      this.#far = far
      this.#lost = false
      this.silentSince = undefined
      fabric.watch(this)
      this.#onState('up')
    })
  }

  #attemptFailed(): void {
    const gone = this.#lost && !this.#fabric.isServed(this.#urls)
    this.#attemptLater()
    if (!gone) return
    this.#lost = false
    this.#onState('gone')
  }

  #attemptLater(): void {
    this.#fabric.after(this.#fabric.options.reconnectMs, this.near, () => {
      if (!this.#closed) this.#attempt()
    })
  }
}
