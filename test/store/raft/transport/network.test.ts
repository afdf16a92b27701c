import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { setTimeout as wait } from 'node:timers/promises'
import t, { test } from 'tap'
import { equalBytes, KeelsonError, NetworkError, seededRandom } from '../../../../src/base/index.ts'
import { askCluster, type RaftSnapshotMessage } from '../../../../src/store/raft/transport/index.ts'
import { encodeEnvelope } from '../../../../src/store/raft/transport/peer-envelope.ts'
import { encodeMessage } from '../../../../src/store/raft/transport/raft-wire.ts'
import { encodeSnapshot } from '../../../../src/store/raft/transport/snapshot-stream.ts'
import { freshSeed } from '../../../harness/seeds.ts'
import { beat, freeUrl, isUp, network, rounds, testMember } from './test-members.ts'
import { becomesTrue } from '../../../harness/until.ts'

const holdsSoon = (check: () => boolean, ms = 30_000) => becomesTrue(check, ms)

const never = new AbortController().signal
const appendHead = { type: 'append', term: 1, prevTerm: 0, commit: 0, quiet: false } as const
const seed = freshSeed()
t.comment(`seed ${seed}`)
const random = seededRandom(seed)

/** Member 1, with a link to member 2, which serves. */
async function pair(handlers: Parameters<typeof testMember>[2] = {}) {
  const url = await freeUrl()
  const two = testMember(2n, 77n, handlers)
  await two.transport.serve([url])
  const one = testMember(1n)
  one.transport.setPeers([{ id: 2n, urls: [url] }])
  t.teardown(() => Promise.all([one.transport.close(), two.transport.close()]))
  if (!(await holdsSoon(() => isUp(one)))) throw new Error('the link did not come up')
  return { one, two, url }
}

async function failure(promise: Promise<unknown>): Promise<unknown> {
  return promise.then(
    () => 'did not fail',
    (error: unknown) => error,
  )
}

void test('the raft transport delivers messages in order, batched per event loop turn', async (t) => {
  const { one, two } = await pair()
  const sent: number[] = []
  for (let turn = 0; turn < 20; turn++) {
    for (let at = 0; at < 5; at++) {
      const round = turn * 5 + at
      sent.push(round)
      one.transport.send([beat(1n, 2n, round), beat(1n, 3n, round)])
    }
    await wait(0)
  }
  t.ok(await holdsSoon(() => rounds(two).length === 100))
  t.same(rounds(two), sent)
  t.equal(two.frames.length, 20)
  t.same(one.unreachable, [], 'a member that is not known is nobody to report')
  t.ok(one.undelivered.length > 0, 'but what was meant for it is given back')
})

void test('the raft transport spreads large messages over frames and loses none', async (t) => {
  const { one, two } = await pair()
  const data = new Uint8Array(1_500_000).fill(7)
  const entries = [1, 2, 3, 4].map((index) => ({ type: 'normal', index, term: 1, data }) as const)
  const head = { ...appendHead, from: 1n, to: 2n }
  one.transport.send(
    entries.map((entry) => ({ ...head, prevIndex: entry.index - 1, entries: [entry] })),
  )
  t.ok(await holdsSoon(() => two.frames.flat().length === 4))
  t.equal(two.frames.length, 2, 'about 4 MiB a frame')
  const last = two.frames.flat()[3]
  t.ok(last?.type === 'append' && last.prevIndex === 3)
  t.ok(last?.type === 'append' && equalBytes(last.entries[0]?.data ?? new Uint8Array(0), data))
})

void test('the transport reports an unreachable peer once, and reconnects to it', async (t) => {
  const { one, two, url } = await pair()
  const before = one.transport.peers()[0]
  t.type(before?.upSince, 'number')
  t.ok(await holdsSoon(() => one.transport.peers()[0]?.roundTripMs !== undefined), 'it is probed')
  one.transport.setPeers([{ id: 2n, urls: [url] }])
  t.equal(one.transport.peers()[0]?.upSince, before?.upSince, 'the same address keeps the link')

  await two.transport.close()
  t.ok(await holdsSoon(() => !isUp(one)))
  for (let round = 0; round < 5; round++) {
    one.transport.send([beat(1n, 2n, round)])
    await wait(1)
  }
  t.same(one.unreachable, [2n])
  t.ok(await holdsSoon(() => one.gone.length > 0), 'nobody listens there any more')
  t.same(one.gone, [2n])
  t.ok(one.undelivered.length > 0, 'what never left is given back')
  t.equal(one.transport.peers()[0]?.framesDropped, 5)
  t.match(await failure(one.transport.call(2n, 'ask', new Uint8Array(1), never)), {
    code: 'unreachable',
  })

  const again = testMember(2n)
  await again.transport.serve([url])
  t.teardown(() => again.transport.close())
  const started = performance.now()
  t.ok(
    await holdsSoon(() => isUp(one)),
    `up again after ${Math.round(performance.now() - started)} ms`,
  )
  one.transport.send([beat(1n, 2n, 9)])
  t.ok(await holdsSoon(() => rounds(again).length > 0))
  t.same(rounds(again), [9], 'what was lost stays lost')
  t.equal(again.transport.peers().length, 0)
})

