import { DecodeError, EncodeError, type Codec, type Encodable } from '../proto/index.ts'
import { EncodedPieces } from './encoded-pieces.ts'
import type { RpcReply } from './handler.ts'
import { requestPartsMax } from './limits.ts'
import { RpcError } from './status.ts'

/**
 * Decodes a request that lies in `[start, end)`; `unary` picks between grpc-go's two texts. With
 * `shares`, the request holds views of `bytes`. Throws RpcError `Internal`.
 */
export function decodeRequest<T>(
  codec: Codec<T>,
  unary: boolean,
  bytes: Uint8Array,
  start = 0,
  end: number = bytes.length,
  shares = false,
): T {
  try {
    return codec.decode(bytes, start, end, requestPartsMax, shares)
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    const text = unary
      ? `grpc: error unmarshalling request: ${error.message}`
      : `grpc: failed to unmarshal the received message: ${error.message}`
    throw new RpcError('Internal', text, { cause: error })
  }
}

/** Encodes a reply into one buffer. Rejects with the errors of {@link encodeReply}. */
export async function wholeReply<T>(codec: Codec<T>, reply: RpcReply<T>): Promise<Uint8Array> {
  return reply instanceof EncodedPieces ? reply.whole() : encodeReply(codec, reply)
}

/** Encodes a reply. Throws RpcError `Internal` on failure, as grpc-go does. */
export function encodeReply<T>(codec: Codec<T>, reply: Encodable<T>): Uint8Array {
  try {
    return codec.encode(reply)
  } catch (error) {
    throw encodeFailure(error)
  }
}

/** Converts an EncodeError to grpc-go's status. Other errors pass through. */
export function encodeFailure(error: unknown): unknown {
  if (!(error instanceof EncodeError)) return error
  const text = `grpc: error while marshaling: ${error.message}`
  return new RpcError('Internal', text, { cause: error })
}

/** grpc-go's error for a path without a handler. `services` names the registered services. */
export function unknownMethod(path: string, services: ReadonlySet<string>): RpcError {
  return new RpcError('Unimplemented', unknownText(path, services))
}

function unknownText(path: string, services: ReadonlySet<string>): string {
  const name = path.replace(/^\//, '')
  const cut = name.lastIndexOf('/')
  if (cut < 0) return `malformed method name: ${JSON.stringify(path)}`
  const service = name.slice(0, cut)
  return services.has(service)
    ? `unknown method ${name.slice(cut + 1)} for service ${service}`
    : `unknown service ${service}`
}

/** Decodes a reply that lies in `[start, end)`. Throws RpcError `Internal` with grpc-go's text. */
export function decodeReply<T>(
  codec: Codec<T>,
  bytes: Uint8Array,
  start = 0,
  end: number = bytes.length,
): T {
  try {
    return codec.decode(bytes, start, end)
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    const text = `grpc: failed to unmarshal the received message: ${error.message}`
    throw new RpcError('Internal', text, { cause: error })
  }
}

/** The error of a call that its caller cancelled. */
export function canceled(signal: AbortSignal | undefined): RpcError {
  return new RpcError('Canceled', 'context canceled', { cause: signal?.reason })
}

/** The error of a call whose deadline has passed. */
export function deadlineExceeded(): RpcError {
  return new RpcError('DeadlineExceeded', 'context deadline exceeded')
}

/** grpc-go's error for a message over the receiver's size limit. */
export function messageTooLarge(length: number, bytesMax: number): RpcError {
  const text = `grpc: received message larger than max (${length} vs. ${bytesMax})`
  return new RpcError('ResourceExhausted', text)
}
