import { setMaxListeners } from 'node:events'
import { createServer, type AddressInfo, type Server } from 'node:net'
import t, { test } from 'tap'
import { grpcJsEngine } from '../../../src/rpc/grpc-js/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import { codec, method } from '../../../src/proto/index.ts'
import {
  EncodedPieces,
  type RpcEngine,
  type RpcError,
  type RpcServerOptions,
} from '../../../src/rpc/index.ts'
import { serverOptions, testServices } from '../test-services.ts'
import { becomesTrue } from '../../harness/until.ts'
import {
  block,
  callHeaders,
  frame,
  message,
  ping,
  preface,
  RawPeer,
  reset,
  settings,
  uint32,
  wholeCall,
  windowUpdate,
} from './raw-peer.ts'

const kvRange = method('etcdserverpb.KV', 'Range')
const watch = method('etcdserverpb.Watch', 'Watch')
const request = codec('etcdserverpb.RangeRequest')
const response = codec('etcdserverpb.RangeResponse')
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const range = (key: string, value = ''): Uint8Array =>
  request.encode({ key: bytes(key), rangeEnd: bytes(value) })

const large = { ...serverOptions, receiveBytesMax: 20_000_000 }

async function start(engine: RpcEngine = http2Engine, options: RpcServerOptions = large) {
  const { seen, services } = testServices()
  const server = engine.createServer(services, options)
  const url = await server.listen('http://127.0.0.1:0')
  t.teardown(() => server.close(0))
  return { seen, server, url }
}

void test('the HTTP/2 server acknowledges every ping of a quick series, in order', async (t) => {
  const { url } = await start()
  const peer = await RawPeer.connect(url)
  const numbered = (count: number): Buffer => frame(6, 0, 0, Buffer.alloc(8, count))
  const acks = () => peer.frames.filter(({ type }) => type === 6).map(({ payload }) => payload[7])
  const sends = [
    numbered(1),
    Buffer.concat([numbered(2), wholeCall(1, 'KV/Range', range('k'))]),
    numbered(3),
  ]
  for (const [at, sent] of sends.entries()) {
    peer.send(sent)
    t.ok(await becomesTrue(() => acks().length === at + 1))
  }
  peer.send(Buffer.concat([numbered(4), numbered(5)]))
  await becomesTrue(() => acks().length === 5)
  t.strictSame(acks(), [1, 2, 3, 4, 5])
  peer.socket.destroy()
})

void test('the HTTP/2 server sends a reply only as the flow-control window allows', async (t) => {
  const { url } = await start()
  const peer = await RawPeer.connect(url, settings([4, 10]))
  peer.send(wholeCall(1, 'KV/Range', range('k', 'v'.repeat(400))))
  const size =
    5 + response.encode({ kvs: [{ key: bytes('k'), value: bytes('v'.repeat(400)) }] }).length
  t.ok(await becomesTrue(() => peer.dataBytes(1) === 10), 'ten bytes, as the settings say')
  for (let expected = 11; expected <= 60; expected++) {
    peer.send(windowUpdate(1, 1))
    if (!(await becomesTrue(() => peer.dataBytes(1) === expected))) t.fail(`${expected} bytes`)
  }
  peer.send(settings([4, 5]))
  peer.send(windowUpdate(1, 4))
  await new Promise((resolve) => setTimeout(resolve, 20))
  t.equal(peer.dataBytes(1), 60, 'a window may be below nothing')
  peer.send(settings([4, 100_000]))
  t.ok(await becomesTrue(() => peer.dataBytes(1) === size), 'the rest')
  const trailers = await becomesTrue(() => peer.of(1, 1).length === 2)
  t.ok(trailers && (peer.of(1, 1).at(-1)?.flags ?? 0) % 2 === 1, 'and the status')
  peer.socket.destroy()
})