void test("the transport answers an undialable peer over that peer's own connection", async (t) => {
  const { one, two } = await pair()
  two.transport.setPeers([{ id: 1n, urls: [await freeUrl()] }])
  const answer = (round: number): void => two.transport.send([beat(2n, 1n, round)])
  answer(1)
  t.ok(await holdsSoon(() => two.undelivered.length === 1), 'it has not called yet')
  one.transport.send([beat(1n, 2n, 0)])
  t.ok(await holdsSoon(() => rounds(two).length === 1))
  for (const round of [2, 3]) answer(round)
  t.ok(await holdsSoon(() => rounds(one).length === 2))
  t.same(rounds(one), [2, 3])
  await one.transport.close()
  await wait(50)
  answer(4)
  t.ok(await holdsSoon(() => two.undelivered.length === 2), 'the way is closed')
})

void test("the transport follows a peer's new URLs and uses the first that answers", async (t) => {
  const { one, two } = await pair()
  const other = await freeUrl()
  await two.transport.serve([other])
  one.transport.setPeers([{ id: 2n, urls: [await freeUrl(), 'nonsense:1', other] }])
  t.ok(await holdsSoon(() => isUp(one)))
  one.transport.send([beat(1n, 2n, 4)])
  t.ok(await holdsSoon(() => rounds(two).length === 1))
})

void test('the transport rejects a peer of another cluster, and warns only once', async (t) => {
  const { two, url } = await pair()
  const stranger = testMember(1n, 78n)
  t.teardown(() => stranger.transport.close())
  stranger.transport.setPeers([{ id: 2n, urls: [url] }])
  const link = network.connect([url], () => {})
  t.teardown(() => link.close())
  const frame = encodeEnvelope({ cluster: 78n, from: 1n, to: 2n }, [])
  t.ok(await holdsSoon(() => link.post(frame) && two.transport.refused().clusterMismatch >= 50))
  t.same(two.frames, [])
  t.same(two.warnings, ['rejected a peer: clusterMismatch'])
  t.ok(await holdsSoon(() => stranger.warnings.length > 0))
  t.same(stranger.warnings, ['a peer refuses this member'])
  const refused = await failure(link.call('ask', frame, never))
  t.type(refused, NetworkError)
  t.match(refused, { code: 'refused', peerCode: 'clusterMismatch', message: /to cluster 4e/ })
  t.same(stranger.removed, [])
})

void test('the transport rejects a removed member or a wrong recipient ID, and says so', async (t) => {
  const gone = new Set<bigint>()
  const { one, two, url } = await pair({ isRemoved: (id) => gone.has(id) })
  two.transport.setPeers([{ id: 1n, urls: ['http://127.0.0.1:1'] }])
  gone.add(1n)
  two.transport.setPeers([])
  one.transport.send([beat(1n, 2n, 1)])
  t.ok(await holdsSoon(() => two.transport.refused().removedMember > 0))
  const ask = one.transport.call(2n, 'ask', new Uint8Array(1), never)
  t.match(await failure(ask), { peerCode: 'removedMember' })
  const restarted = testMember(1n)
  t.teardown(() => restarted.transport.close())
  restarted.transport.setPeers([{ id: 2n, urls: [url] }])
  t.ok(await holdsSoon(() => restarted.removed.length > 0))
  t.same(restarted.removed, [2n])

  const lost = testMember(3n)
  t.teardown(() => lost.transport.close())
  lost.transport.setPeers([{ id: 9n, urls: [url] }])
  await holdsSoon(() => lost.warnings.length > 0)
  t.match(await failure(lost.transport.call(9n, 'ask', new Uint8Array(1), never)), {
    peerCode: 'wrongMember',
  })
  t.same(two.frames, [])
})

