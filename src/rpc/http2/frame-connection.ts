import type { Duplex } from 'node:stream'
import { connectionWindowBytes, streamWindowBytes } from '../limits.ts'
import type { Http2ConnectionEvents } from './connection-events.ts'
import { endSoon } from './end-soon.ts'
import { ConnectionError, Http2Code, StreamError, type Http2CodeName } from './errors.ts'
import { checkFrame, dependsOnItself, idleBuckets, paddingOf } from './frames/frame-rules.ts'
import { FrameReader, type Http2FrameHandler } from './frames/frame-reader.ts'
import { FrameWriter, type Http2Setting } from './frames/frame-writer.ts'
import { Flag, FrameType, Setting, WINDOW_DEFAULT } from './frames/frames.ts'
import type { RpcBufferBudget, RpcBufferReservation } from '../held-bytes.ts'
import { HEADER_LIST_BYTES_MAX, HeaderBlockAssembler } from './frames/header-block-assembler.ts'
import type { HeaderBlock } from './frames/header-block.ts'
import { RecentlyResetStreams } from './recently-reset-streams.ts'
import { SendFlow } from './send-flow.ts'
import { readSettings } from './frames/settings.ts'
import type { Http2Stream } from './http2-stream.ts'
import { StreamTable } from './stream-table.ts'

/**
 * One HTTP/2 connection, client or server (RFC 9113): frames, header tables, windows and settings.
 * Each read is processed in one pass, and the output of one event loop turn leaves in one write.
 */
export class FrameConnection<S extends Http2Stream> {
  readonly socket: Duplex
  readonly writer: FrameWriter
  readonly flow: SendFlow<S>
  readonly streams = new StreamTable<S>()
  /** How many streams the peer allows. */
  peerStreamsMax = Infinity
  /** The highest id the other side has opened. */
  highestPeerId = 0
  /** The highest id that this side has opened. Only a client opens streams. */
  highestOwnId = 0
  /** Whether either side has sent GOAWAY. */
  goingAway = false
  /** The number of complete frames and header blocks received. */
  wholeCount = 0
  /** Output that the peer has not read yet. */
  readonly unread: RpcBufferReservation
  readonly #events: Http2ConnectionEvents<S>
  readonly #server: boolean
  /** The receive window that each stream begins with. */
  readonly #streamWindow: number
  readonly #blocks = new HeaderBlockAssembler()
  readonly #reader: FrameReader
  readonly #idle = idleBuckets()
  readonly #resets = new RecentlyResetStreams()
  #receiveWindow = connectionWindowBytes
  #settled = false
  #closed = false

  constructor(
    socket: Duplex,
    server: boolean,
    held: RpcBufferBudget,
    events: Http2ConnectionEvents<S>,
    streamWindow: number = streamWindowBytes,
  ) {
    this.#streamWindow = streamWindow
    this.socket = socket
    this.#server = server
    this.#events = events
    this.unread = held.open(() => this.fail('enhanceYourCalm', 'too many unread replies'))
    this.writer = new FrameWriter(socket, this.unread, () => this.flow.onRoom())
    this.flow = new SendFlow(this.writer, this.unread, (stream) => events.onDrained(stream))
    this.#reader = new FrameReader(this.#onFrame)
    socket.on('error', () => {})
    socket.on('close', () => this.close('the connection was lost'))
    socket.on('end', () => this.close('the connection was closed by the other side'))
  }

  get closed(): boolean {
    return this.#closed
  }

  /** Whether a header block or a frame has begun and not ended. */
  get halfRead(): boolean {
    return this.#blocks.partial !== undefined || this.#reader.partial
  }

  /** Whether the peer's initial SETTINGS have arrived. */
  get settled(): boolean {
    return this.#settled
  }

