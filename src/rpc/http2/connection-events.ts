import type { HeaderBlock } from './frames/header-block.ts'
import type { Http2Stream } from './http2-stream.ts'

/** The events that a connection delivers to the gRPC server or client. */
export interface Http2ConnectionEvents<S extends Http2Stream> {
  /** A header block opens a stream. Returns the stream, or refuses it. */
  onOpen(id: number, block: HeaderBlock, ended: boolean): S | undefined
  /** A second header block on a stream. */
  onHeaders(stream: S, block: HeaderBlock, ended: boolean): void
  /** Body bytes at `[start, end)`, valid only during this callback. */
  onData(stream: S, bytes: Buffer, start: number, end: number, ended: boolean): void
  /** Some of the stream's queued data has been sent. */
  onDrained(stream: S): void
  /** The stream was reset with the HTTP/2 error `code`. */
  onReset(stream: S, code: number, byPeer: boolean): void
  /** A stream was removed, which frees a slot for another. */
  onStreamOver(stream: S): void
  /** The peer has sent SETTINGS. */
  onSettings(): void
  /** Any bytes have arrived. */
  onAlive(): void
  onPing(acknowledged: boolean): void
  onGoaway(lastId: number, code: number, text: string): void
  /** The connection has closed and all its streams are reset. `unreadBytes` were still queued. */
  onClosed(reason: string, unreadBytes: number): void
}
