import {
  InFlightCalls,
  NetworkError,
  type Clock,
  type RaftPeerLinkState,
  type RaftPeerLink,
  type Timer,
} from '../../../base/index.ts'
import { method, type CallResponse, type Frame, type UploadChunk } from '../../../proto/index.ts'
import { RpcError, type RpcChannel, type ClientStream } from '../../../rpc/index.ts'
import {
  connectMs,
  hurriedConnectMs,
  linkQueueBytesMax,
  quietAttempts,
  reconnectFirstMs,
  reconnectLongestMs,
} from './limits.ts'
import { networkError } from './network-errors.ts'

const streamMethod = method('keelson.peer.Peer', 'Stream')
const callMethod = method('keelson.peer.Peer', 'Call')
const uploadMethod = method('keelson.peer.Peer', 'Upload')

/** Opens the connections of links. */
export interface PeerChannelOpener {
  open(url: string): RpcChannel
  /** Reports that no peer sent its greeting at `url`. */
  failed(url: string, reason: string): void
}

/** One attempt at one address. Each has its own connection, so a dead one is never reused. */
interface PeerDialAttempt {
  readonly url: string
  readonly channel: RpcChannel
  readonly stream: ClientStream<Frame, Frame>
  readonly startedAt: number
  timeout: Timer
  /** True once the peer has sent its greeting, false if the attempt ends without one. */
  readonly greeted: PromiseWithResolvers<boolean>
}

/**
 * A link over gRPC. Frames use one long-lived stream, and calls share its connection. Each upload
 * has its own connection, so that it does not delay heartbeats. The link is up from the peer's
 * greeting until the stream ends; then it tries the next address.
 */
export class GrpcPeerLink implements RaftPeerLink {
  readonly #opener: PeerChannelOpener
  readonly #clock: Clock
  readonly #urls: readonly string[]
  readonly #onState: (state: RaftPeerLinkState) => void
  readonly #onFrame: (frame: Uint8Array) => void
  readonly #calls = new InFlightCalls()
  #attempt: PeerDialAttempt | undefined
  #up = false
  /** Addresses that must still fail to connect before the peer is reported gone; then 0. */
  #unvisited: number
  #tries = 0
  /** Failed attempts since the peer last showed that it runs. */
  #failures = 0
  #wait: Timer | undefined

  constructor(
    opener: PeerChannelOpener,
    clock: Clock,
    urls: readonly string[],
    onState: (state: RaftPeerLinkState) => void,
    onFrame: (frame: Uint8Array) => void = () => {},
  ) {
    this.#opener = opener
    this.#clock = clock
    this.#urls = urls
    this.#unvisited = urls.length
    this.#onState = onState
    this.#onFrame = onFrame
    this.#connect()
  }

