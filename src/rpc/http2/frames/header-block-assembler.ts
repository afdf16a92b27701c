import { ConnectionError } from '../errors.ts'
import type { HeaderBlock } from './header-block.ts'
import { HpackDecoder } from '../hpack/hpack-decoder.ts'

/** The decoder's table size. It is HTTP/2's default, so it needs no setting. */
const TABLE_BYTES = 4096
/** Larger header lists are refused. gRPC metadata is small: a token has a few hundred bytes. */
export const HEADER_LIST_BYTES_MAX: number = 64 * 1024
/**
 * A larger block is not decoded. That ends the connection, because later blocks may depend on it.
 * The limit is above the list limit, so that an oversized list usually fails only its own call.
 */
const BLOCK_BYTES_MAX = 2 * HEADER_LIST_BYTES_MAX
/** Frames of one header block. */
const FRAMES_MAX = 16

interface PartialHeaderBlock {
  readonly streamId: number
  readonly ended: boolean
  readonly frames: Buffer[]
  bytes: number
}

/** A complete header block, with the stream id and END_STREAM flag of its first frame. */
export interface CompleteHeaderBlock {
  readonly streamId: number
  readonly ended: boolean
  readonly block: HeaderBlock
}

/** Assembles and decodes one connection's header blocks in order. */
export class HeaderBlockAssembler {
  readonly #decoder = new HpackDecoder(TABLE_BYTES, HEADER_LIST_BYTES_MAX)
  #part: PartialHeaderBlock | undefined

  /** The stream whose block has begun and not ended. */
  get partial(): number | undefined {
    return this.#part?.streamId
  }

  /** Decodes a block that is contained in one frame. */
  whole(bytes: Buffer, start: number, end: number): HeaderBlock {
    return this.#decoder.decode(bytes, start, end)
  }

  /** The first piece of a block that continues. */
  begin(streamId: number, ended: boolean, bytes: Buffer, start: number, end: number): void {
    const first = Buffer.from(bytes.subarray(start, end))
    this.#part = { streamId, ended, frames: [first], bytes: first.length }
  }

  /** Adds a CONTINUATION and returns the block after the last one. Throws ConnectionError. */
  proceed(
    bytes: Buffer,
    start: number,
    end: number,
    last: boolean,
  ): CompleteHeaderBlock | undefined {
    const part = this.#part
    if (part === undefined)
      throw new ConnectionError('protocolError', 'unexpected CONTINUATION frame')
    part.frames.push(Buffer.from(bytes.subarray(start, end)))
    part.bytes += end - start
    if (part.bytes > BLOCK_BYTES_MAX || part.frames.length > FRAMES_MAX) {
      throw new ConnectionError('enhanceYourCalm', 'a header block is too large')
    }
    if (!last) return undefined
    this.#part = undefined
    const { streamId, ended } = part
    const block = this.#decoder.decode(Buffer.concat(part.frames), 0, part.bytes)
    return { streamId, ended, block }
  }
}