void test('HTTP/2 streams that wait for the connection window share it fairly', async (t) => {
  const { url } = await start()
  const peer = await RawPeer.connect(url, settings([4, 1_000_000]))
  for (const id of [1, 3, 5]) {
    peer.send(wholeCall(id, 'KV/Range', range('k', 'v'.repeat(300_000))))
  }
  t.ok(await becomesTrue(() => peer.dataBytes(1) >= 65_535))
  // The first may go to the one that is there alone.
  for (let round = 0; round < 15; round++) {
    peer.send(windowUpdate(0, 1000))
    await becomesTrue(
      () => peer.of(0).reduce((sum, one) => sum + one.payload.length, 0) >= 66_535 + round * 1000,
    )
  }
  t.ok(peer.dataBytes(3) >= 2000 && peer.dataBytes(5) >= 2000, 'none of them starves')
  peer.send(reset(3), windowUpdate(0, 10_000_000))
  t.ok(await becomesTrue(() => peer.dataBytes(1) > 300_000 && peer.dataBytes(5) > 300_000))
  peer.socket.destroy()
})

void test('the server applies backpressure to a paused reader with a huge window', async (t) => {
  const { url, seen } = await start()
  const peer = await RawPeer.connect(url, settings([4, 2 ** 31 - 1]))
  peer.send(windowUpdate(0, 2 ** 31 - 65_536))
  peer.socket.pause()
  peer.send(wholeCall(1, 'Maintenance/Snapshot', Buffer.alloc(0)))
  t.ok(await becomesTrue(() => seen.stalled !== undefined), 'send answered false')
  peer.socket.resume()
  t.ok(await becomesTrue(() => peer.of(1, 1).length === 2), 'all of it comes when it reads on')
  t.ok(peer.dataBytes(1) > 10_000_000)
  peer.socket.destroy()
})

void test('a chunked gRPC reply is produced on demand; a failure resets the stream', async (t) => {
  const piece = response.encode({ kvs: [{ value: Buffer.alloc(100_000) }] })
  let made = 0
  async function* pieces(last: number): AsyncGenerator<Uint8Array, void, void> {
    for (; made < last; made++) yield piece
    if (last < 100) throw new Error('a page is damaged')
  }
  const Range = ({ limit }: { limit: number }): EncodedPieces<never> => {
    made = 0
    return new EncodedPieces(100 * piece.length, pieces(limit))
  }
  const server = http2Engine.createServer({ 'etcdserverpb.KV': { Range } }, large)
  t.teardown(() => server.close(0))
  const url = await server.listen('http://127.0.0.1:0')
  const peer = await RawPeer.connect(url, settings([4, 1_000_000]))
  peer.send(wholeCall(1, 'KV/Range', request.encode({ limit: 100 })))
  t.ok(await becomesTrue(() => peer.dataBytes(1) === 65_535))
  await new Promise((resolve) => setTimeout(resolve, 20))
  t.ok(made < 8, `${made} of 100 pieces while nobody reads them`)
  peer.send(settings([4, 20_000_000]), windowUpdate(0, 20_000_000))
  t.ok(await becomesTrue(() => peer.dataBytes(1) === 5 + 100 * piece.length), 'the rest')
  t.ok(await becomesTrue(() => peer.of(1, 1).length === 2), 'and the status')
  peer.send(wholeCall(3, 'KV/Range', request.encode({ limit: 5 })))
  t.ok(await becomesTrue(() => peer.of(3, 3).length === 1), 'a reset')
  t.equal(peer.of(1, 3).length, 1, 'and no status')
  peer.socket.destroy()
})

void test('a closing server lets an active reader finish a long reply past the grace', async (t) => {
  const piece = response.encode({ kvs: [{ value: Buffer.alloc(100_000) }] })
  async function* pieces(): AsyncGenerator<Uint8Array, void, void> {
    for (let made = 0; made < 10; made++) yield piece
  }
  const Range = () => new EncodedPieces<never>(10 * piece.length, pieces())
  const server = http2Engine.createServer({ 'etcdserverpb.KV': { Range } }, large)
  const url = await server.listen('http://127.0.0.1:0')
  const reader = await RawPeer.connect(url)
  const idler = await RawPeer.connect(url)
  for (const peer of [reader, idler]) peer.send(wholeCall(1, 'KV/Range', request.encode({})))
  t.ok(await becomesTrue(() => reader.dataBytes(1) === 65_535 && idler.dataBytes(1) === 65_535))
  const begun = performance.now()
  const closed = server.close(500)
  while (reader.dataBytes(1) < 5 + 10 * piece.length && performance.now() - begun < 6000) {
    reader.send(windowUpdate(0, 60_000), windowUpdate(1, 60_000))
    await new Promise((resolve) => setTimeout(resolve, 80))
  }
  t.equal(reader.dataBytes(1), 5 + 10 * piece.length, 'all of it')
  t.ok(performance.now() - begun > 1000, 'after the grace')
  await closed
  t.equal(idler.dataBytes(1), 65_535, 'who does not read is cut')
  for (const peer of [reader, idler]) peer.socket.destroy()
})

