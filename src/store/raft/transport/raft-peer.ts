import {
  NetworkError,
  type Clock,
  type RaftPeerLinkState,
  type MemberNetwork,
  type RaftPeerLink,
  type RaftPeerFrameSender,
  type Timer,
  timeLimit,
} from '../../../base/index.ts'
import { urlsText } from './introduction.ts'
import { farewellMs, probeIntervalMs, redialMs, strangerProbeMs } from './limits.ts'
import type { PeerAddress, RaftPeerLinkStatus } from './types.ts'

/** The call that probes a peer; its body has the caller's URLs. */
export const probeMethod = 'transport/probe'

/** The call that tells a peer that it was removed. The peer confirms this with its own peers. */
export const farewellMethod = 'transport/farewell'

/** The reply to a probe from a member that reads tags. Keelson 0.6 replies with no bytes. */
export const READS_TAGS: Uint8Array = Uint8Array.of(1)

/** Refusals which show that the expected peer, with the expected data, is not at the address. */
const MISDIRECTIONS = ['wrongMember', 'clusterMismatch', 'otherStore', 'partedHistory']

/** What one peer needs of the transport. */
export interface PeerTransportHost {
  readonly network: MemberNetwork
  readonly clock: Clock
  onUnreachable(): void
  onGone(): void
  /** The peer has begun to answer probes, so it takes this member for one of its cluster. */
  onAccepted(): void
  /** The peer rejected a probe with this error code. */
  onRefused(code: string): void
  /** The peer sent a frame back over this member's link to it. */
  onFrame(frame: Uint8Array): void
  /** The body of a probe. */
  probe(): Uint8Array
}

/** One peer as this member sees it: the link to it, and what is known of its health. */
export class RaftPeer {
  readonly #address: PeerAddress
  readonly #host: PeerTransportHost
  #link: RaftPeerLink
  #dials = 0
  /**
   * True from a probe that reached another member until one that reaches the peer. Meanwhile the
   * link counts as down, and carries no frames.
   */
  #isMisdirected = false
  #probing: { readonly timer: Timer; readonly abort: AbortController } | undefined
  #dropping = false
  #upSince: number | undefined
  #lastActivity: number | undefined
  #roundTripMs: number | undefined
  /** Whether the last probe succeeded. */
  #answers = false
  /** False while the peer runs a release that takes a tagged envelope for a malformed one. */
  readsTags = true
  #answer: RaftPeerFrameSender | undefined
  #framesDropped = 0
  #bytesSent = 0
  #bytesReceived = 0

  constructor(address: PeerAddress, host: PeerTransportHost) {
    this.#address = address
    this.#host = host
    this.#link = this.#dial()
  }

