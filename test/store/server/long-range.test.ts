import { test } from 'tap'
import { seededRandom, TimeSlicer, type Clock, type Random } from '../../../src/base/index.ts'
import { MemberError, type Member } from '../../../src/store/member/index.ts'
import { range, type MvccStore } from '../../../src/store/state/mvcc/index.ts'
import {
  codec,
  type RangeRequest,
  type RangeResponse,
  type RangeStreamResponse,
} from '../../../src/proto/index.ts'
import type { RpcCallContext, EncodedPieces, ReplySink } from '../../../src/rpc/index.ts'
import { createKvService } from '../../../src/store/server/services/kv.ts'
import { isLongRange, longRange } from '../../../src/store/server/services/long-range.ts'
import { shuffled } from '../../../src/verify/sim/draw.ts'
import { until } from '../../harness/until.ts'
import { MemoryBackend, MemoryLeases, restoredStore } from '../state/mvcc/memory-world.ts'
import { allKeys, deleteOf, putOf, rangeOf } from '../state/mvcc/requests.ts'
import { seedsOf } from '../../harness/seeds.ts'
import { newLedger } from './ledger-fixture.ts'
import { SlowClock } from './slow-clock.ts'

const reply = codec('etcdserverpb.RangeResponse')
const KEYS = 3000

class RangeFixture {
  readonly leases = new MemoryLeases([])
  store: MvccStore = restoredStore(new MemoryBackend(), { pageBytes: 4000, cacheBytes: 20_000 })
  readonly clock = new SlowClock()
  readonly load = newLedger()
  readonly #caller = new AbortController()
  readonly time = {
    clock: this.clock as unknown as Clock,
    turns: new TimeSlicer(this.clock),
  }

  constructor() {
    for (let at = 0; at < KEYS; at++) this.put(keyAt(at), `v${at}`)
  }

  put(key: string, value: string): void {
    this.store.put(putOf({ key, value }), this.leases)
  }

  get member(): Member {
    const store = (): MvccStore => this.store
    return {
      identity: { clusterId: 7n, id: 8n, name: 'm' },
      term: () => 3,
      load: this.load,
      linearizable: () => Promise.resolve(),
      auth: { enabled: false },
      get store() {
        return store()
      },
    } as unknown as Member
  }

  /** Writes all keys again, so that neighbours lie in different pages. */
  scatter(random: Random): void {
    const keys = Array.from({ length: KEYS }, (_, at) => keyAt(at))
    for (const key of shuffled(random, keys)) this.put(key, key.repeat(4))
  }

  goAway(): void {
    this.#caller.abort()
  }

  begin(request: RangeRequest): Promise<EncodedPieces<RangeResponse>> {
    const { signal } = this.#caller
    const call: RpcCallContext = {
      signal,
      metadata: new Map(),
      peer: 'me',
      get aborted() {
        return signal.aborted
      },
    }
    return longRange(this.member, request, call, this.time, this.load.connectionOf(call))
  }

  async answer(request: RangeRequest): Promise<RangeResponse> {
    return reply.decode(await (await this.begin(request)).whole())
  }

  /** The same in one go. */
  wanted(request: RangeRequest): RangeResponse {
    const header = { clusterId: 7n, memberId: 8n, revision: this.store.revision, raftTerm: 3 }
    return reply.decode(reply.encode({ ...range(this.store, request), header }))
  }
}

function keyAt(at: number): string {
  return `k${String(at).padStart(5, '0')}`
}

/** Writes of all kinds, and a compaction up to now. */
function disturb({ leases, store }: RangeFixture, random: Random): void {
  for (let times = 0; times < 20; times++) {
    const key = keyAt(random.below(KEYS + 500))
    if (random.below(3) === 0) store.deleteRange(deleteOf({ key }), leases)
    else store.put(putOf({ key, value: 'later' }), leases)
  }
  if (random.below(2) === 0) store.compact(store.revision)
  for (let steps = 0; steps < 20; steps++) store.compactStep(100)
}