void test('the transport uses the URL that an unlisted peer announces, until removal', async (t) => {
  const gone = new Set<bigint>()
  const { two, url } = await pair({ isRemoved: (id) => gone.has(id) })
  const own = await freeUrl()
  const newer = testMember(3n, 77n, { introduction: () => ({ urls: [own], applied: 1 }) })
  await newer.transport.serve([own])
  t.teardown(() => newer.transport.close())
  newer.transport.setPeers([{ id: 2n, urls: [url] }])
  const seen = () => two.transport.peers().find(({ id }) => id === 3n)
  t.ok(await holdsSoon(() => seen()?.upSince !== undefined), 'it is answered')
  t.same(seen()?.urls, [own])
  two.transport.setPeers([])
  two.transport.send([beat(2n, 3n, 1)])
  t.ok(await holdsSoon(() => rounds(newer).length === 1), 'an older state does not end that')

  gone.add(3n)
  two.transport.setPeers([])
  t.ok(await holdsSoon(() => newer.removed.length > 0), 'who is removed is told at once')
  t.equal(seen(), undefined)
})

void test('the transport rejects a non-member, and accepts it once it is a member', async (t) => {
  const members = new Set([1n])
  const { two, url } = await pair({ hears: (id) => members.has(id) })
  const own = await freeUrl()
  const three = testMember(3n, 77n, { introduction: () => ({ urls: [own], applied: 1 }) })
  await three.transport.serve([own])
  t.teardown(() => three.transport.close())
  three.transport.setPeers([{ id: 2n, urls: [url] }])
  t.ok(await holdsSoon(() => three.warnings.length > 0))
  three.transport.send([beat(3n, 2n, 1)])
  t.ok(await holdsSoon(() => two.transport.refused().stranger >= 2))
  t.same([two.frames, two.transport.peers().map(({ id }) => id)], [[], []])
  members.add(3n)
  const isMet = () => two.transport.peers().some(({ id, upSince }) => id === 3n && upSince)
  t.ok(await holdsSoon(isMet, 2000), 'it has tried again soon')
})

void test("the transport ignores a peer's announced URL while its known URL answers", async (t) => {
  const { one, two, url } = await pair()
  const elsewhere = await freeUrl()
  const lie = async (): Promise<void> => {
    const liar = testMember(2n, 77n, { introduction: () => ({ urls: [elsewhere], applied: 9 }) })
    liar.transport.setPeers([{ id: 1n, urls: [own] }])
    await holdsSoon(() => liar.transport.peers()[0]?.roundTripMs !== undefined)
    await liar.transport.close()
  }
  const own = await freeUrl()
  await one.transport.serve([own])
  const answered = () => one.transport.peers()[0]?.roundTripMs !== undefined
  t.ok(await holdsSoon(answered))
  await lie()
  t.same(one.transport.peers()[0]?.urls, [url])

  await two.transport.close()
  await holdsSoon(() => !isUp(one))
  await lie()
  const place = () => one.transport.peers()[0]?.urls[0]
  t.equal(place(), elsewhere, 'but of one that is silent it is believed')
  const back = testMember(2n, 77n, { introduction: () => ({ urls: [url], applied: 0 }) })
  await back.transport.serve([url])
  t.teardown(() => back.transport.close())
  back.transport.setPeers([{ id: 1n, urls: [own] }])
  t.ok(await holdsSoon(() => place() === url), 'until it is back where the state has it')
})

void test('a removal notice from a clone of a peer does not make a member exit', async (t) => {
  const { url } = await pair()
  const own = await freeUrl()
  let probes = 0
  const introduction = () => ({ urls: [], applied: (probes += 1) })
  const member = testMember(1n, 77n, { introduction })
  await member.transport.serve([own])
  member.transport.setPeers([{ id: 2n, urls: [url] }])
  const gone = new Set<bigint>()
  const copy = testMember(2n, 77n, { isRemoved: (id) => gone.has(id) })
  copy.transport.setPeers([{ id: 1n, urls: [own] }])
  t.teardown(() => Promise.all([member.transport.close(), copy.transport.close()]))
  t.ok(await holdsSoon(() => isUp(member) && isUp(copy)))
  const before = probes
  gone.add(1n)
  copy.transport.setPeers([])
  t.ok(await holdsSoon(() => probes > before), 'it asks the peer at its known place')
  await wait(50)
  t.same(member.removed, [])
})