  /** Sends the initial SETTINGS, which must be this side's first frame. */
  sendSettings(settings: readonly Http2Setting[]): void {
    this.writer.settings([
      ...settings,
      [Setting.initialWindowSize, this.#streamWindow],
      [Setting.maxHeaderListSize, HEADER_LIST_BYTES_MAX],
    ])
    this.writer.window(0, connectionWindowBytes - WINDOW_DEFAULT)
  }

  /** Processes bytes from the socket, and keeps no reference to them. */
  read(chunk: Buffer): void {
    if (this.#closed) return
    this.#events.onAlive()
    try {
      this.#reader.read(chunk)
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error
      this.fail(error.code, error.message)
    }
  }

  /** Our side of a stream has ended. */
  localEnd(stream: S): void {
    stream.localEnded = true
    this.#forgetEnded(stream)
  }

  /** Ends a stream at once, both ways. */
  reset(stream: S, code: Http2CodeName): void {
    if (stream.closed) return
    this.writer.reset(stream.id, Http2Code[code])
    // Recorded first, because dropping the stream lets the owner open another.
    this.#resets.add(stream.id)
    this.#drop(stream)
  }

  /** Returns `count` consumed bytes to the stream's receive window. */
  credit(stream: S, count: number): void {
    if (stream.closed || stream.remoteEnded || count <= 0) return
    stream.receiveWindow += count
    // Batched, because each update costs both sides a frame.
    stream.uncredited += count
    if (stream.uncredited < this.#streamWindow / 4) return
    this.writer.window(stream.id, stream.uncredited)
    stream.uncredited = 0
  }

  /** Sends GOAWAY: streams above the highest one seen will not be served. */
  sendGoaway(code: Http2CodeName, text = ''): void {
    this.goingAway = true
    this.writer.goaway(this.highestPeerId, Http2Code[code], text)
  }

  /** Sends GOAWAY for the peer's protocol violation and closes the connection. */
  fail(code: Http2CodeName, text: string): void {
    if (this.#closed) return
    this.sendGoaway(code, text.slice(0, 200))
    // A peer that is not reading would never see the GOAWAY, so do not wait for it.
    this.close(text, !this.writer.full)
  }

  /** Closes the connection and resets its streams. `flushFirst` still sends pending output. */
  close(reason: string, flushFirst = false): void {
    if (this.#closed) return
    this.#closed = true
    const unreadBytes = this.flow.queuedBytes
    if (flushFirst) {
      this.writer.flush()
      endSoon(this.socket)
    } else this.socket.destroy()
    for (const stream of this.streams.values()) {
      stream.closed = true
      this.flow.forget(stream)
      this.#events.onReset(stream, Http2Code.cancel, false)
    }
    this.streams.clear()
    this.unread.close()
    this.#events.onClosed(reason, unreadBytes)
  }

  #onFrame: Http2FrameHandler = (type, flags, id, bytes, start, end) => {
    if (this.#closed) return
    if (!this.#settled && type !== FrameType.settings) {
      throw new ConnectionError('protocolError', 'the first frame must be SETTINGS')
    }
    const { partial } = this.#blocks
    if (partial !== undefined && (type !== FrameType.continuation || id !== partial)) {
      throw new ConnectionError('protocolError', 'expected a CONTINUATION frame')
    }
    try {
      checkFrame(type, id, end - start)
      this.#dispatch(type, flags, id, bytes, start, end)
    } catch (error) {
      if (!(error instanceof StreamError)) throw error
      this.#streamFailed(error)
    }
    if (this.#blocks.partial === undefined) this.wholeCount += 1
  }

  #dispatch: Http2FrameHandler = (type, flags, id, bytes, start, end) => {
    switch (type) {
      case FrameType.data:
        return this.#onData(flags, id, bytes, start, end)
      case FrameType.headers:
        return this.#onHeaders(flags, id, bytes, start, end)
      case FrameType.priority:
        return this.#onPriority(id, bytes, start)
      case FrameType.rstStream:
        return this.#onRstStream(id, bytes, start)
      case FrameType.settings:
        return this.#onSettings(flags, bytes, start, end)
      case FrameType.pushPromise:
        throw new ConnectionError('protocolError', 'unexpected PUSH_PROMISE')
      case FrameType.ping:
        return this.#onPing(flags, bytes, start)
      case FrameType.goaway:
        return this.#onGoaway(bytes, start, end)
      case FrameType.windowUpdate:
        return this.#onWindowUpdate(id, bytes, start)
      case FrameType.continuation:
        return this.#onContinuation(flags, bytes, start, end)
      default:
        // Extension frames are ignored (RFC 9113, 4.1), but count against the rate limit.
        this.#countIdle()
    }
  }

  #onData(flags: number, id: number, bytes: Buffer, start: number, end: number): void {
    const length = end - start
    this.#receiveWindow -= length
    if (this.#receiveWindow < 0) {
      throw new ConnectionError('flowControlError', 'connection window exceeded')
    }
    if (this.#receiveWindow < connectionWindowBytes / 2) {
      this.writer.window(0, connectionWindowBytes - this.#receiveWindow)
      this.#receiveWindow = connectionWindowBytes
    }
    this.#mustNotBeIdle(id, 'data')
    const ended = (flags & Flag.endStream) !== 0
    if (length === 0 && !ended) this.#countIdle()
    const stream = this.streams.get(id)
    if (stream === undefined) {
      if (this.#isOver(id)) return
      throw new StreamError('streamClosed', 'data on a closed stream', id)
    }
    if (stream.remoteEnded) throw new StreamError('streamClosed', 'DATA after END_STREAM', id)
    stream.receiveWindow -= length
    if (stream.receiveWindow < 0) {
      throw new StreamError('flowControlError', 'stream window exceeded', id)
    }
    const padded = (flags & Flag.padded) !== 0
    const from = padded ? start + 1 : start
    const to = padded ? end - paddingOf(bytes, start, end) : end
    stream.contentSeen += to - from
    if (ended) this.#remoteEnd(stream)
    // Padding is credited at once.
    this.credit(stream, length - (to - from))
    this.#events.onData(stream, bytes, from, to, ended)
    this.#forgetEnded(stream)
  }

  #onHeaders(flags: number, id: number, bytes: Buffer, start: number, end: number): void {
    const padded = (flags & Flag.padded) !== 0
    const from = padded ? start + 1 : start
    const to = padded ? end - paddingOf(bytes, start, end) : end
    let at = from
    if ((flags & Flag.priority) !== 0) {
      if (to - at < 5) throw new ConnectionError('frameSizeError', 'truncated priority')
      at += 5
    }
    const ended = (flags & Flag.endStream) !== 0
    if ((flags & Flag.endHeaders) === 0) {
      return this.#blocks.begin(id, ended, bytes, at, to)
    }
    this.#onBlock(id, ended, this.#blocks.whole(bytes, at, to))
    if (at > from && dependsOnItself(bytes, from, id)) {
      throw new StreamError('protocolError', 'a stream depends on itself', id)
    }
  }

  #onContinuation(flags: number, bytes: Buffer, start: number, end: number): void {
    const last = (flags & Flag.endHeaders) !== 0
    const whole = this.#blocks.proceed(bytes, start, end, last)
    if (whole !== undefined) this.#onBlock(whole.streamId, whole.ended, whole.block)
  }

  #onBlock(id: number, ended: boolean, block: HeaderBlock): void {
    const stream = this.streams.get(id)
    if (stream !== undefined) {
      if (stream.remoteEnded) throw new StreamError('streamClosed', 'HEADERS after END_STREAM', id)
      if (ended) this.#remoteEnd(stream)
      this.#events.onHeaders(stream, block, ended)
      return this.#forgetEnded(stream)
    }
    if (this.#isOver(id)) return
    const theirs = (id & 1) === (this.#server ? 1 : 0)
    if (!theirs) throw new ConnectionError('protocolError', `the peer cannot open stream ${id}`)
    if (id <= this.highestPeerId) {
      throw new ConnectionError('streamClosed', `the stream ${id} is closed`)
    }
    this.highestPeerId = id
    const opened = this.#events.onOpen(id, block, ended)
    if (opened !== undefined) this.#forgetEnded(opened)
  }

  #onPriority(id: number, bytes: Buffer, start: number): void {
    if (dependsOnItself(bytes, start, id)) {
      throw new StreamError('protocolError', 'a stream depends on itself', id)
    }
    this.#countIdle()
  }

  #onRstStream(id: number, bytes: Buffer, start: number): void {
    this.#mustNotBeIdle(id, 'a reset')
    this.#countIdle(this.#idle.resets)
    const stream = this.streams.get(id)
    if (stream === undefined) return
    this.#drop(stream)
    this.#events.onReset(stream, bytes.readUInt32BE(start), true)
  }

  #onSettings(flags: number, bytes: Buffer, start: number, end: number): void {
    if ((flags & Flag.ack) !== 0) {
      if (end > start) throw new ConnectionError('frameSizeError', 'SETTINGS ack with a payload')
      return this.#countIdle()
    }
    if (this.#settled) this.#countIdle(this.#idle.settings)
    this.#settled = true
    // The ack must precede the data that the new windows release.
    this.writer.settingsAck()
    let window = this.flow.initialWindow
    readSettings(bytes, start, end, (id, value) => {
      if (id === Setting.headerTableSize) this.writer.encoder.resize(value)
      else if (id === Setting.maxConcurrentStreams) this.peerStreamsMax = value
      else if (id === Setting.initialWindowSize) window = value
    })
    // Applied once per frame, because it touches every stream.
    if (window !== this.flow.initialWindow) {
      this.flow.onInitialWindow(window, this.streams.values())
    }
    this.#events.onSettings()
  }

  #onPing(flags: number, bytes: Buffer, start: number): void {
    const acknowledged = (flags & Flag.ack) !== 0
    this.#events.onPing(acknowledged)
    if (this.#closed) return
    // Pings during calls are not limited here: clients use them to estimate bandwidth.
    if (acknowledged || this.streams.size === 0) this.#countIdle()
    if (acknowledged) return
    this.writer.pingAck(bytes, start)
  }

  #onGoaway(bytes: Buffer, start: number, end: number): void {
    this.goingAway = true
    const text = bytes.toString('latin1', start + 8, Math.min(end, start + 208))
    const lastId = bytes.readUInt32BE(start) & 0x7fffffff
    this.#events.onGoaway(lastId, bytes.readUInt32BE(start + 4), text)
  }

  #onWindowUpdate(id: number, bytes: Buffer, start: number): void {
    const increment = bytes.readUInt32BE(start) & 0x7fffffff
    if (id === 0) return this.flow.onConnectionWindow(increment)
    this.#mustNotBeIdle(id, 'a window update')
    const stream = this.streams.get(id)
    if (stream !== undefined) this.flow.onStreamWindow(stream, increment)
  }

  #mustNotBeIdle(id: number, what: string): void {
    const theirs = (id & 1) === (this.#server ? 1 : 0)
    const known = theirs ? id <= this.highestPeerId : id <= this.highestOwnId
    if (id === 0 || !known) {
      throw new ConnectionError('protocolError', `${what} on a stream that was never opened`)
    }
  }

  #countIdle(allowed = this.#idle.frames): void {
    if (allowed.isOpen(performance.now())) return allowed.take(1)
    throw new ConnectionError('enhanceYourCalm', 'too many control or empty frames')
  }

