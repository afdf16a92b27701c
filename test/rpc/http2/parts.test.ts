import { EventEmitter } from 'node:events'
import { createServer, connect, type AddressInfo, type Socket } from 'node:net'
import { deflateSync, gzipSync } from 'node:zlib'
import { mock } from 'node:test'
import t, { test } from 'tap'
import { seededRandom } from '../../../src/base/index.ts'
import { codec } from '../../../src/proto/index.ts'
import { decodeRequest } from '../../../src/rpc/answers.ts'
import { HeaderBudget } from '../../../src/rpc/http2/server/header-budget.ts'
import { FrameReader } from '../../../src/rpc/http2/frames/frame-reader.ts'
import { FrameWriter } from '../../../src/rpc/http2/frames/frame-writer.ts'
import {
  formatTimeout,
  parseTimeout,
  percentDecode,
  percentEncode,
} from '../../../src/rpc/http2/grpc-text.ts'
import { RpcBufferBudget } from '../../../src/rpc/held-bytes.ts'
import { ClientKeepalive } from '../../../src/rpc/http2/client/client-keepalive.ts'
import { MessageQueue } from '../../../src/rpc/http2/message-queue.ts'
import { MessageReader, type GrpcStreamReadState } from '../../../src/rpc/http2/message-reader.ts'
import { ReceiveBudget } from '../../../src/rpc/http2/receive-budget.ts'
import { freshSeed } from '../../harness/seeds.ts'
import { becomesTrue } from '../../harness/until.ts'
import { frame, message, parseFrames, type Frame } from './raw-peer.ts'

const seed = freshSeed()
t.comment(`seed ${seed}`)
const random = seededRandom(seed)
const randomBytes = (size: number): Buffer => {
  return Buffer.from(Array.from({ length: size }, () => random.below(256)))
}

/** Every way to cut bytes in three, and some in many. */
function* cuts(bytes: Buffer): Generator<Buffer[]> {
  for (let first = 0; first <= bytes.length; first++) {
    const second = first + random.below(bytes.length - first + 1)
    yield [bytes.subarray(0, first), bytes.subarray(first, second), bytes.subarray(second)]
  }
  yield Array.from(bytes, (byte) => Buffer.from([byte]))
}

void test('the HTTP/2 frame reader yields the same frames however the input is split', (t) => {
  const sizes = [0, 1, 8, 40, 0, 300, 2]
  const sent = sizes.map((size, at) => frame(at, 255 - at, 2 ** 31 - 1 - at, randomBytes(size)))
  const expected = parseFrames(Buffer.concat(sent)).frames
  let different = 0
  for (const pieces of cuts(Buffer.concat(sent))) {
    const got: Frame[] = []
    const reader = new FrameReader((type, flags, id, bytes, start, end) => {
      got.push({ type, flags, id, payload: Buffer.from(bytes.subarray(start, end)) })
    })
    for (const piece of pieces) reader.read(piece)
    const same = got.every((one, at) => one.payload.equals(expected[at]?.payload ?? one.payload))
    const heads = (all: Frame[]) =>
      JSON.stringify(all.map(({ type, flags, id }) => [type, flags, id]))
    if (!same || heads(got) !== heads(expected) || reader.partial) different += 1
  }
  t.equal(different, 0)
  const reader = new FrameReader(() => {})
  t.throws(() => reader.read(frame(0, 0, 1, Buffer.alloc(16_385))), { code: 'frameSizeError' })
  const slow = new FrameReader(() => {})
  slow.read(Buffer.from([0]))
  t.ok(slow.partial)
  t.throws(() => slow.read(Buffer.from([0x40, 1, 0, 0, 0, 0, 0, 1])), { code: 'frameSizeError' })
  t.end()
})

void test('a DATA frame that spans reads is passed on in pieces, and ends once', (t) => {
  const body = randomBytes(60)
  const wrong = [...cuts(Buffer.concat([frame(0, 1, 5, body), frame(6, 0, 0, randomBytes(8))]))]
    .map((pieces) => {
      const got: Frame[] = []
      const reader = new FrameReader((type, flags, id, bytes, start, end) => {
        got.push({ type, flags, id, payload: Buffer.from(bytes.subarray(start, end)) })
      })
      for (const piece of pieces) if (piece.length > 0) reader.read(piece)
      return got
    })
    .filter((got) => {
      const data = got.slice(0, -1)
      const heads = data.map(({ type, flags, id }) => `${type}/${flags}/${id} `).join('')
      const isWhole = Buffer.concat(data.map(({ payload }) => payload)).equals(body)
      return !isWhole || !/^(0\/0\/5 )*0\/1\/5 $/.test(heads) || got.at(-1)?.type !== 6
    })
  t.strictSame(wrong, [])
  t.end()
})

