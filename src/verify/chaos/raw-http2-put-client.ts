import { connect, type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2'
import { errorText } from '../../base/index.ts'
import { method } from '../../proto/index.ts'
import { RpcError, Status, type RpcStatusName } from '../../rpc/index.ts'
import type { SendPut } from '../workloads/index.ts'

const put = method('etcdserverpb.KV', 'Put')

/** A gRPC message begins with a flag and its length. */
const PREFIX_BYTES = 5

/**
 * Sends puts to one member over `node:http2`. A Channel cannot stand in: it ends a call by its own
 * timer, and so hides when the member would have.
 */
export class RawHttp2PutClient {
  readonly #url: string
  #session: ClientHttp2Session | undefined

  constructor(url: string) {
    this.#url = url
  }

  readonly send: SendPut = (request, grpcTimeout, signal) =>
    new Promise((resolve, reject) => {
      const headers = {
        ':method': 'POST',
        ':path': put.path,
        'content-type': 'application/grpc',
        'grpc-timeout': grpcTimeout,
        te: 'trailers',
      }
      const stream = this.#connected().request(headers, { signal })
      const chunks: Buffer[] = []
      let failure: RpcError | undefined = new RpcError('Unavailable', 'the call has no status')
      const noteStatus = (fields: IncomingHttpHeaders): void => {
        if (fields['grpc-status'] !== undefined) failure = failureOf(fields)
      }
      stream.on('response', noteStatus)
      stream.on('trailers', noteStatus)
      stream.on('data', (chunk: Buffer) => chunks.push(chunk))
      stream.on('error', (error) => (failure = new RpcError('Unavailable', errorText(error))))
      stream.on('close', () => {
        if (failure !== undefined) return reject(failure)
        const reply = put.response.decode(Buffer.concat(chunks).subarray(PREFIX_BYTES))
        resolve(reply.header?.revision ?? 0)
      })
      const message = put.request.encode(request)
      const prefix = Buffer.alloc(PREFIX_BYTES)
      prefix.writeUInt32BE(message.length, 1)
      stream.end(Buffer.concat([prefix, message]))
    })

  close(): void {
    this.#session?.destroy()
  }

  #connected(): ClientHttp2Session {
    if (this.#session === undefined || this.#session.closed || this.#session.destroyed) {
      this.#session = connect(this.#url)
      // Each stream of the session reports the error too.
      this.#session.on('error', () => {})
    }
    return this.#session
  }
}

function failureOf(fields: IncomingHttpHeaders): RpcError | undefined {
  const code = Number(fields['grpc-status'])
  if (code === Status.OK) return undefined
  const names = Object.keys(Status) as RpcStatusName[]
  const name = names.find((each) => Status[each] === code) ?? 'Unknown'
  return new RpcError(name, String(fields['grpc-message'] ?? ''))
}
