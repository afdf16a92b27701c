import { errorText } from '../../../base/index.ts'
import { ApiError, tooManyRequests } from '../api-error.ts'
import type { RequestDeadline } from '../flow/request-deadline.ts'
import type { RequestBody } from './message.ts'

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
export class HttpBodyReader {
  #heldBytes = 0

  /** Rejects with `ApiError`, and then leaves the rest of the body unread. */
  async read(body: RequestBody, deadline: RequestDeadline): Promise<Buffer> {
    if (!(body instanceof Uint8Array)) return this.#collect(body[Symbol.asyncIterator](), deadline)
    if (body.length > BODY_BYTES_MAX) throw tooLarge()
    return Buffer.from(body.buffer, body.byteOffset, body.length)
  }

  async #collect(chunks: AsyncIterator<Uint8Array>, deadline: RequestDeadline): Promise<Buffer> {
    const pieces: Uint8Array[] = []
    let size = 0
    let held = 0
    try {
      for (;;) {
        const next = await deadline.race(chunks.next())
        if (next.done === true) return Buffer.concat(pieces, size)
        const { length } = next.value
        pieces.push(next.value)
        size += length
        held += length + PIECE_BYTES
        this.#heldBytes += length + PIECE_BYTES
        if (size > BODY_BYTES_MAX) throw tooLarge()
        if (held > SMALL_BYTES && this.#heldBytes > HELD_BYTES_MAX) throw tooManyRequests()
      }
    } catch (error) {
      // Not awaited: it settles only after a pending `next`.
      chunks.return?.().catch(() => undefined)
      if (error instanceof ApiError) throw error
      throw new ApiError('BadRequest', `the body is incomplete: ${errorText(error)}`)
    } finally {
      this.#heldBytes -= held
    }
  }
}

function tooLarge(): ApiError {
  const message = `Request entity too large: limit is ${BODY_BYTES_MAX}`
  return new ApiError('RequestEntityTooLarge', message)
}