void test('askCluster tries each peer URL until a member answers', async (t) => {
  const { url } = await pair({ onAsked: async (_, body) => Uint8Array.of(...body, 7) })
  const nobody = await freeUrl()
  const question = Uint8Array.of(1)
  t.same(
    await askCluster(network, [nobody, url], 'transport/join', question, never),
    Uint8Array.of(1, 7),
  )
  t.match(
    await failure(
      askCluster(network, [nobody], 'transport/join', question, AbortSignal.timeout(200)),
    ),
    {
      code: 'unreachable',
    },
  )
})

void test('the raft transport counts and drops malformed frames, and keeps working', async (t) => {
  const { one, two, url } = await pair()
  let up = false
  const link = network.connect([url], (state) => (up = state === 'up'))
  t.teardown(() => link.close())
  await holdsSoon(() => up)
  const good = encodeEnvelope({ cluster: 77n, from: 1n, to: 2n }, [])
  for (let round = 0; round < 200; round++) {
    const noise = Uint8Array.from({ length: 1 + random.below(60) }, () => random.below(256))
    const frame = round % 2 === 0 ? noise : Uint8Array.from([...good, ...noise])
    t.equal(link.post(frame), true)
  }
  const refused = () => Object.values(two.transport.refused()).reduce((sum, count) => sum + count)
  await holdsSoon(() => refused() + two.frames.length >= 200)
  t.equal(two.frames.length, 0)
  t.equal(refused(), 200)
  t.equal(two.warnings.filter((text) => text.endsWith('malformed')).length, 1)
  t.match(await failure(link.call('ask', new Uint8Array(3), never)), { peerCode: 'malformed' })
  one.transport.send([beat(1n, 2n, 1)])
  t.ok(await holdsSoon(() => rounds(two).length === 1), 'as before')
})

void test('a peer call returns a reply or a coded error, and can be cancelled', async (t) => {
  const aborted: unknown[] = []
  const { one } = await pair({
    onCall: async (from, method, body, signal) => {
      if (method === 'echo') return Uint8Array.of(Number(from), ...body)
      if (method === 'coded') throw new KeelsonError('notLeader', 'who? ü')
      if (method === 'plain') throw new Error('oh')
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
      aborted.push(signal.reason)
      return body
    },
  })
  const call = (method: string, signal = never) =>
    one.transport.call(2n, method, Uint8Array.of(5), signal)
  t.same([...(await call('echo'))], [1, 5])
  t.match(await failure(call('coded')), {
    code: 'refused',
    peerCode: 'notLeader',
    message: 'who? ü',
  })
  t.match(await failure(call('plain')), { code: 'refused', peerCode: undefined, message: 'oh' })
  const abort = new AbortController()
  const slow = failure(call('slow', abort.signal))
  setTimeout(() => abort.abort(), 30)
  t.match(await slow, { code: 'cancelled' })
  t.ok(await holdsSoon(() => aborted.length === 1), 'the peer is told')
  t.match(await failure(one.transport.call(5n, 'echo', new Uint8Array(0), never)), {
    code: 'unreachable',
    message: 'member 5 is not a peer of this one',
  })
  const closed = failure(call('slow'))
  await wait(20)
  await one.transport.close()
  t.match(await closed, { code: 'cancelled' }, 'closing ends open calls')
})

const message: RaftSnapshotMessage = {
  type: 'snapshot',
  from: 1n,
  to: 2n,
  term: 3,
  snapshot: {
    index: 5,
    term: 2,
    conf: {
      voters: [1n, 2n],
      learners: [],
      votersOutgoing: [],
      learnersNext: [],
      autoLeave: false,
    },
  },
}

async function* chunksOf(count: number, asked: { count: number } = { count: 0 }) {
  for (let at = 0; at < count; at++) {
    asked.count += 1
    yield new Uint8Array(64 * 1024).fill(at % 251)
  }
}

/** A pair whose member 2 reads each snapshot to its end, and notes what it saw. */
async function snapshotPair() {
  const seen: { bytes: number; message?: RaftSnapshotMessage; fault?: unknown } = { bytes: 0 }
  const members = await pair({
    onSnapshot: async (taken, chunks) => {
      seen.message = taken
      try {
        for await (const chunk of chunks) seen.bytes += chunk.length
      } catch (error) {
        seen.fault = error
        throw error
      }
    },
  })
  return { ...members, seen }
}