  #streamFailed(error: StreamError): void {
    // Streams that were in flight when GOAWAY was sent get the more generous limit.
    this.#countIdle(this.goingAway ? this.#idle.resets : this.#idle.frames)
    const stream = this.streams.get(error.streamId)
    if (stream === undefined) {
      this.#resets.add(error.streamId)
      return this.writer.reset(error.streamId, Http2Code[error.code])
    }
    this.reset(stream, error.code)
    this.#events.onReset(stream, Http2Code[error.code], false)
  }

  #remoteEnd(stream: S): void {
    stream.remoteEnded = true
    if (stream.contentLength !== undefined && stream.contentLength !== stream.contentSeen) {
      throw new StreamError('protocolError', 'the body does not match content-length', stream.id)
    }
  }

  #forgetEnded(stream: S): void {
    if (stream.remoteEnded && stream.localEnded) this.#drop(stream)
  }

  /**
   * Whether frames for a closed stream are ignored, because this side has reset it. A client treats
   * all its closed streams that way, so it needs no record of them.
   */
  #isOver(id: number): boolean {
    const own = !this.#server && (id & 1) === 1 && id <= this.highestOwnId
    return own || this.#resets.has(id)
  }

  #drop(stream: S): void {
    if (stream.closed) return
    stream.closed = true
    this.flow.forget(stream)
    this.streams.delete(stream.id)
    this.#events.onStreamOver(stream)
  }
}