void test('the server withholds flow-control credit until the handler reads requests', async (t) => {
  const openBefore = 1024 * 1024
  const { url, seen } = await start()
  const peer = await RawPeer.connect(url)
  const create = codec('etcdserverpb.WatchRequest').encode({
    createRequest: { startRevision: 50 },
  })
  peer.send(callHeaders(1, 'Watch/Watch'), frame(0, 0, 1, message(create)))
  t.ok(await becomesTrue(() => seen.readOn !== undefined))
  const filler = codec('etcdserverpb.WatchRequest').encode({
    createRequest: { key: Buffer.alloc(10_000) },
  })
  const body = message(filler)
  const credit = () => peer.of(8, 1).reduce((sum, one) => sum + one.payload.readUInt32BE(0), 0)
  let sent = message(create).length
  for (let before = -1; before !== credit();) {
    before = credit()
    for (; sent + body.length <= openBefore + before; sent += body.length) {
      peer.send(frame(0, 0, 1, body))
    }
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
  t.ok(sent < 2 * openBefore, `the window closes: ${sent}`)
  seen.readOn?.()
  t.ok(await becomesTrue(() => openBefore + credit() - sent > openBefore / 2), 'and opens again')
  peer.send(frame(0, 0, 1, Buffer.alloc(16_384)), reset(1))
  peer.socket.destroy()
})

void test('unread empty gRPC messages also make the server withhold window credit', async (t) => {
  const { url, seen } = await start()
  const peer = await RawPeer.connect(url)
  const create = codec('etcdserverpb.WatchRequest').encode({
    createRequest: { startRevision: 50 },
  })
  peer.send(callHeaders(1, 'Watch/Watch'), frame(0, 0, 1, message(create)))
  t.ok(await becomesTrue(() => seen.readOn !== undefined))
  const empty = Buffer.concat(Array.from({ length: 3000 }, () => message(Buffer.alloc(0))))
  for (let sent = 0; sent < 300_000; sent += empty.length) peer.send(frame(0, 0, 1, empty))
  peer.send(ping())
  await peer.frame(6)
  t.equal(peer.of(8, 1).length, 0, 'no more are asked for')
  seen.readOn?.()
  t.ok(await peer.frame(8, 1), 'until they are read')
  peer.socket.destroy()
})

void test('6 MB messages pass both ways between the built-in gRPC engine and grpc-js', async (t) => {
  const value = 'x'.repeat(6_000_000)
  for (const [serving, calling] of [
    [http2Engine, grpcJsEngine],
    [grpcJsEngine, http2Engine],
    [http2Engine, http2Engine],
  ] as const) {
    const { url } = await start(serving)
    const channel = calling.connect(url)
    const calls = Array.from({ length: 3 }, () =>
      channel.unary(kvRange, { key: bytes('k'), rangeEnd: bytes(value) }),
    )
    const sizes = (await Promise.all(calls)).map(({ kvs }) => kvs[0]?.value.length)
    t.same(sizes, [value.length, value.length, value.length], `${calling.name} to ${serving.name}`)
    channel.close()
  }
})

void test('the built-in gRPC engine and grpc-js queue calls beyond the stream limit', async (t) => {
  for (const [serving, calling] of [
    [http2Engine, grpcJsEngine],
    [grpcJsEngine, http2Engine],
    [http2Engine, http2Engine],
  ] as const) {
    // The limit of streams is below what is asked for: the rest waits for its turn.
    const { url } = await start(serving, { ...large, concurrentStreamsMax: 50 })
    const channel = calling.connect(url)
    const stream = channel.stream(watch)
    stream.send({ createRequest: { startRevision: 1 } })
    const calls = Array.from({ length: 400 }, async (_, at) => {
      const { count } = await channel.unary(kvRange, {
        key: bytes(at % 9 === 0 ? 'short' : 'k'),
        limit: at,
      })
      return count === at
    })
    t.ok((await Promise.all(calls)).every(Boolean), `${calling.name} to ${serving.name}`)
    stream.end()
    for await (const reply of stream) t.equal(reply.watchId, 1)
    channel.close()
  }
})

/** A server that answers the frames of a client as `answer` says. */
async function rawServer(
  answer: (peer: RawPeer, one: { type: number; flags: number; id: number }) => void,
  hello: Buffer = settings(),
): Promise<{ url: string; peers: RawPeer[]; server: Server }> {
  const peers: RawPeer[] = []
  const server = createServer((socket) => {
    const peer = new RawPeer(socket, preface.length)
    peers.push(peer)
    peer.send(hello)
    let seen = 0
    socket.on('data', () => {
      while (seen < peer.frames.length) {
        const one = peer.frames[seen++]
        if (one !== undefined) answer(peer, one)
      }
    })
  })
  server.listen(0, '127.0.0.1')
  await new Promise((resolve) => server.once('listening', resolve))
  t.teardown(() => {
    server.close()
    for (const { socket } of peers) socket.destroy()
  })
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, peers, server }
}