test('only Range requests that may be expensive are served in time slices', (t) => {
  const rig = new RangeFixture()
  const { member, store } = rig
  for (const at of [1, 2, 3]) rig.put(`large${at}`, 'x'.repeat(200_000))
  const long: [boolean, RangeRequest][] = [
    [true, allKeys()],
    [true, allKeys({ limit: 2500 })],
    [true, allKeys({ keysOnly: true })],
    [true, allKeys({ revision: store.revision - 5 })],
    [true, rangeOf({ key: 'gone', rangeEnd: 'gonf', revision: store.revision })],
    [false, rangeOf({ key: 'gone', rangeEnd: 'gonf' })],
    [false, allKeys({ limit: 500 })],
    [false, allKeys({ countOnly: true })],
    [true, allKeys({ countOnly: true, revision: 5 })],
    [true, allKeys({ limit: 1, revision: 5 })],
    [false, allKeys({ limit: 1, revision: store.revision - 5 })],
    [true, rangeOf({ key: 'large', rangeEnd: 'largf' })],
    [true, rangeOf({ key: 'large', rangeEnd: 'largf', limit: 3 })],
    [false, rangeOf({ key: 'large', rangeEnd: 'largf', limit: 2 })],
    [false, rangeOf({ key: 'large1' })],
    [true, allKeys({ sortTarget: 1, limit: 1 })],
    [true, allKeys({ minModRevision: 1, limit: 1 })],
    [false, rangeOf({ key: keyAt(1) })],
    [false, rangeOf({ key: keyAt(1), rangeEnd: keyAt(900) })],
  ]
  for (const [wanted, request] of long) t.equal(isLongRange(member, request), wanted)
  t.end()
})

test('a Range at a revision before a mass delete counts as expensive', (t) => {
  const rig = new RangeFixture()
  const { leases, member, store } = rig
  for (let at = KEYS; at < 6000; at++) rig.put(keyAt(at), '')
  const before = store.revision
  store.deleteRange(deleteOf({ key: 'k', rangeEnd: 'l' }), leases)
  for (const key of ['a', 'z', 'a']) rig.put(key, '')
  const now = store.revision
  const long: [boolean, RangeRequest][] = [
    [true, allKeys({ limit: 1, revision: before })],
    [true, allKeys({ countOnly: true, revision: before })],
    [true, allKeys({ limit: 3, revision: now - 1 })],
    [false, allKeys({ limit: 1, revision: now - 1 })],
    [false, allKeys({ countOnly: true, revision: now - 1 })],
    [false, allKeys({ limit: 3, revision: now })],
    [false, allKeys({ limit: 3 })],
  ]
  for (const [wanted, request] of long) {
    t.equal(isLongRange(member, request), wanted, `${request.limit} at ${request.revision}`)
  }
  t.equal(range(store, allKeys({ countOnly: true, revision: now - 1 })).count, 2)
  t.equal(range(store, allKeys({ countOnly: true, revision: before })).count, 6000)
  t.end()
})

test('RangeStream counts keys at an old revision in time slices', async (t) => {
  const rig = new RangeFixture()
  const service = createKvService(rig.member, {
    clock: rig.time.clock,
    maxRequestBytes: 1_500_000,
    maxTxnOps: 128,
  })
  const sent: Uint8Array[] = []
  const replies = {
    sendEncoded: (bytes: Uint8Array) => sent.push(bytes) > 0,
  } as unknown as ReplySink<RangeStreamResponse>
  const call = { signal: new AbortController().signal } as RpcCallContext
  await service.RangeStream(allKeys({ countOnly: true, revision: 5 }), replies, call)
  const [whole = new Uint8Array(0), ...more] = sent
  t.match(codec('etcdserverpb.RangeStreamResponse').decode(whole), {
    rangeResponse: { header: { revision: KEYS + 1 }, kvs: [], count: 4 },
  })
  t.strictSame(more, [])
  t.ok(rig.clock.slices > 3, `${rig.clock.slices} slices`)
})