function readAll(pieces: readonly Buffer[], encoding?: string, bytesMax = 100_000) {
  const budget = new ReceiveBudget(1_000_000)
  const got: string[] = []
  const reader = new MessageReader<GrpcStreamReadState>(
    bytesMax,
    budget,
    new RpcBufferBudget(1_000_000),
    {
      onMessage: (_source, bytes, start, end) => {
        got.push(Buffer.from(bytes.subarray(start, end)).toString('hex'))
      },
      onLetGo: () => {},
    },
  )
  const source: GrpcStreamReadState = { encoding, ended: false, part: undefined, kept: undefined }
  for (const piece of pieces) reader.read(source, piece, 0, piece.length)
  return { got, partial: source.part !== undefined, held: budget.bytes }
}

void test('the gRPC message reader yields the same messages however the input is split', (t) => {
  const bodies = [0, 1, 4, 5, 200, 0, 77].map((size) => randomBytes(size))
  const expected = bodies.map((body) => body.toString('hex'))
  const plain = bodies.map((body) => message(body))
  const packed = (pack: (body: Buffer) => Buffer) =>
    bodies.map((body, at) => (at % 2 === 0 ? message(pack(body), 1) : message(body)))
  const streams = [
    { name: 'identity', bytes: plain },
    { name: 'gzip', bytes: packed(gzipSync) },
    { name: 'deflate', bytes: packed(deflateSync) },
  ]
  for (const { name, bytes } of streams) {
    let different = 0
    for (const pieces of cuts(Buffer.concat(bytes))) {
      const { got, partial, held } = readAll(pieces, name)
      if (JSON.stringify(got) !== JSON.stringify(expected) || partial || held > 0) different += 1
    }
    t.equal(different, 0, name)
  }
  const large = randomBytes(90_000)
  const [head, ...rest] = [message(large).subarray(0, 3), message(large).subarray(3)]
  t.same(readAll([head, ...rest]).got, [large.toString('hex')], 'one that grows')
  t.end()
})

void test("oversized or badly compressed gRPC messages get grpc-go's error texts", (t) => {
  const refused = (bytes: Buffer, encoding: string | undefined, code: string, text: RegExp) => {
    const expected = { code, message: text }
    t.throws(() => readAll([bytes], encoding, 1000), expected, text.source)
    const apart = Array.from(bytes, (byte) => Buffer.from([byte]))
    t.throws(() => readAll(apart, encoding, 1000), expected, 'byte by byte as well')
  }
  const larger = /received message larger than max \(1001 vs\. 1000\)/
  refused(message(Buffer.alloc(1001)), undefined, 'ResourceExhausted', larger)
  refused(message(Buffer.alloc(1), 2), undefined, 'Internal', /unexpected payload format 2/)
  refused(message(Buffer.alloc(1), 1), undefined, 'Internal', /compressed flag set with identity/)
  refused(message(gzipSync('x'), 1), 'br', 'Unimplemented', /not installed for grpc-encoding "br"/)
  // Names that every JavaScript object knows.
  refused(message(Buffer.alloc(1), 1), 'toString', 'Unimplemented', /"toString"/)
  refused(message(Buffer.alloc(1), 1), 'constructor', 'Unimplemented', /"constructor"/)
  refused(message(Buffer.from('noise'), 1), 'gzip', 'Internal', /failed to decompress/)
  const bomb = gzipSync(Buffer.alloc(500_000))
  refused(message(bomb, 1), 'gzip', 'ResourceExhausted', /after decompression larger than max 1000/)
  t.end()
})

void test('decodeRequest rejects a request with 100,000 nested messages', (t) => {
  const txn = codec('etcdserverpb.TxnRequest')
  const compares = (count: number) => new Uint8Array(2 * count).map((_, at) => (at % 2 ? 0 : 0x0a))
  t.equal(decodeRequest(txn, true, compares(99_999)).compare.length, 99_999)
  const refused = { code: 'Internal', message: /too many messages/ }
  t.throws(() => decodeRequest(txn, true, compares(100_000)), refused)
  t.equal(txn.decode(compares(100_000)).compare.length, 100_000, 'a reply may have more')
  t.end()
})