const okHead = block([
  [':status', '200'],
  ['content-type', 'application/grpc'],
])
const ok = (id: number) =>
  Buffer.concat([
    frame(1, 4, id, okHead),
    frame(0, 0, id, message(response.encode({ count: id }))),
    frame(1, 5, id, block([['grpc-status', '0']])),
  ])

void test('the HTTP/2 client obeys a changing limit on concurrent streams', async (t) => {
  let open = 0
  let most = 0
  const { url, peers } = await rawServer(
    (peer, { type, id }) => {
      if (type === 1) most = Math.max(most, ++open)
      if (type !== 0) return
      open -= 1
      peer.send(ok(id))
    },
    settings([3, 1]),
  )
  const channel = http2Engine.connect(url)
  t.teardown(() => channel.close())
  const ask = () => channel.unary(kvRange, { key: bytes('k') })
  const replies = await Promise.all(Array.from({ length: 10 }, ask))
  t.equal(most, 1)
  t.equal(replies.length, 10, 'each got its turn')
  peers[0]?.send(settings([3, 0]))
  await new Promise((resolve) => setTimeout(resolve, 20))
  const waiting = Promise.all([ask(), ask()])
  await new Promise((resolve) => setTimeout(resolve, 20))
  peers[0]?.send(settings([3, 5]))
  t.equal((await waiting).length, 2, 'calls begin when the settings allow it')
})

void test('the HTTP/2 client keeps its connection after late replies to cancelled calls', async (t) => {
  const late: number[] = []
  const { url, peers } = await rawServer((_peer, { type, id }) => {
    if (type === 1) late.push(id)
  })
  const channel = http2Engine.connect(url)
  t.teardown(() => channel.close())
  const gone = new AbortController()
  setMaxListeners(0, gone.signal)
  const calls = Array.from({ length: 3000 }, () =>
    channel.unary(kvRange, { key: bytes('k') }, { signal: gone.signal }).catch(() => 'given up'),
  )
  t.ok(await becomesTrue(() => late.length === 3000))
  gone.abort()
  t.ok((await Promise.all(calls)).every((one) => one === 'given up'))
  const [peer] = peers
  for (const id of late) peer?.send(ok(id))
  const next = channel.unary(kvRange, { key: bytes('k') })
  t.ok(await becomesTrue(() => late.length === 3001))
  peer?.send(ok(late.at(-1) ?? 0))
  t.ok(await next, 'the connection goes on')
  t.equal(peers.length, 1)
})