test('a message of RangeStream stays small where large values follow small ones', async (t) => {
  const rig = new RangeFixture()
  for (let at = 0; at < 100; at++) rig.put(`z${at}`, 'v'.repeat(100_000))
  const service = createKvService(rig.member, {
    clock: rig.time.clock,
    maxRequestBytes: 1_500_000,
    maxTxnOps: 128,
  })
  const sent: Uint8Array[] = []
  const replies = {
    sendEncoded: (bytes: Uint8Array) => sent.push(bytes) > 0,
  } as unknown as ReplySink<RangeStreamResponse>
  const call = { signal: new AbortController().signal } as RpcCallContext
  await service.RangeStream(allKeys(), replies, call)
  const pages = sent.map((bytes) => codec('etcdserverpb.RangeStreamResponse').decode(bytes))
  t.equal(pages.flatMap(({ rangeResponse }) => rangeResponse?.kvs ?? []).length, KEYS + 100)
  const longest = Math.max(...sent.map(({ length }) => length))
  t.ok(longest < 700_000, `the longest has ${longest} bytes`)
})

test('a long Range reads one revision despite concurrent writes and compactions', async (t) => {
  for (const seed of seedsOf(t, 4)) {
    const random = seededRandom(seed)
    const rig = new RangeFixture()
    const requests = [
      allKeys(),
      allKeys({ limit: 2100 }),
      allKeys({ keysOnly: true }),
      allKeys({ countOnly: true, minModRevision: 9 }),
      allKeys({ sortTarget: 3, sortOrder: 2, limit: 700 }),
      allKeys({ minModRevision: 500, limit: 700 }),
      rangeOf({ key: 'k00010', rangeEnd: 'k00020', revision: rig.store.revision }),
      rangeOf({ key: keyAt(100), rangeEnd: keyAt(2900), revision: rig.store.revision }),
    ]
    for (const request of requests) {
      const revision = request.revision > 0 ? rig.store.revision : 0
      const wanted = rig.wanted({ ...request, revision })
      rig.clock.meanwhile = () => {
        if (random.below(10) === 0) disturb(rig, random)
      }
      const found = await rig.answer({ ...request, revision })
      rig.clock.meanwhile = () => {}
      t.strictSame(found, wanted, `seed ${seed}`)
      t.equal(rig.store.compactHeld, false, 'nothing stays pinned')
    }
    t.ok(rig.clock.slices >= 8, `${rig.clock.slices} slices`)
  }
})

test('a long Range also yields while it skips keys newer than its revision', async (t) => {
  for (const order of [{}, { sortTarget: 3 }]) {
    const rig = new RangeFixture()
    const { kvs } = await rig.answer(allKeys({ revision: 3, ...order }))
    t.equal(kvs.length, 2)
    t.ok(rig.clock.slices >= KEYS / 500, `${rig.clock.slices} slices`)
  }
})

test('a long Range fails when its caller cancels or a snapshot replaces the store', async (t) => {
  const gone = new RangeFixture()
  gone.clock.meanwhile = () => gone.goAway()
  await t.rejects(
    gone.answer(allKeys()),
    new MemberError('cancelled', 'the client cancelled the call'),
  )
  const left = new RangeFixture()
  await left.begin(allKeys())
  left.put('new', 'one')
  left.store.compact(left.store.revision)
  t.equal(left.store.compactHeld, true)
  left.goAway()
  t.equal(left.store.compactHeld, false, 'though nobody came for the pieces')
  t.equal(left.clock.timers.size, 0)
  const swapped = new RangeFixture()
  swapped.clock.meanwhile = () => (swapped.store = restoredStore(new MemoryBackend()))
  await t.rejects(swapped.answer(allKeys()), { code: 'leaderChanged' })
  const compacted = new RangeFixture()
  compacted.store.compact(100)
  await t.rejects(compacted.answer(allKeys({ revision: 50 })), { code: 'compacted' })
})

