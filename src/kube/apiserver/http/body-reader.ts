import { finished, type Readable } from 'node:stream'
import { deferred, type Clock } from '../../../base/index.ts'
import { ApiError } from '../api-error.ts'

/** The limit of one body: twice the store's request limit, to allow for larger encodings. */
const BODY_BYTES_MAX = 3 << 20
/** The limit of all bodies that are being read. */
const HELD_BYTES_MAX = 64 << 20
/**
 * Bodies up to this size are exempt from the total, so large uploads cannot block Lease renewals.
 */
const SMALL_BYTES = 64 << 10
/** The memory overhead that is charged for each chunk. */
const PIECE_BYTES = 256

/** Reads whole bodies, in bounded time and memory. */
export class BodyReader {
  readonly #clock: Clock
  #heldBytes = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Rejects with `ApiError`, and then discards the rest of the body. */
  async read(body: Readable, timeoutMs: number): Promise<Buffer> {
    const { promise, resolve, reject } = deferred<void>()
    const pieces: Buffer[] = []
    let size = 0
    let held = 0
    const take = (piece: Buffer): void => {
      pieces.push(piece)
      size += piece.length
      held += piece.length + PIECE_BYTES
      this.#heldBytes += piece.length + PIECE_BYTES
      if (size > BODY_BYTES_MAX) reject(tooLarge())
      else if (held > SMALL_BYTES && this.#heldBytes > HELD_BYTES_MAX) reject(tooMany())
    }
    const timer = this.#clock.after(timeoutMs, () => reject(tooSlow()))
    const forget = finished(body.on('data', take), (error) => {
      if (error) reject(new ApiError('BadRequest', `the body is incomplete: ${error.message}`))
      else resolve()
    })
    try {
      await promise
      return Buffer.concat(pieces, size)
    } finally {
      forget()
      timer.cancel()
      body.off('data', take)
      this.#heldBytes -= held
    }
  }
}

function tooLarge(): ApiError {
  const message = `Request entity too large: limit is ${BODY_BYTES_MAX}`
  return new ApiError('RequestEntityTooLarge', message)
}

function tooMany(): ApiError {
  const message = 'Too many requests, please try again later.'
  return new ApiError('TooManyRequests', message, { retryAfterSeconds: 1 })
}

function tooSlow(): ApiError {
  return new ApiError('Timeout', 'Timeout: request did not complete within the allotted timeout')
}
