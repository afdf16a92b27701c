import type { IncomingMessage } from 'node:http'
import { TIMER_MS_MAX } from '../../../base/index.ts'
import {
  canceled,
  deadlineExceeded,
  factsOf,
  parseTimeout,
  RpcError,
  type RpcCallContext,
} from '../../../rpc/index.ts'

/** Headers with this prefix become call metadata, without the prefix. */
const METADATA_PREFIX = 'grpc-metadata-'

/** The context of a call that arrived over HTTP. */
export class HttpCall implements RpcCallContext {
  readonly metadata: ReadonlyMap<string, string>
  readonly peer: string
  readonly #aborter = new AbortController()
  readonly #deadline: NodeJS.Timeout | undefined

  /** `authorization` overrides the header. Throws RpcError for a malformed `grpc-timeout`. */
  constructor({ headers, socket }: IncomingMessage, authorization = headers.authorization) {
    const { remoteAddress, remotePort } = factsOf(socket)
    this.peer = remoteAddress === undefined ? 'HTTP/1' : `${remoteAddress}:${remotePort}`
    this.metadata = metadataOf(headers, authorization)
    const timeout = headers['grpc-timeout']
    if (typeof timeout !== 'string') return
    const milliseconds = parseTimeout(timeout)
    if (milliseconds === undefined) {
      throw new RpcError('InvalidArgument', `invalid grpc-timeout: ${timeout}`)
    }
    if (milliseconds > TIMER_MS_MAX) return
    this.#deadline = setTimeout(() => this.abort(deadlineExceeded()), milliseconds)
  }

  get aborted(): boolean {
    return this.signal.aborted
  }

  get signal(): AbortSignal {
    return this.#aborter.signal
  }

  /** Aborts the call. The default reason is that the client disconnected. */
  abort(reason: RpcError = canceled(undefined)): void {
    clearTimeout(this.#deadline)
    this.#aborter.abort(reason)
  }
}

function metadataOf(
  headers: IncomingMessage['headers'],
  authorization: string | undefined,
): ReadonlyMap<string, string> {
  const metadata = new Map<string, string>()
  for (const [name, value] of Object.entries(headers)) {
    if (!name.startsWith(METADATA_PREFIX) || value === undefined) continue
    metadata.set(name.slice(METADATA_PREFIX.length), String(value))
  }
  if (authorization !== undefined) metadata.set('authorization', authorization)
  return metadata
}