test('a compaction waits for a long Range, but only until a timeout', async (t) => {
  const rig = new RangeFixture()
  const { store } = rig
  const wanted = rig.wanted(allKeys())
  const slow = await rig.begin(allKeys())
  const slower = await rig.begin(allKeys())
  rig.put(keyAt(0), 'later')
  store.compact(store.revision)
  t.equal(store.compactStep(100_000), false)
  t.strictSame(reply.decode(await slow.whole()), wanted)
  t.equal(store.compactHeld, true)
  for (const { fire } of rig.clock.timers) fire()
  t.equal(store.compactHeld, false)
  while (!store.compactStep(100_000));
  await t.rejects(slower.whole(), { code: 'compacted' })
})

test('long requests share the event loop, one bounded time slice per turn', async (t) => {
  const clock = { time: 0, rounds: [] as (() => void)[] }
  const turns = new TimeSlicer({
    now: () => clock.time,
    defer: (fire) => void clock.rounds.push(fire),
  })
  const ends: number[] = []
  for (let times = 0; times < 3; times++) void turns.next().then((end) => ends.push(end))
  const round = async (ms: number): Promise<void> => {
    clock.time += ms
    const due = clock.rounds.splice(0)
    t.equal(due.length, 1)
    for (const fire of due) fire()
    await Promise.resolve()
  }
  await round(0)
  t.strictSame(ends.splice(0), [0.25], 'while nobody else has anything to do')
  await round(3)
  t.strictSame(ends.splice(0), [4], 'a share of what others took')
  await round(100)
  t.strictSame(ends.splice(0), [105], 'but never long')
  t.equal(clock.rounds.length, 0)
})

for (const end of ['stalls', 'goes away'] as const) {
  test(`a long Range gives up its windows when its client ${end}`, async (t) => {
    for (const seed of seedsOf(t, 1)) {
      const rig = new RangeFixture()
      rig.scatter(seededRandom(seed))
      const parts: Uint8Array[] = []
      let hadWindows = false
      for await (const piece of (await rig.begin(allKeys())).pieces) {
        parts.push(piece)
        if (hadWindows || !rig.store.pages.isReadAhead || piece.length === 0) continue
        hadWindows = true
        if (end === 'goes away') rig.goAway()
        else [...rig.clock.timers].at(-1)?.fire()
        t.notOk(rig.store.pages.isReadAhead)
        if (end === 'goes away') break
      }
      t.ok(hadWindows)
      if (end === 'stalls') t.strictSame(reply.decode(Buffer.concat(parts)), rig.wanted(allKeys()))
      t.notOk(rig.store.pages.isReadAhead)
      t.equal(rig.clock.timers.size, 0)
    }
  })

  test(`RangeStream gives up its windows when its client ${end}`, async (t) => {
    for (const seed of seedsOf(t, 1)) {
      const rig = new RangeFixture()
      rig.scatter(seededRandom(seed))
      const { pages } = rig.store
      const options = { clock: rig.time.clock, maxRequestBytes: 2000, maxTxnOps: 128 }
      const call = { signal: new AbortController().signal, aborted: false }
      const drained = Promise.withResolvers<void>()
      const sent: Uint8Array[] = []
      let isWaiting = false
      const replies = {
        sendEncoded: (bytes: Uint8Array) => sent.push(bytes) > 0 && !pages.isReadAhead,
        drained: () => ((isWaiting = true), drained.promise),
      } as unknown as ReplySink<RangeStreamResponse>
      const service = createKvService(rig.member, options)
      const served = service.RangeStream(allKeys(), replies, call as RpcCallContext)
      await until('the stream has windows, and waits for its client', () => isWaiting)
      if (end === 'goes away') call.aborted = true
      else for (const timer of rig.clock.timers) timer.fire()
      t.equal(pages.isReadAhead, end === 'goes away')
      drained.resolve()
      await served
      t.notOk(pages.isReadAhead)
      t.equal(rig.clock.timers.size, 0)
      if (end === 'goes away') continue
      const stream = codec('etcdserverpb.RangeStreamResponse')
      const kvs = sent.flatMap((bytes) => stream.decode(bytes).rangeResponse?.kvs ?? [])
      t.strictSame(kvs, rig.wanted(allKeys()).kvs)
    }
  })
}