void test('the transport streams a snapshot with its message and all its bytes', async (t) => {
  const { one, seen } = await snapshotPair()
  await one.transport.sendSnapshot(message, chunksOf(200), never)
  t.strictSame(seen.message, message)
  t.equal(seen.bytes, 200 * 64 * 1024)
})

void test('the transport stops sending a snapshot that the peer refuses', async (t) => {
  const { one } = await pair({
    onSnapshot: async () => {
      throw new KeelsonError('stale', 'not now')
    },
  })
  const asked = { count: 0 }
  t.match(await failure(one.transport.sendSnapshot(message, chunksOf(2000, asked), never)), {
    code: 'refused',
    peerCode: 'stale',
  })
  t.ok(asked.count < 200, `the sender stopped after ${asked.count} of 2000 chunks`)
})

void test('a snapshot whose source fails midway also fails at the receiver', async (t) => {
  const { one, seen } = await snapshotPair()
  const broken = (async function* () {
    yield* chunksOf(3)
    await holdsSoon(() => seen.bytes > 0)
    throw new Error('my disk')
  })()
  t.match(await failure(one.transport.sendSnapshot(message, broken, never)), { message: 'my disk' })
  t.ok(
    await holdsSoon(() => seen.fault !== undefined),
    'the receiver does not take what was cut off',
  )
})

void test('the transport rejects a snapshot with a flipped bit, and names the record', async (t) => {
  const { url, seen } = await snapshotPair()
  const link = network.connect([url], () => {})
  t.teardown(() => link.close())
  const head = encodeEnvelope({ cluster: 77n, from: 1n, to: 2n }, [encodeMessage(message)])
  const damaged = (async function* () {
    for await (const record of encodeSnapshot(head, chunksOf(20))) {
      const at = random.below(record.length)
      if (record[9] === 13) record[at] = (record[at] ?? 0) ^ (1 << random.below(8))
      yield record
    }
  })()
  t.match(await failure(link.upload('transport/snapshot', damaged, never)), { peerCode: 'damaged' })
  t.match(seen.fault, { code: 'damaged', message: /record 14 / })
})

void test('the transport rejects a snapshot from another cluster', async (t) => {
  const { url } = await snapshotPair()
  const link = network.connect([url], () => {})
  t.teardown(() => link.close())
  const other = encodeEnvelope({ cluster: 78n, from: 1n, to: 2n }, [encodeMessage(message)])
  const strange = link.upload('transport/snapshot', encodeSnapshot(other, chunksOf(1)), never)
  t.match(await failure(strange), { peerCode: 'clusterMismatch' })
})

void test('the transport rejects a snapshot stream that starts with another message type', async (t) => {
  const { url } = await snapshotPair()
  const link = network.connect([url], () => {})
  t.teardown(() => link.close())
  const beatHead = encodeEnvelope({ cluster: 77n, from: 1n, to: 2n }, [
    encodeMessage(beat(1n, 2n, 1)),
  ])
  const odd = link.upload('transport/snapshot', encodeSnapshot(beatHead, chunksOf(1)), never)
  t.match(await failure(odd), { peerCode: 'malformed' })
})

void test("aborting the sender's signal cancels a snapshot transfer", async (t) => {
  const { one } = await snapshotPair()
  const abort = new AbortController()
  setTimeout(() => abort.abort(), 20)
  t.match(await failure(one.transport.sendSnapshot(message, chunksOf(100_000), abort.signal)), {
    code: 'cancelled',
  })
})

void test('a snapshot transfer fails as unreachable if the peer closes midway', async (t) => {
  const { one, two } = await snapshotPair()
  const gone = failure(one.transport.sendSnapshot(message, chunksOf(100_000), never))
  await wait(20)
  await two.transport.close()
  t.match(await gone, { code: 'unreachable' })
})

/** A TCP relay that can stop passing bytes on, as a member that was paused does. */
async function relay(url: string) {
  const sockets = new Set<Socket>()
  let paused = false
  const server = createServer((near) => {
    const far = connect(Number(new URL(url).port), '127.0.0.1')
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(from)
      from.pipe(to).on('error', () => to.destroy())
      from.on('close', () => to.destroy())
      if (paused) from.unpipe(to).pause()
    }
  }).listen(0, '127.0.0.1')
  await new Promise((resolve) => server.once('listening', resolve))
  t.teardown(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    pause: () => {
      paused = true
      for (const socket of sockets) socket.unpipe().pause()
    },
    heal: () => {
      paused = false
      for (const socket of sockets) socket.destroy()
    },
  }
}

