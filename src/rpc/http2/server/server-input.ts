import { UNKNOWN_CLIENT, type ClientPath } from '../../../base/index.ts'
import type { ScheduledInputReader } from '../../listener/input-read-scheduler.ts'
import type { FrameConnection } from '../frame-connection.ts'
import { PREFACE } from '../frames/frames.ts'
import type { Http2Stream } from '../http2-stream.ts'

/** One client's input, scheduled by `InputReadScheduler`. It checks and strips the preface. */
export class ServerInput<S extends Http2Stream> implements ScheduledInputReader {
  readonly client: () => ClientPath
  readonly #connection: FrameConnection<S>
  /** Bytes of the preface that have come. */
  #preface = 0

  constructor(connection: FrameConnection<S>, client = (): ClientPath => UNKNOWN_CLIENT) {
    this.client = client
    this.#connection = connection
  }

  read(chunk: Buffer): void {
    let rest = chunk
    if (this.#preface < PREFACE.length) {
      const count = Math.min(chunk.length, PREFACE.length - this.#preface)
      const expected = PREFACE.subarray(this.#preface, this.#preface + count)
      if (!chunk.subarray(0, count).equals(expected)) {
        return this.#connection.fail('protocolError', 'no HTTP/2 preface')
      }
      this.#preface += count
      rest = chunk.subarray(count)
    }
    if (rest.length > 0) this.#connection.read(rest)
  }

  pause(): void {
    this.#connection.socket.pause()
  }

  resume(): void {
    this.#connection.writer.resume()
  }
}
