import type { Writable } from 'node:stream'
import { finished } from 'node:stream/promises'
import { promisify } from 'node:util'
import { createGzip, gzip } from 'node:zlib'
import type { HeaderMap } from '../../client/transport.ts'
import type { ApiRequest, StreamedBodySink, StreamedResponseBody } from '../http/message.ts'

const compress = promisify(gzip)
/** Below this size, compression takes longer than sending the bytes on a local network. */
const GZIP_BYTES_MIN = 128 << 10
const PACKED = { 'content-encoding': 'gzip' }

/** Takes the body of a response. It ignores all calls once the client has gone. */
export interface ResponseSink extends StreamedBodySink {
  end(last?: Uint8Array): void
}

/** Sends the status and the headers of a response, with those that the transport adds. */
export type StartResponse = (own: HeaderMap) => ResponseSink

/** Sends a whole body, compressed if it is large. */
export async function sendWhole(
  request: ApiRequest,
  pieces: readonly Uint8Array[],
  start: StartResponse,
): Promise<void> {
  const plain = (pieces.length === 1 ? pieces[0] : undefined) ?? Buffer.concat(pieces)
  const isPacked = plain.length >= GZIP_BYTES_MIN && acceptsGzip(request)
  const bytes = isPacked ? await compress(plain, { level: 1 }) : plain
  const length = { 'content-length': String(bytes.length) }
  start(isPacked ? { ...length, ...PACKED } : length).end(bytes)
}

/** Sends a streamed body, compressed if it is not live and the client accepts gzip. */
export async function sendStream(
  request: ApiRequest,
  { isLive, run }: StreamedResponseBody,
  start: StartResponse,
): Promise<void> {
  const isPacked = !isLive && acceptsGzip(request)
  const out = start(isPacked ? PACKED : {})
  await (isPacked ? sendPacked(request, run, out) : run(out))
  out.end()
}

/** A Node stream as a sink. */
export function sinkOf(out: Writable): ResponseSink {
  return {
    write: (chunk) => {
      if (!out.destroyed) out.write(chunk)
    },
    isFull: () => out.writableNeedDrain,
    onDrain: (listener) => void out.on('drain', listener),
    end: (last) => {
      if (!out.destroyed) out.end(last)
    },
  }
}

async function sendPacked(
  { signal }: ApiRequest,
  run: StreamedResponseBody['run'],
  out: StreamedBodySink,
): Promise<void> {
  const packer = createGzip({ level: 1 })
  const drop = (): void => void packer.destroy()
  signal.addEventListener('abort', drop)
  out.onDrain(() => packer.resume())
  packer.on('data', (chunk: Buffer) => {
    out.write(chunk)
    if (out.isFull()) packer.pause()
  })
  const sink = sinkOf(packer)
  await Promise.all([run(sink).then(() => sink.end()), finished(packer)]).finally(drop)
}

function acceptsGzip({ headers }: ApiRequest): boolean {
  const accepted = (headers['accept-encoding'] ?? '').split(',')
  return accepted.some((one) => one.trim().split(';', 1)[0] === 'gzip')
}
