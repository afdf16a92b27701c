import { Transform, type TransformCallback } from 'node:stream'
import { dataFrames, eventsOf, splitFrames } from './spdy.ts'

/** client-go opens this stream first, and SPDY's clients are all built on it. */
const ERROR_STREAM = 1
/** Before version 4, a command that succeeds sends no status. */
const SENDS_STATUS = /^v[4-9]\.channel\.k8s\.io$/
const HEAD_END = '\r\n\r\n'
const CUT = {
  kind: 'Status',
  apiVersion: 'v1',
  status: 'Failure',
  reason: 'InternalError',
  code: 500,
  message: 'the connection to the container broke, so the output may be incomplete',
}

/**
 * Passes on the SPDY frames of an `exec` or an `attach`, and adds a failure if they end without a
 * status. kubectl would take that end for success, whatever part of the output was lost with it.
 */
export class ExecStatusGuard extends Transform {
  /** `done` passes all bytes on: the status has passed, or none is due. */
  #phase: 'head' | 'frames' | 'done'
  /** The start of the head or of a frame. A failure can follow only a whole frame. */
  #rest: Buffer = Buffer.alloc(0)

  /** Without the protocol, the bytes begin with the HTTP response that names it. */
  constructor(protocol?: string) {
    super()
    this.#phase = protocol === undefined ? 'head' : phaseOf(protocol)
  }

  override _transform(chunk: Buffer, _: BufferEncoding, done: TransformCallback): void {
    this.#rest = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk])
    if (this.#phase === 'head') this.#passHead()
    if (this.#phase === 'frames') this.#passFrames()
    if (this.#phase === 'done') this.#pass(this.#rest.length)
    done()
  }

  override _flush(done: TransformCallback): void {
    if (this.#phase === 'frames') this.#fail()
    done()
  }

  #passHead(): void {
    const end = this.#rest.indexOf(HEAD_END)
    if (end < 0) return
    const head = this.#rest.toString('latin1', 0, end)
    const protocol = /^HTTP\/1\.1 101[^]*\nx-stream-protocol-version: *(\S+)/i.exec(head)?.[1]
    this.#phase = phaseOf(protocol ?? '')
    this.#pass(end + HEAD_END.length)
  }

  #passFrames(): void {
    let whole = 0
    for (const frame of splitFrames(this.#rest)) {
      for (const event of eventsOf(frame)) {
        if (event.type === 'ping' || event.type === 'reply') continue
        if (event.stream !== ERROR_STREAM) continue
        this.#pass(whole)
        // The client reads nothing more from a stream that has ended.
        if (event.type === 'end') this.#fail()
        this.#phase = 'done'
        return
      }
      whole += frame.length
    }
    this.#pass(whole)
  }

  #pass(count: number): void {
    if (count > 0) this.push(this.#rest.subarray(0, count))
    this.#rest = this.#rest.subarray(count)
  }

  #fail(): void {
    this.push(dataFrames(ERROR_STREAM, Buffer.from(JSON.stringify(CUT))))
  }
}

function phaseOf(protocol: string): 'frames' | 'done' {
  return SENDS_STATUS.test(protocol) ? 'frames' : 'done'
}
