import t, { test } from 'tap'
import { concatBytes, seededRandom, type Random } from '../../../../src/base/index.ts'
import {
  codec,
  DecodeError,
  MessageType,
  type Init,
  type Message as Wire,
} from '../../../../src/proto/index.ts'
import { decodeConfChange, encodeConfChange } from '../../../../src/store/raft/log/index.ts'
import { TransportError } from '../../../../src/store/raft/transport/index.ts'
import {
  decodeEnvelope,
  encodeEnvelope,
  encodeFrame,
  unpackMessages,
} from '../../../../src/store/raft/transport/peer-envelope.ts'
import {
  decodeMessage,
  encodeMessage,
  toWire,
} from '../../../../src/store/raft/transport/raft-wire.ts'
import {
  decodeSnapshot,
  encodeSnapshot,
} from '../../../../src/store/raft/transport/snapshot-stream.ts'
import { freshSeed } from '../../../harness/seeds.ts'
import { MessageMaker, packMessages } from './random-message.ts'

const seed = freshSeed()
t.comment(`seed ${seed}`)
const random = seededRandom(seed)

const id = (): bigint => random.next64() | 1n

function count(): number {
  return random.below(4) === 0 ? random.below(3) : random.below(2 ** 31) * 2 ** random.below(22)
}

function randomBytes(most: number, source: Random = random): Uint8Array {
  return Uint8Array.from({ length: source.below(most) }, () => source.below(256))
}

const maker = new MessageMaker(random, { count, id })

void test('every raft message type survives a round trip through its wire encoding', (t) => {
  const kinds = new Set<string>()
  for (let round = 0; round < 1500; round++) {
    const message = maker.message()
    kinds.add(message.type)
    const back = decodeMessage(encodeMessage(message))
    if (text(back) !== text(message)) t.strictSame(back, message)
  }
  t.equal(kinds.size, 14, 'every kind was tried')
  t.end()
})

function text(value: unknown): string {
  return JSON.stringify(value, (_key, item: unknown) => {
    if (typeof item === 'bigint') return `${item}n`
    if (typeof item !== 'object' || item === null || Array.isArray(item)) return item
    return Object.fromEntries(Object.entries(item).toSorted(([x], [y]) => (x < y ? -1 : 1)))
  })
}

void test("a raft append encodes to the same bytes as etcd's MsgApp", (t) => {
  const entry = { type: 'normal', index: 6, term: 2, data: Uint8Array.of(7) } as const
  const head = { from: 2n, to: 3n, term: 4, prevIndex: 5, prevTerm: 1, commit: 5, quiet: false }
  const bytes = encodeMessage({ type: 'append', ...head, entries: [entry] })
  // type=MsgApp to=3 from=2 term=4 logTerm=1 index=5 entries={term 2, index 6, data 07} commit=5
  const hex = '0803100318022004280130053a07100218062201074005'
  t.equal(Buffer.from(bytes).toString('hex'), hex)
  t.end()
})

void test('a peer frame is an envelope with length-prefixed raft messages', (t) => {
  for (let round = 0; round < 100; round++) {
    const header = { cluster: id(), from: id(), to: id() }
    const messages = Array.from({ length: random.below(5) }, () => maker.message())
    const encoded = messages.map(encodeMessage)
    const bytes = encoded.reduce((sum, { length }) => sum + length, 0)
    const expected = encodeEnvelope(header, packMessages(encoded))
    t.equal(Buffer.compare(encodeFrame(header, messages.map(toWire), bytes), expected), 0)
  }
  t.end()
})

void test('decodeMessage rejects invalid raft messages with a typed error', (t) => {
  const wire = codec('raftpb.Message')
  const envelope = { from: 1n, to: 2n }
  const bad: readonly [string, Init<Wire>][] = [
    ['nobody sends it', { to: 2n, type: MessageType.MsgApp }],
    ['a local kind', { ...envelope, type: MessageType.MsgBeat }],
    ['an unknown kind', { ...envelope, type: 99 }],
    ['a gap', { ...envelope, type: MessageType.MsgApp, index: 4, entries: [{ Index: 6 }] }],
    ['an entry of v1', { ...envelope, type: MessageType.MsgProp, entries: [{ Type: 1 }] }],
    ['no round', { ...envelope, type: MessageType.MsgHeartbeat }],
    ['no state', { ...envelope, type: MessageType.MsgSnap }],
    ['a term beyond all', { ...envelope, type: MessageType.MsgTimeoutNow, term: 2 ** 53 - 1 }],
  ]
  for (const [name, message] of bad) {
    t.throws(() => decodeMessage(wire.encode(message)), { code: 'malformed' }, name)
  }
  let refused = 0
  for (let round = 0; round < 3000; round++) {
    const bytes = round % 2 === 0 ? encodeMessage(maker.message()) : randomBytes(60)
    for (let flip = 0; flip < 3 && bytes.length > 0; flip++) {
      bytes[random.below(bytes.length)] = random.below(256)
    }
    try {
      decodeMessage(bytes)
    } catch (error) {
      refused += 1
      if (!(error instanceof TransportError || error instanceof DecodeError)) throw error
    }
  }
  t.ok(refused > 1000, `${refused} of 3000 damaged messages refused, the rest read as others`)
  t.end()
})