  post(frame: Uint8Array): boolean {
    const stream = this.#attempt?.stream
    if (stream === undefined || !this.#up) return false
    const queued = stream.queuedBytes
    // A frame larger than the whole queue is sent when the queue is empty, or it never would be.
    if (queued > 0 && queued + frame.length > linkQueueBytesMax) return false
    stream.send({ body: frame })
    return true
  }

  async call(name: string, body: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    const { channel, url } = this.#reached()
    return this.#calls.run(signal, async (abort) => {
      try {
        const options = { signal: abort.signal }
        return (await channel.unary(callMethod, { method: name, body }, options)).body
      } catch (error) {
        throw networkError(error, url)
      }
    })
  }

  async upload(
    name: string,
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const attempt = this.#reached()
    const { url } = attempt
    return this.#calls.run(signal, async (abort) => {
      // A connection that is opened during a partition can hang until its handshake times out, long
      // after the partition has ended, and raft sends the peer nothing else until then.
      await awaitGreeting(attempt, abort.signal)
      const channel = this.#opener.open(url)
      try {
        const options = { signal: abort.signal }
        return await upload(channel.stream(uploadMethod, options), name, chunks)
      } catch (error) {
        // Errors from the source of the chunks pass through unchanged.
        throw error instanceof RpcError ? networkError(error, url) : error
      } finally {
        channel.close()
      }
    })
  }

  retryNow(): void {
    if (this.#up || this.#calls.cancelled) return
    this.#failures = 0
    const attempt = this.#attempt
    if (attempt === undefined) {
      this.#wait?.cancel()
      this.#connect()
      return
    }
    // The attempt may be waiting at the peer's former address.
    attempt.timeout.cancel()
    const leftMs = attempt.startedAt + hurriedConnectMs - this.#clock.now()
    attempt.timeout = this.#clock.after(Math.max(leftMs, 0), () => attempt.stream.cancel())
  }

  close(): void {
    this.#calls.cancelAll()
    this.#wait?.cancel()
    this.#lost(this.#attempt)
  }

  #reached(): PeerDialAttempt {
    if (this.#attempt !== undefined) return this.#attempt
    throw new NetworkError('unreachable', `no peer answers at ${this.#urls.join(', ')}`)
  }

  #connect(): void {
    const url = this.#urls[this.#tries++ % this.#urls.length] ?? ''
    try {
      const channel = this.#opener.open(url)
      const stream = channel.stream(streamMethod)
      const timeout = this.#clock.after(connectMs, () => stream.cancel())
      const attempt = {
        url,
        channel,
        stream,
        startedAt: this.#clock.now(),
        timeout,
        greeted: Promise.withResolvers<boolean>(),
      }
      this.#attempt = attempt
      void this.#follow(attempt)
    } catch (error) {
      // The peer's configuration has an invalid URL; the next one may work.
      if (!(error instanceof RpcError)) throw error
      this.#retry()
    }
  }

  async #follow(attempt: PeerDialAttempt): Promise<void> {
    try {
      for await (const { body } of attempt.stream) {
        this.#reach(attempt)
        // The greeting has an empty body.
        if (body.length > 0) this.#onFrame(body)
      }
    } catch (error) {
      if (!(error instanceof RpcError)) throw error
      // Closing the link is not logged, nor is losing one that was up: raft reports that. Members
      // that start or restart together miss each other at first, so only lasting failures count.
      const isLong = this.#failures >= quietAttempts
      if (isLong && !this.#up && attempt === this.#attempt) {
        const late = error.code === 'Canceled'
        const reason = late ? `no greeting within ${connectMs / 1000} s` : error.message
        this.#opener.failed(attempt.url, reason)
      }
      if (error.neverSent && attempt === this.#attempt) this.#noteDeserted()
    } finally {
      this.#lost(attempt)
    }
  }

  #reach(attempt: PeerDialAttempt): void {
    if (this.#up || attempt !== this.#attempt) return
    attempt.timeout.cancel()
    attempt.greeted.resolve(true)
    this.#up = true
    this.#unvisited = 0
    this.#failures = 0
    this.#onState('up')
  }

  #lost(attempt: PeerDialAttempt | undefined): void {
    if (attempt === undefined || attempt !== this.#attempt) return
    this.#attempt = undefined
    attempt.timeout.cancel()
    attempt.greeted.resolve(false)
    attempt.stream.cancel()
    attempt.channel.close()
    if (this.#up) {
      this.#up = false
      this.#unvisited = this.#urls.length
      this.#onState('down')
    }
    this.#retry()
  }

  #noteDeserted(): void {
    if (this.#up || this.#unvisited === 0) return
    this.#unvisited -= 1
    if (this.#unvisited === 0) this.#onState('gone')
  }

  #retry(): void {
    if (this.#calls.cancelled) return
    const waitMs = Math.min(reconnectFirstMs * 2 ** this.#failures++, reconnectLongestMs)
    this.#wait = this.#clock.after(waitMs, () => this.#connect())
  }
}

/** Rejects with a NetworkError if the attempt fails or `signal` aborts before the greeting. */
async function awaitGreeting(
  { greeted, url }: PeerDialAttempt,
  signal: AbortSignal,
): Promise<void> {
  const aborted = Promise.withResolvers<false>()
  if (signal.aborted) aborted.resolve(false)
  signal.addEventListener('abort', () => aborted.resolve(false), { once: true })
  const isUp = await Promise.race([greeted.promise, aborted.promise])
  if (signal.aborted) throw new NetworkError('cancelled', `${url}: the upload was cancelled`)
  if (!isUp) throw new NetworkError('unreachable', `no peer answers at ${url}`)
}

type PeerUploadStream = ClientStream<UploadChunk, CallResponse>

async function upload(
  stream: PeerUploadStream,
  name: string,
  chunks: AsyncIterable<Uint8Array>,
): Promise<Uint8Array> {
  let answered = false
  const answer = firstReply(stream).finally(() => (answered = true))
  // Awaited below; this prevents an unhandled rejection until then.
  answer.catch(() => {})
  try {
    let method = name
    for await (const body of chunks) {
      if (answered) break
      if (!stream.send({ method, body })) await stream.drained()
      method = ''
    }
    stream.end()
    return await answer
  } finally {
    stream.cancel()
  }
}

async function firstReply(stream: PeerUploadStream): Promise<Uint8Array> {
  for await (const reply of stream) return reply.body
  throw new RpcError('Internal', 'the peer ended the upload without a reply')
}