void test('when the buffer limit is exceeded, the longest-stalled holder is evicted', (t) => {
  const held = new RpcBufferBudget(100)
  const gone: string[] = []
  const open = (name: string) => held.open(() => gone.push(name))
  const a = open('a')
  const b = open('b')
  const c = open('c')
  for (const one of [a, b, c]) one.change(30)
  a.moved()
  c.change(20)
  t.same([gone, held.bytes], [['b'], 80], 'what it holds more is no movement')
  a.change(-30)
  a.moved()
  c.change(40)
  t.same([gone, held.bytes], [['b'], 90], 'there is room')
  a.change(10)
  a.change(1)
  t.same([gone, held.bytes], [['b', 'c'], 11], 'who holds most or least does not matter')
  a.change(500)
  t.same([gone, held.bytes, a.bytes], [['b', 'c', 'a'], 0, 0], 'it may be who asks')
  for (const one of [a, b, c]) one.change(7)
  b.close()
  t.same([held.bytes, b.closed, gone.length], [0, true, 3], 'and once only')
  t.end()
})

void test('a partial gRPC message is not charged the full length that it declares', (t) => {
  const budget = new ReceiveBudget(300_000)
  const reader = new MessageReader<GrpcStreamReadState>(
    1_000_000,
    budget,
    new RpcBufferBudget(Infinity),
    {
      onMessage: () => {},
      onLetGo: () => {},
    },
  )
  const begin = () => {
    const source: GrpcStreamReadState = {
      encoding: undefined,
      ended: false,
      part: undefined,
      kept: undefined,
    }
    const bytes = message(Buffer.alloc(1_000_000)).subarray(0, 100)
    reader.read(source, bytes, 0, bytes.length)
    return source
  }
  const sources = [begin(), begin(), begin(), begin()]
  t.ok(budget.bytes <= 4 * 65_536)
  t.throws(begin, { code: 'ResourceExhausted' })
  for (const source of sources) reader.drop(source)
  t.equal(budget.bytes, 0)
  t.end()
})

void test('the gRPC message queue keeps order and counts the bytes consumed', async (t) => {
  let taken = 0
  const queue = new MessageQueue((bytes) => (taken += bytes))
  const expected: number[] = []
  const got: unknown[] = []
  const reading = (async () => {
    for await (const one of queue) {
      got.push(one)
      if (random.below(3) === 0) await new Promise(setImmediate)
    }
  })()
  for (let at = 0; at < 3000; at++) {
    queue.push(at, 7)
    expected.push(at)
    if (random.below(50) === 0) await new Promise(setImmediate)
  }
  queue.end()
  await reading
  t.same(got, expected)
  t.same([taken, queue.bytes], [21_000, 0])

  const failing = new MessageQueue((bytes) => (taken += bytes))
  failing.push('a', 1)
  failing.end(new Error('broken'))
  t.same(await failing.next(), { done: false, value: 'a' }, 'what came before is read')
  await t.rejects(failing.next(), /broken/)
  taken = 0
  failing.push('late', 5)
  t.equal(taken, 5, 'what comes too late is taken at once')

  const left = new MessageQueue((bytes) => (taken += bytes))
  left.push('a', 10)
  await left.return()
  left.push('b', 20)
  t.equal(taken, 35)
  t.same(await left.next(), { done: true, value: undefined })
})

void test('grpc-timeout and percent-encoded status texts are parsed and formatted', (t) => {
  const times = { '1H': 3_600_000, '2M': 120_000, '3S': 3000, '4m': 4, '500u': 0.5, '1000n': 0.001 }
  for (const [text, milliseconds] of Object.entries(times)) {
    t.equal(parseTimeout(text), milliseconds, text)
  }
  for (const bad of ['', 'S', '1', '-1S', '1.5S', '123456789S', '1s', '1 S', '1S\n', '0x1S']) {
    t.equal(parseTimeout(bad), undefined, JSON.stringify(bad))
  }
  t.equal(formatTimeout(0.2), '1m')
  t.equal(formatTimeout(99_999_999), '99999999m')
  t.equal(formatTimeout(100_000_001), '100001S')
  t.equal(formatTimeout(1e20), '99999999S')
  t.equal(percentEncode('100 % ü\n'), '100 %25 %C3%BC%0A')
  t.equal(percentDecode('a%2'), 'a%2')
  t.equal(percentDecode('%zz%41'), '%zzA')
  for (let round = 0; round < 500; round++) {
    const points = Array.from({ length: random.below(20) }, () => random.below(0xd800))
    const text = String.fromCodePoint(...points)
    const encoded = percentEncode(text)
    if (!/^[ -~]*$/.test(encoded) || percentDecode(encoded) !== text) t.fail(JSON.stringify(text))
  }
  t.end()
})

