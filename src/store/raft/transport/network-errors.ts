import { assert, errorText, KeelsonError, NetworkError } from '../../../base/index.ts'
import { RpcError } from '../../../rpc/index.ts'

/** The trailer that carries the code of a peer's error. */
const codeTrailer = 'keelson-code'

/** Encodes a member's error as a gRPC status: its text, and its code if it has one. */
export function refusal(error: unknown): RpcError {
  const trailers = new Map<string, string>()
  if (error instanceof KeelsonError) trailers.set(codeTrailer, error.code)
  return new RpcError('FailedPrecondition', errorText(error), { cause: error, trailers })
}

/** Converts the failure of a call to a peer. `url` appears only in the message. */
export function networkError(error: unknown, url: string): NetworkError {
  assert(error instanceof RpcError, 'a call through an engine fails with an RpcError')
  const text = `${url}: ${error.message}`
  if (error.code === 'Unavailable') return new NetworkError('unreachable', text, { cause: error })
  if (error.code === 'Canceled' || error.code === 'DeadlineExceeded') {
    return new NetworkError('cancelled', text, { cause: error })
  }
  // Without the URL: this text is passed on to clients, which do not know peer addresses.
  const peerCode = error.trailers.get(codeTrailer)
  const options = peerCode === undefined ? { cause: error } : { cause: error, peerCode }
  return new NetworkError('refused', error.message, options)
}
