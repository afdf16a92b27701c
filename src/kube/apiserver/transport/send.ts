import type { OutgoingHttpHeaders } from 'node:http'
import type { Readable, Writable } from 'node:stream'
import { promisify } from 'node:util'
import { createGzip, gzip } from 'node:zlib'
import type { ApiRequest, BodySink, RequestBody, StreamBody } from '../http/message.ts'
import type { HeaderMap } from '../../client/transport.ts'

const compress = promisify(gzip)
/** Below this size, compression takes longer than sending the bytes on a local network. */
const GZIP_BYTES_MIN = 128 << 10

/** Sends the status and the headers of a response, and returns the stream for its body. */
export type StartResponse = (headers: OutgoingHttpHeaders) => Writable

/** Sends a whole body, compressed if it is large. */
export async function sendWhole(
  request: ApiRequest,
  headers: HeaderMap,
  pieces: readonly Uint8Array[],
  start: StartResponse,
): Promise<void> {
  const plain = (pieces.length === 1 ? pieces[0] : undefined) ?? Buffer.concat(pieces)
  const isPacked = plain.length >= GZIP_BYTES_MIN && acceptsGzip(request)
  const bytes = isPacked ? await compress(plain, { level: 1 }) : plain
  const all = { 'content-length': bytes.length, ...headers } as OutgoingHttpHeaders
  if (isPacked) all['content-encoding'] = 'gzip'
  const out = start(all)
  if (isOpen(out)) out.end(bytes)
}

/** Sends a streamed body, compressed if it is not live and the client accepts gzip. */
export async function sendStream(
  request: ApiRequest,
  headers: HeaderMap,
  { isLive, run }: StreamBody,
  start: StartResponse,
): Promise<void> {
  const isPacked = !isLive && acceptsGzip(request)
  const all = isPacked ? { ...headers, 'content-encoding': 'gzip' } : headers
  let out = start(all as OutgoingHttpHeaders)
  if (isPacked && isOpen(out)) {
    const packer = createGzip({ level: 1 })
    packer.pipe(out).once('close', () => packer.destroy())
    out = packer
  }
  await run(sinkOf(out))
  if (isOpen(out)) out.end()
}

/** A body that is read on demand. A reader that stops early leaves the connection open. */
export function bodyOf(stream: Readable): RequestBody {
  return { [Symbol.asyncIterator]: () => stream.iterator({ destroyOnReturn: false }) }
}

function sinkOf(out: Writable): BodySink {
  return {
    write: (chunk) => void (isOpen(out) && out.write(chunk)),
    isFull: () => out.writableNeedDrain,
    onDrain: (listener) => void out.on('drain', listener),
  }
}

/** HTTP/2 ends the stream by itself if the response can have no body, as for HEAD or 304. */
function isOpen(out: Writable): boolean {
  return !out.destroyed && !out.writableEnded
}

function acceptsGzip({ headers }: ApiRequest): boolean {
  const accepted = (headers['accept-encoding'] ?? '').split(',')
  return accepted.some((one) => one.trim().split(';', 1)[0] === 'gzip')
}