void test('a connection is pinged once it has been silent for the interval', async (t) => {
  let now = 0
  const events: string[] = []
  mock.timers.enable({ apis: ['setTimeout'] })
  mock.method(performance, 'now', () => now)
  try {
    const keepalive = new ClientKeepalive(500, 200, {
      wanted: () => true,
      ping: () => events.push(`ping at ${now}`),
      dead: () => events.push(`dead at ${now}`),
    })
    keepalive.start()
    while (++now < 2000) {
      mock.timers.tick(1)
      // The peer's settings arrive, and later its answer to the first ping.
      if (now === 20 || now === 530) keepalive.heard()
    }
  } finally {
    mock.reset()
  }
  t.strictSame(events, ['ping at 520', 'ping at 1030', 'dead at 1230'])
})

void test('the frame writer does not reuse a buffer that the socket still holds', async (t) => {
  // A reader that is slow keeps writes on the way; what it reads at last must be what was written.
  const accepted: Socket[] = []
  const server = createServer((socket) => accepted.push(socket.pause()))
  server.listen(0, '127.0.0.1')
  await new Promise((resolve) => server.once('listening', resolve))
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const others = connect((server.address() as AddressInfo).port, '127.0.0.1')
  t.teardown(() => (socket.destroy(), others.destroy(), server.close()))
  const unread = new RpcBufferBudget(Infinity).open(() => {})
  // Before the connection stands every write waits as well.
  const writer = new FrameWriter(socket, unread, () => {})
  const other = new FrameWriter(others, unread, () => {})
  const expected: Buffer[] = []
  const write = (size: number) => {
    const body = randomBytes(16).toString('hex').repeat(size)
    expected.push(frame(0, 0, 1, Buffer.from(body)))
    writer.data(1, Buffer.from(body), 0, body.length)
  }
  for (let round = 0; round < 2000; round++) {
    write(1 + random.below(500))
    if (round % 3 === 0) await new Promise(setImmediate)
    // Takes a block from the pool and fills it, as another connection would.
    if (round % 8 === 0) other.data(1, Buffer.alloc(60_000, 0xee), 0, 60_000)
  }
  t.ok(socket.writableLength > 0, 'the socket holds bytes')
  const got: Buffer[] = []
  let count = 0
  for (const one of accepted) {
    if (one.remotePort !== socket.localPort) one.resume()
    else one.on('data', (chunk: Buffer) => (got.push(chunk), (count += chunk.length))).resume()
  }
  const all = Buffer.concat(expected)
  t.ok(await becomesTrue(() => count === all.length))
  t.ok(Buffer.concat(got).equals(all), 'byte for byte')
})

void test('the frame writer keeps a socket paused until its unsent output drains', (t) => {
  let reads = true
  const socket = Object.assign(new EventEmitter(), {
    destroyed: false,
    writableLength: 4 * 1024 * 1024,
    writableNeedDrain: true,
    pause: () => (reads = false),
    resume: () => (reads = true),
  })
  const unread = new RpcBufferBudget(Infinity).open(() => {})
  const writer = new FrameWriter(socket as unknown as Socket, unread, () => {})
  writer.flush()
  t.notOk(reads)
  writer.resume()
  t.notOk(reads)
  socket.writableLength = 0
  socket.emit('drain')
  t.ok(reads)
  socket.pause()
  writer.resume()
  t.ok(reads)
  t.end()
})

test('header memory of open calls is bounded across all connections', (t) => {
  const all = { bytes: 0 }
  const greedy = Array.from({ length: 9 }, () => new HeaderBudget(all))
  const head = 14_000
  const opened = greedy.map((budget) => {
    let calls = 0
    while (budget.take(head)) calls += 1
    return calls
  })
  t.ok((opened[0] ?? 0) * head > 50 * 1024 * 1024, `${opened[0]} calls`)
  t.ok(all.bytes < 800 * 1024 * 1024, `${all.bytes} bytes`)
  const modest = new HeaderBudget(all)
  t.ok(modest.take(200), 'who has little open goes on')
  modest.give(200)
  for (const budget of greedy) budget.close()
  t.equal(all.bytes, 0)
  t.end()
})