void test('a membership change and its context survive encoding and decoding', (t) => {
  for (let round = 0; round < 100; round++) {
    const one = maker.change()
    const data = randomBytes(20)
    const bytes = encodeConfChange(one, data)
    t.strictSame(decodeConfChange(bytes), { change: one, context: data })
  }
  t.end()
})

void test('a peer envelope round-trips, and a cut or unknown-version one is rejected', (t) => {
  const header = { cluster: id(), from: id(), to: id() }
  const messages = [randomBytes(50), new Uint8Array(0), randomBytes(50)]
  const frame = encodeEnvelope(header, packMessages(messages))
  const opened = decodeEnvelope(frame)
  t.strictSame(opened.header, { ...header, store: undefined })
  for (const isUpgraded of [false, true]) {
    const tagged = { ...header, store: { id: 2n ** 64n - 3n, isUpgraded } }
    const payload = Uint8Array.of(1, 2)
    t.same(decodeEnvelope(encodeEnvelope(tagged, [payload])), { header: tagged, payload })
  }
  t.strictSame(
    unpackMessages(opened.payload).map((bytes) => [...bytes]),
    messages.map((m) => [...m]),
  )
  for (let cut = 0; cut < frame.length; cut++) {
    const read = (): number => unpackMessages(decodeEnvelope(frame.subarray(0, cut)).payload).length
    const whole = [25, 29 + (messages[0]?.length ?? 0), 33 + (messages[0]?.length ?? 0)]
    if (whole.includes(cut)) t.ok(read() < 3)
    else t.throws(read, { code: 'malformed' }, `cut at ${cut}`)
  }
  t.throws(() => decodeEnvelope(concatBytes([Uint8Array.of(4), frame])), { code: 'malformed' })
  t.end()
})

async function* from(items: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* items
}

async function records(head: Uint8Array, chunks: readonly Uint8Array[]): Promise<Uint8Array[]> {
  const all: Uint8Array[] = []
  for await (const record of encodeSnapshot(head, from(chunks))) all.push(record)
  return all
}

async function read(items: readonly Uint8Array[]): Promise<Uint8Array[]> {
  const { head, chunks } = await decodeSnapshot(from(items))
  const all = [head]
  for await (const chunk of chunks) all.push(chunk)
  return all
}

void test('a snapshot stream detects flipped bits and missing or repeated records', async (t) => {
  const head = randomBytes(20)
  const chunks = [Uint8Array.of(1, 2, 3), new Uint8Array(0), randomBytes(300), randomBytes(300)]
  const sent = await records(head, chunks)
  t.strictSame(await read(sent), [head, ...chunks])
  t.strictSame(await read(await records(head, [])), [head], 'an empty one is one')

  const damaged = { code: 'damaged' }
  for (let round = 0; round < 200; round++) {
    const copy = sent.map((record) => Uint8Array.from(record))
    const record = copy[random.below(copy.length)] ?? new Uint8Array(0)
    const at = random.below(record.length)
    record[at] = (record[at] ?? 0) ^ (1 << random.below(8))
    await t.rejects(read(copy), damaged)
  }
  for (let at = 0; at < sent.length; at++) {
    await t.rejects(read(sent.slice(0, at)), damaged, `cut before record ${at}`)
    await t.rejects(read(sent.toSpliced(at, 1)), damaged, `without record ${at}`)
    await t.rejects(read(sent.toSpliced(at, 0, sent[at] ?? head)), damaged, `record ${at} twice`)
  }
  const [first, ...rest] = await records(head, chunks.slice(1))
  t.ok(first)
  await t.rejects(read([...sent.slice(0, 2), ...rest.slice(1)]), damaged, 'parts of two streams')
})