void test('on GOAWAY the client finishes accepted calls and reconnects for new ones', async (t) => {
  const { url, peers } = await rawServer((peer, { type, flags, id }) => {
    if (type === 0 && flags === 1 && peers.length > 1) peer.send(ok(id))
  })
  const channel = http2Engine.connect(url)
  t.teardown(() => channel.close())
  const ask = () =>
    channel.unary(kvRange, { key: bytes('k') }).catch((error: unknown) => error as RpcError)
  const first = ask()
  const second = ask()
  t.ok(await becomesTrue(() => peers[0]?.of(0).length === 2))
  peers[0]?.send(frame(7, 0, 0, Buffer.concat([uint32(1), uint32(0), Buffer.from('bye')])))
  t.match(await second, { code: 'Unavailable', neverSent: true }, 'it was not looked at')
  t.match(await ask(), { count: 1 }, 'a new connection')
  t.equal(peers.length, 2)
  peers[0]?.send(ok(1))
  t.match(await first, { count: 1 }, 'it was')
  t.ok(await becomesTrue(() => peers[0]?.closed === true), 'and nothing keeps the old connection')
})

void test('the HTTP/2 server finishes open calls after a client sends GOAWAY', async (t) => {
  const { url } = await start()
  const peer = await RawPeer.connect(url)
  peer.send(wholeCall(1, 'KV/Range', range('short')))
  peer.send(frame(7, 0, 0, Buffer.concat([uint32(0), uint32(0)])))
  t.ok(await becomesTrue(() => peer.closed))
  t.equal(peer.of(1, 1).length, 2)
})

void test('a malformed response fails the gRPC call without crashing the client', async (t) => {
  const answers: Record<string, Buffer> = {
    'a reply of 4 GB': Buffer.concat([
      frame(1, 4, 1, okHead),
      frame(0, 0, 1, Buffer.from('00ffffffff00', 'hex')),
    ]),
    'a compressed one': Buffer.concat([
      frame(1, 4, 1, okHead),
      frame(0, 0, 1, message(bytes('x'), 1)),
    ]),
    'no protobuf': Buffer.concat([
      frame(1, 4, 1, okHead),
      frame(0, 0, 1, message(Buffer.from([0xff]))),
    ]),
    'no gRPC': frame(1, 5, 1, block([[':status', 'constructor']])),
    'no HTTP/2': Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n'),
    nothing: frame(7, 0, 0, Buffer.concat([uint32(0), uint32(11)])),
    'headers without end': Buffer.concat(Array.from({ length: 40 }, () => frame(9, 0, 1, okHead))),
  }
  for (const [name, answer] of Object.entries(answers)) {
    const { url } = await rawServer((peer, { type }) => {
      if (type === 0) peer.send(answer)
    })
    const channel = http2Engine.connect(url)
    await t.rejects(channel.unary(kvRange, { key: bytes('k') }), { name: 'RpcError' }, name)
    channel.close()
  }
})

void test('a gRPC deadline beyond 2^31 ms does not expire immediately', async (t) => {
  const { url } = await start()
  const channel = http2Engine.connect(url)
  t.teardown(() => channel.close())
  const options = { deadlineMs: 2 ** 31 + 1000 }
  t.ok(await channel.unary(kvRange, { key: bytes('short') }, options))
})

void test('a deadline resets a stream whose reply is blocked by flow control', async (t) => {
  const { url } = await start()
  const peer = await RawPeer.connect(url, settings([4, 0]))
  peer.send(callHeaders(1, 'KV/Range', ['grpc-timeout', '50m']))
  peer.send(frame(0, 1, 1, message(range('k'))))
  t.equal(await peer.resetCode(1), 8)
  peer.socket.destroy()
})

void test('a deadline that expires between chunks of a gRPC reply resets the stream', async (t) => {
  const piece = response.encode({ kvs: [{ value: Buffer.alloc(100) }] })
  async function* pieces(): AsyncGenerator<Uint8Array, void, void> {
    yield piece
    await new Promise(() => {})
  }
  const Range = () => new EncodedPieces<never>(2 * piece.length, pieces())
  const server = http2Engine.createServer({ 'etcdserverpb.KV': { Range } }, large)
  const peer = await RawPeer.connect(await server.listen('http://127.0.0.1:0'))
  peer.send(callHeaders(1, 'KV/Range', ['grpc-timeout', '1S']))
  peer.send(frame(0, 1, 1, message(range('k'))))
  t.equal(await peer.resetCode(1), 8, 'CANCEL, and no trailers')
  peer.socket.destroy()
  await server.close(0)
})
