import type { IncomingMessage, ServerResponse } from 'node:http'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { promisify } from 'node:util'
import { createGzip, gzip } from 'node:zlib'
import type { Answer } from './response.ts'
import { warningHeaders } from './warning-headers.ts'

const compress = promisify(gzip)
/** Below this size, compression takes longer than sending the bytes on a local network. */
const GZIP_BYTES_MIN = 128 << 10

/** Sends a response, compressed if it is large, or 304 if the client's ETag matches. */
export async function send(
  request: IncomingMessage,
  response: ServerResponse,
  { status, type, pieces, rest, etag }: Answer,
  warnings: readonly string[] = [],
): Promise<void> {
  response.setHeader('content-type', type)
  response.setHeader('cache-control', 'no-cache, private')
  if (warnings.length > 0) response.setHeader('warning', warningHeaders(warnings))
  if (etag !== undefined) {
    response.setHeader('etag', etag)
    response.setHeader('vary', 'Accept')
    if (request.headers['if-none-match'] === etag) return void response.writeHead(304).end()
  }
  if (rest !== undefined) {
    response.statusCode = status
    return sendStream(request, response, rest)
  }
  const size = pieces.reduce((sum, piece) => sum + piece.length, 0)
  const isPacked = size >= GZIP_BYTES_MIN && acceptsGzip(request)
  const sent = isPacked ? [await compress(Buffer.concat(pieces), { level: 1 })] : pieces
  if (isPacked) response.setHeader('content-encoding', 'gzip')
  response.setHeader('content-length', isPacked ? (sent[0]?.length ?? 0) : size)
  response.writeHead(status)
  response.cork()
  for (const piece of sent) response.write(piece)
  response.uncork()
  response.end()
}

/** Sends a streamed body, compressed if the client accepts gzip. */
async function sendStream(
  request: IncomingMessage,
  response: ServerResponse,
  pieces: AsyncIterable<Uint8Array>,
): Promise<void> {
  const source = Readable.from(pieces, { objectMode: false })
  try {
    if (!acceptsGzip(request)) return await pipeline(source, response)
    response.setHeader('content-encoding', 'gzip')
    await pipeline(source, createGzip({ level: 1 }), response)
  } catch (error) {
    // A client that disconnects is not an error.
    if (!response.destroyed) throw error
  }
}

function acceptsGzip({ headers }: IncomingMessage): boolean {
  const accepted = (headers['accept-encoding'] ?? '').split(',')
  return accepted.some((one) => one.trim().split(';', 1)[0] === 'gzip')
}