void test('the transport bounds its queue to a stalled peer, drops it and reconnects', async (t) => {
  const { one, two, url } = await pair()
  const proxy = await relay(url)
  one.transport.setPeers([{ id: 2n, urls: [proxy.url] }])
  t.ok(await holdsSoon(() => isUp(one)))
  proxy.pause()
  let states = 0
  const link = network.connect([proxy.url], () => (states += 1))
  t.teardown(() => link.close())
  let uploadError: unknown
  void failure(link.upload('transport/snapshot', chunksOf(1), never)).then(
    (error) => (uploadError = error),
  )
  const abort = new AbortController()
  const cancelled = failure(link.upload('transport/snapshot', chunksOf(1), abort.signal))
  abort.abort()
  t.match(await cancelled, { code: 'cancelled' }, 'an upload that waits for the link is cancelled')
  const data = new Uint8Array(1_000_000)
  const entry = { type: 'normal', index: 1, term: 1, data } as const
  const head = { ...appendHead, from: 1n, to: 2n }
  let sent = 0
  for (; one.unreachable.length === 0 && sent < 200; sent++) {
    one.transport.send([{ ...head, prevIndex: 0, entries: [entry] }])
    await wait(0)
  }
  t.ok(sent >= 32 && sent <= 45, `${sent} MB went into the queue and the sockets`)
  t.ok(await holdsSoon(() => !isUp(one)), 'the silence is noticed')
  t.equal(states, 0, 'a link is not up before the peer has greeted')
  await holdsSoon(() => uploadError !== undefined, 2000)
  t.match(uploadError, { code: 'unreachable' }, "an upload fails with the link's attempt")
  const before = two.frames.length
  t.ok(before < sent)
  proxy.heal()
  t.ok(await holdsSoon(() => isUp(one)))
  one.transport.send([beat(1n, 2n, 3)])
  t.ok(await holdsSoon(() => rounds(two).at(-1) === 3))
  t.equal(two.frames.length, before + 1, 'nothing of the old queue comes late')
})

void test('the transport reports a port in use, and releases the ports it had bound', async (t) => {
  const { url } = await pair()
  const free = await freeUrl()
  const third = testMember(3n)
  t.match(await failure(third.transport.serve([free, url])), { code: 'addressInUse' })
  await third.transport.serve([free])
  await third.transport.close()
})

for (const [who, id, cluster] of [
  ['another member', 3n, 77n],
  ['a member of another cluster', 2n, 78n],
] as const) {
  void test(`the transport redials a peer after its URL has reached ${who}`, async (t) => {
    const wrong = testMember(id, cluster, { hears: () => false })
    const two = testMember(2n)
    const one = testMember(1n)
    t.teardown(() => Promise.all([wrong, two, one].map(({ transport }) => transport.close())))
    const wrongUrl = await freeUrl()
    await wrong.transport.serve([wrongUrl])
    const rightUrl = await freeUrl()
    one.transport.setPeers([{ id: 2n, urls: [wrongUrl, rightUrl] }])
    t.ok(await holdsSoon(() => one.warnings.includes('a peer refuses this member')))
    t.notOk(isUp(one), 'it does not count as up')
    one.transport.send([beat(1n, 2n, 1)])
    t.ok(await holdsSoon(() => one.undelivered.length === 1), 'and swallows no message')
    await two.transport.serve([rightUrl])
    t.ok(await holdsSoon(() => isUp(one)))
    one.transport.send([beat(1n, 2n, 2)])
    t.ok(await holdsSoon(() => rounds(two).includes(2)))
  })
}

void test('the transport can reach a peer with a stale URL once that peer has dialed in', async (t) => {
  const one = testMember(1n)
  const two = testMember(2n)
  t.teardown(() => Promise.all([one.transport.close(), two.transport.close()]))
  const url = await freeUrl()
  await two.transport.serve([url])
  two.transport.setPeers([{ id: 1n, urls: [await freeUrl()] }])
  one.transport.setPeers([{ id: 2n, urls: [url] }])
  const arrives = (): boolean => {
    two.transport.send([beat(2n, 1n, 1)])
    return rounds(one).length > 0
  }
  t.ok(await holdsSoon(arrives))
})
