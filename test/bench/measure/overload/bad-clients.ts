import { connect, type ClientHttp2Session } from 'node:http2'
import { connect as dial, type Socket } from 'node:net'
import { method, type Encodable, type Method } from '../../../../src/proto/index.ts'

const range = method('etcdserverpb.KV', 'Range')
const watch = method('etcdserverpb.Watch', 'Watch')
const put = method('etcdserverpb.KV', 'Put')
/** Calls of each kind per connection. */
const CALLS = 4
const VANISH_MS = 200
const VALUE_BYTES = 1000

/** As both key and range end, selects all keys. */
const ALL = Uint8Array.of(0)
const everything = { key: ALL, rangeEnd: ALL }
const PAGE_KEYS = 100

/** Opens a connection that ranges and watches all keys but never reads the responses. */
export function openSlowReader(url: string): () => void {
  const { session, socket } = open(url)
  for (let at = 0; at < CALLS; at++) {
    call(session, range, everything)
    call(session, watch, { createRequest: everything })
  }
  return () => socket.destroy()
}

/** Opens a connection that starts calls and is reset before it reads the responses. */
export function vanish(url: string, key: string): void {
  const { session, socket } = open(url)
  for (let at = 0; at < CALLS; at++) {
    call(session, put, { key: Buffer.from(key), value: Buffer.alloc(VALUE_BYTES) })
    call(session, range, { ...everything, limit: PAGE_KEYS })
    call(session, watch, { createRequest: everything })
  }
  setTimeout(() => socket.resetAndDestroy(), VANISH_MS)
}

function open(url: string): { session: ClientHttp2Session; socket: Socket } {
  const { hostname, port } = new URL(url)
  const socket = dial(Number(port), hostname)
  const session = connect(url, { createConnection: () => socket })
  session.on('error', () => undefined)
  return { session, socket }
}

/** Starts a call whose response is never read. */
function call<Req>(
  session: ClientHttp2Session,
  { path, request }: Method<Req>,
  message: Encodable<Req>,
): void {
  const headers = { 'content-type': 'application/grpc', te: 'trailers' }
  const stream = session.request({ ':method': 'POST', ':path': path, ...headers })
  stream.on('error', () => undefined)
  const body = request.encode(message)
  const head = Buffer.alloc(5)
  head.writeUInt32BE(body.length, 1)
  stream.write(Buffer.concat([head, body]))
  // A watch stays open only while its request stream does.
  if (path !== watch.path) stream.end()
}