  /** False when the frame was dropped before it left. */
  post(frame: Uint8Array): boolean {
    // While the link to a peer is down, frames go back over the peer's own connection. Its address
    // may be wrong or behind a firewall, or it may reject our certificate.
    const isAnswered = this.#upSince === undefined && this.#answer?.(frame) === true
    if (isAnswered || (!this.#isMisdirected && this.#link.post(frame))) {
      this.#bytesSent += frame.length
      this.#dropping = false
      return true
    }
    this.#framesDropped += 1
    if (!this.#dropping) this.#host.onUnreachable()
    this.#dropping = true
    return false
  }

  call(method: string, body: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    this.#bytesSent += body.length
    return this.#link.call(method, body, signal)
  }

  upload(
    method: string,
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    return this.#link.upload(method, this.#counted(chunks), signal)
  }

  /** Whether the peer has these URLs, in any order. */
  isAt(urls: readonly string[]): boolean {
    return urlsText(this.#address.urls) === urlsText(urls)
  }

  /** Whether the expected member answered the last probe. */
  get answers(): boolean {
    return this.#answers
  }

  /** Records bytes from the peer. `answer` sends frames back over the connection they came on. */
  noteActivity(bytes = 0, answer?: RaftPeerFrameSender): void {
    this.#answer = answer ?? this.#answer
    this.#lastActivity = this.#host.clock.now()
    this.#bytesReceived += bytes
  }

  /** The peer has connected to this member, so it may just have restarted or moved. */
  noteConnected(): void {
    this.#link.retryNow?.()
  }

  status(): RaftPeerLinkStatus {
    const { id, urls } = this.#address
    return {
      id,
      urls,
      upSince: this.#upSince,
      lastActivity: this.#lastActivity,
      roundTripMs: this.#roundTripMs,
      framesDropped: this.#framesDropped,
      bytesSent: this.#bytesSent,
      bytesReceived: this.#bytesReceived,
    }
  }

  /** Probes at once if the link is up. The answer shows whether the peer accepts this member. */
  ask(): void {
    if (this.#upSince === undefined) return
    this.#stopProbing()
    this.#probe()
  }

  /** Tries briefly to tell the peer that it was removed, then closes the link. */
  async dismiss(farewell: Uint8Array): Promise<void> {
    this.#stopProbing()
    using limit = timeLimit(this.#host.clock, farewellMs)
    try {
      await this.#link.call(farewellMethod, farewell, limit.signal)
    } catch (error) {
      // The peer then learns of its removal from the first reply that it gets.
      if (!(error instanceof NetworkError)) throw error
    } finally {
      this.#link.close()
    }
  }

  close(): void {
    this.#stopProbing()
    this.#link.close()
  }

  async *#counted(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    for await (const chunk of chunks) {
      this.#bytesSent += chunk.length
      yield chunk
    }
  }

  /** Each new link looks the names up again, and begins with the next URL. */
  #dial(): RaftPeerLink {
    const { urls } = this.#address
    const first = this.#dials++ % urls.length
    return this.#host.network.connect(
      [...urls.slice(first), ...urls.slice(0, first)],
      (state) => this.#onState(state),
      (frame) => this.#host.onFrame(frame),
    )
  }

  #onState(state: RaftPeerLinkState): void {
    this.#stopProbing()
    this.#answers = false
    this.#upSince = state === 'up' && !this.#isMisdirected ? this.#host.clock.now() : undefined
    if (state === 'up') this.#probe()
    else if (state === 'gone') this.#host.onGone()
  }

  #stopProbing(): void {
    this.#probing?.timer.cancel()
    this.#probing?.abort.abort()
    this.#probing = undefined
  }

  #probe(): void {
    const { clock } = this.#host
    const abort = new AbortController()
    this.#probing = { timer: this.#probeAfter(probeIntervalMs, abort), abort }
    const started = clock.now()
    this.#link.call(probeMethod, this.#host.probe(), abort.signal).then(
      (reply) => {
        this.readsTags = reply.length > 0
        this.#roundTripMs = clock.now() - started
        this.noteActivity()
        if (abort.signal.aborted) return
        this.#setMisdirected(false)
        if (!this.#answers) this.#host.onAccepted()
        this.#answers = true
      },
      (error: unknown) => {
        if (!(error instanceof NetworkError)) throw error
        this.#answers = false
        if (error.peerCode === undefined) return
        if (error.peerCode === 'malformed' && this.readsTags) {
          this.readsTags = false
          return this.ask()
        }
        this.#host.onRefused(error.peerCode)
        if (!abort.signal.aborted) this.#onRefused(error.peerCode, abort)
      },
    )
  }

  #onRefused(code: string, abort: AbortController): void {
    this.#setMisdirected(MISDIRECTIONS.includes(code))
    if (!this.#isMisdirected && code !== 'stranger' && code !== 'undecided') return
    this.#probing?.timer.cancel()
    const timer = this.#isMisdirected
      ? this.#host.clock.after(redialMs, () => this.#redial())
      : this.#probeAfter(strangerProbeMs, abort)
    this.#probing = { timer, abort }
  }

  #setMisdirected(isMisdirected: boolean): void {
    this.#isMisdirected = isMisdirected
    this.#upSince = isMisdirected ? undefined : (this.#upSince ?? this.#host.clock.now())
  }

  #redial(): void {
    this.close()
    this.#link = this.#dial()
  }

  #probeAfter(milliseconds: number, last: AbortController): Timer {
    return this.#host.clock.after(milliseconds, () => {
      last.abort()
      this.#probe()
    })
  }
}
