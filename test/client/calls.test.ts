import { runInNewContext } from 'node:vm'
import { test } from 'tap'
import { sleep } from '../../src/base/index.ts'
import { freePort, realClock, realRandom } from '../../src/os/index.ts'
import {
  between,
  claim,
  ClientError,
  compare,
  connect,
  fromKey,
  observe,
  op,
  prefix,
  type OpenChannel,
} from '../../src/client/index.ts'
import { codec, method, type TxnRequest } from '../../src/proto/index.ts'
import { http2Engine } from '../../src/rpc/http2/index.ts'
import { RpcError } from '../../src/rpc/index.ts'
import { fakeWorld, type FakeMember } from './fake-members.ts'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const addMember = method('etcdserverpb.Cluster', 'MemberAdd')
const header = { clusterId: 1n, memberId: 2n, revision: 7, raftTerm: 1 }

function world(count: number) {
  const made = fakeWorld(count)
  const member = (at: number): FakeMember => {
    const found = made.members[at - 1]
    if (found === undefined) throw new Error(`no member ${at}`)
    return found
  }
  for (const each of made.members) {
    each.answer = (method) => ({ header, method, kvs: [], count: 0, more: false })
  }
  return { ...made, member }
}

const unavailable = (text: string) => (): never => {
  throw new RpcError('Unavailable', text)
}

/** What the promise rejects with. */
function failure(promise: Promise<unknown>): Promise<unknown> {
  return promise.then(
    () => undefined,
    (error: unknown) => error,
  )
}

test('a client without a login retries a put that fails on an old auth revision', async (t) => {
  const { client, clock, member } = world(1)
  const answer = member(1).answer
  member(1).answer = (method, request) => {
    if (member(1).calls.length > 2) return answer(method, request)
    throw new RpcError('InvalidArgument', 'etcdserver: revision of auth store is old')
  }
  await clock.settle(client.put('k', 'v'))
  t.same(member(1).calls, ['Put', 'Put', 'Put'])
})

test('the client retries a read at another endpoint, but a write only if it was never sent', async (t) => {
  const { client, clock, member } = world(3)
  member(1).state = 'refuses'
  await clock.settle(client.put('k', 'v'))
  t.same([member(1).calls, member(2).calls], [[], ['Put']], 'refused connections do no harm')

  member(2).answer = unavailable('etcdserver: leader changed')
  await clock.settle(client.get('k'))
  t.same([member(2).calls, member(3).calls], [['Put', 'Range'], ['Range']])

  member(3).answer = unavailable('connection lost')
  const put = client.put('k', 'v')
  await t.rejects(clock.settle(put), {
    name: 'ClientError',
    code: 'unknownOutcome',
    status: 'Unavailable',
    message: /the outcome of the put is unknown.*m3.*connection lost/,
  })
  t.same(member(3).calls, ['Range', 'Put'], 'once')
  for (const kind of ['delete', 'txn'] as const) {
    const call =
      kind === 'delete' ? client.delete('k') : client.txn().then(op.put('k', 'v')).commit()
    for (const at of [1, 2, 3]) member(at).answer = unavailable('connection lost')
    await t.rejects(clock.settle<unknown>(call), { code: 'unknownOutcome' }, kind)
  }
})

test('the client retries a read-only transaction, also a nested one', async (t) => {
  const { client, clock, member } = world(2)
  member(1).answer = unavailable('gone')
  member(2).answer = () => ({ header, succeeded: false, responses: [] })
  const nested = op.txn(client.txn().then(op.get('b')))
  const result = await clock.settle(client.txn().then(op.get('a'), nested).commit())
  t.equal(result.succeeded, false)
  t.same(member(1).calls, ['Txn'])

  const other = world(1)
  other.member(1).answer = unavailable('gone')
  const writes = op.txn(other.client.txn().else(op.delete('b')))
  const call = other.client.txn().then(op.get('a'), writes).commit()
  await t.rejects(other.clock.settle(call), { code: 'unknownOutcome' })
})

test("the client returns a server's rejection with its status, and tries no other endpoint", async (t) => {
  const { client, clock, member } = world(2)
  const text = 'etcdserver: requested lease not found'
  member(1).answer = () => {
    throw new RpcError('NotFound', text)
  }
  const put = clock.settle(client.put('k', 'v', { lease: 5n }))
  await t.rejects(put, { code: 'refused', status: 'NotFound', message: text })
  await t.rejects(clock.settle(client.get('k')), { code: 'refused' })
  t.equal(member(2).calls.length, 0, 'nobody else was asked')

  const unhealthy = 'etcdserver: unhealthy cluster'
  member(1).answer = unavailable(unhealthy)
  const added = clock.settle(client.call(addMember, { peerURLs: [], isLearner: false }))
  await t.rejects(added, { code: 'refused', message: unhealthy }, 'nobody was added')
})

test('the client skips a learner if another endpoint can serve the call', async (t) => {
  const text = 'etcdserver: rpc not supported for learner'
  const refuse = (): never => {
    throw new RpcError('FailedPrecondition', text)
  }
  const { client, clock, member } = world(2)
  member(1).answer = refuse
  await clock.settle(client.put('k', 'v'))
  await clock.settle(client.put('k', 'v'))
  t.same([member(1).calls, member(2).calls], [['Put'], ['Put', 'Put']], 'and then left alone')

  const lone = world(1)
  lone.member(1).answer = refuse
  await t.rejects(lone.clock.settle(lone.client.put('k', 'v')), { code: 'refused', message: text })
})

test('on an unresponsive endpoint, reads fail over and a sent write waits for its timeout', async (t) => {
  const { client, clock, member } = world(2)
  member(1).state = 'silent'
  await clock.settle(client.get('k'))
  t.equal(member(2).seen[0]?.at, 3000)
  await clock.settle(client.get('k'))
  t.equal(member(2).calls.length, 2, 'the working one is kept')

  const writes = world(2)
  writes.member(1).state = 'silent'
  await writes.clock.settle(writes.client.put('k', 'v'))
  t.same([writes.member(1).calls, writes.member(2).calls], [[], ['Put']], 'never sent to it')
  t.equal(writes.clock.now(), 3000)
  await writes.clock.settle(writes.client.put('k', 'v'))
  t.equal(writes.member(2).checks, 1, 'one that has answered is trusted')

  writes.member(1).state = 'up'
  writes.member(2).state = 'silent'
  const began = writes.clock.now()
  await t.rejects(writes.clock.settle(writes.client.put('k', 'v')), { code: 'unknownOutcome' })
  t.equal(writes.clock.now() - began, 10_000)
  t.same(writes.member(1).calls, [], 'it may be done already')
})

test("if all endpoints fail, the client backs off and gives up within the call's timeout", async (t) => {
  const { client, clock, members } = world(3)
  for (const each of members) each.answer = unavailable('etcdserver: no leader')
  const ended = clock.settle(client.get('k', { timeoutMs: 4000 }))
  await t.rejects(ended, { code: 'unavailable', message: /no endpoint answers.*no leader/ })
  t.ok(clock.now() <= 4000 && clock.now() > 1000, `after ${clock.now()} ms`)
  const times = members.map(({ seen }) => seen.map(({ at }) => at))
  for (const at of times) {
    t.ok(at.length >= 5 && at.length <= 12, `${at.length} tries at each`)
    const gaps = at.slice(1).map((time, place) => time - (at[place] ?? 0))
    t.ok((gaps.at(-1) ?? 0) > 4 * (gaps[0] ?? 0), `gaps ${gaps.map(Math.round).join()}`)
  }
  for (const each of members) each.state = 'refuses'
  const put = clock.settle(client.put('k', 'v', { timeoutMs: 500 }))
  await t.rejects(put, { code: 'unavailable' }, 'a put that was never sent changed nothing')

  for (const each of members) each.state = 'up'
  for (const each of members) each.answer = () => ({ header, kvs: [] })
  await clock.settle(client.get('k'))
  t.pass('they are found again')
})

test('the client tries a failed endpoint last until that endpoint works again', async (t) => {
  const { client, clock, member } = world(3)
  member(1).answer = unavailable('x')
  await clock.settle(client.get('k'))
  await clock.advanceAtRest(60_000)
  member(2).answer = unavailable('x')
  await clock.settle(client.get('k'))
  t.same([member(1).calls.length, member(2).calls.length, member(3).calls.length], [1, 2, 1])
})

test("a client's timeout error includes why the earlier attempts failed", async (t) => {
  const { client, clock, member } = world(1)
  t.teardown(() => client.close())
  member(1).state = 'refuses'
  const get = failure(client.get('k', { timeoutMs: 1000 }))
  await clock.advanceAtRest(10)
  member(1).state = 'silent'
  t.match(await clock.settle(get), { message: /REFUSED.*; then .*context deadline exceeded/i })
})

test('aborting a call or closing the client ends pending calls', async (t) => {
  const { client, clock, member } = world(2)
  t.teardown(() => client.close())
  await clock.settle(client.put('k', 'v'))
  member(1).state = 'silent'
  const aborter = new AbortController()
  const { signal } = aborter
  const get = failure(client.get('k', { signal }))
  const put = failure(client.put('k', 'v', { signal }))
  await clock.advanceAtRest(10)
  aborter.abort()
  t.match(await clock.settle(get), { code: 'canceled' })
  t.match(await clock.settle(put), { code: 'unknownOutcome' }, 'it may be done')
  await t.rejects(clock.settle(client.put('k', 'v', { signal })), { code: 'canceled' })

  for (const at of [1, 2]) member(at).state = 'refuses'
  const resting = failure(client.put('k', 'v'))
  const later = new AbortController()
  const restingToo = failure(client.get('k', { signal: later.signal }))
  await clock.advanceAtRest(100)
  later.abort()
  const before = clock.now()
  t.match(await clock.settle(restingToo), { code: 'canceled' }, 'while all rest')
  t.equal(clock.now(), before, 'at once')
  client.close()
  t.match(await clock.settle(resting), { code: 'closed' })
  await t.rejects(clock.settle(client.get('k')), { code: 'closed' })
  t.equal(member(1).channels + member(2).channels, 0, 'all channels are closed')
})

test('the client normalizes endpoint addresses and rejects invalid ones', async (t) => {
  const clock = realClock
  const openChannel: OpenChannel = (url) => http2Engine.connect(url)
  const open = (endpoints: readonly string[]) =>
    connect({ endpoints, openChannel, clock, random: realRandom() })
  const client = open(['127.0.0.1:1', 'http://127.0.0.1:1/', 'unix:/x', 'http://[::1]:2'])
  t.same(client.endpoints, ['http://127.0.0.1:1', 'unix:/x', 'http://[::1]:2'])
  for (const wrong of [[], ['ftp://a:1'], ['http://a'], ['a b:1'], ['']]) {
    t.throws(() => open(wrong), { code: 'badEndpoint' }, JSON.stringify(wrong))
  }
  // What the whole rule of safe repeats stands on: the engine tells a refused connection.
  const nobody = open([`http://127.0.0.1:${await freePort(0)}`])
  const error = await failure(nobody.put('k', 'v', { timeoutMs: 2000 }))
  t.match(error, { code: 'unavailable', message: /ECONNREFUSED/ })
  t.type(error, ClientError)
  for (const each of [client, nobody]) each.close()
})

test("the client's transaction builder encodes a TxnRequest and decodes its results", async (t) => {
  const { client, clock, member } = world(1)
  const kv = { key: bytes('a'), value: bytes('ü'), createRevision: 1, modRevision: 2, version: 3 }
  const wireKv = { ...kv, lease: 9n }
  member(1).answer = () => ({
    header,
    succeeded: true,
    responses: [
      { responsePut: { prevKv: wireKv } },
      { responseRange: { header: { revision: 6 }, kvs: [wireKv], count: 4, more: true } },
      { responseDeleteRange: { deleted: 2, prevKvs: [wireKv] } },
      { responseTxn: { succeeded: false, responses: [{ responsePut: {} }] } },
    ],
  })
  const built = client
    .txn()
    .if(compare.value('a').equals('x'), compare.version(prefix('p')).greaterThan(1))
    .if(compare.modRevision('a').lessThan(9), compare.lease('a').notEquals(4n))
    .if(compare.createRevision('a').equals(0), compare.exists('a'), compare.missing('b'))
    .then(op.put('a', 'b', { lease: 3n, previous: true }), op.get(prefix('a'), { limit: 1 }))
    .then(op.delete(prefix('z'), { previous: true }))
    .then(op.txn(client.txn().if(compare.exists('n')).else(op.put('n', '1'))))
  const { results, revision, succeeded } = await clock.settle(built.commit())
  const codecOf = codec('etcdserverpb.TxnRequest')
  const request = codecOf.decode(codecOf.encode(member(1).seen[0]?.request as TxnRequest))
  t.same(
    request.compare.map(({ target, result }) => [target, result]),
    [
      [3, 0],
      [0, 1],
      [2, 2],
      [4, 3],
      [1, 0],
      [0, 1],
      [0, 0],
    ],
  )
  t.match(request.compare[0], { key: bytes('a'), value: bytes('x'), version: undefined })
  t.match(request.compare[1], { key: bytes('p'), rangeEnd: bytes('q'), version: 1 })
  t.match(request.success[0]?.requestPut, { key: bytes('a'), lease: 3n, prevKv: true })
  t.match(request.success[1]?.requestRange, { rangeEnd: bytes('b'), limit: 1 })
  t.match(request.success[2]?.requestDeleteRange, { key: bytes('z'), prevKv: true })
  t.match(request.success[3]?.requestTxn?.failure[0]?.requestPut, { key: bytes('n') })
  t.same(
    [revision, succeeded, results.map(({ type }) => type)],
    [7, true, ['put', 'range', 'delete', 'txn']],
  )
  t.match(results[0], { revision: 7, previous: { valueText: 'ü', lease: 9n } })
  t.match(results[1], { revision: 6, count: 4, more: true })
  t.match(results[3], { succeeded: false, results: [{ type: 'put', previous: undefined }] })
  await t.rejects(async () => await (built as unknown as Promise<unknown>), TypeError, 'no promise')
})

test('prefix() computes the range end of a key prefix', (t) => {
  t.same(prefix('ab'), { key: bytes('ab'), rangeEnd: bytes('ac') })
  t.same(prefix(Buffer.from('ab')), { key: bytes('ab'), rangeEnd: bytes('ac') }, 'a Buffer')
  const odd = prefix(Uint8Array.of(1, 0xff, 0xff))
  t.same([...odd.key, ...odd.rangeEnd], [1, 0xff, 0xff, 2])
  t.same([...prefix(Uint8Array.of(0xff)).rangeEnd], [0], 'open')
  t.same([...prefix('').key, ...prefix('').rangeEnd], [0, 0], 'all')
  t.end()
})

test('the client retries idempotent writes: lease grant, lease revoke and compaction', async (t) => {
  const { client, clock, member } = world(2)
  const lose = unavailable('connection lost')
  member(1).answer = lose
  member(2).answer = (method) => {
    if (method === 'LeaseTimeToLive') return { ID: 1n, TTL: 9, grantedTTL: 10, keys: [] }
    if (method === 'Compact') {
      throw new RpcError('OutOfRange', 'etcdserver: mvcc: required revision has been compacted')
    }
    const code = method === 'LeaseGrant' ? 'FailedPrecondition' : 'NotFound'
    throw new RpcError(code, 'etcdserver: as it is after the first time')
  }
  const granted = await clock.settle(client.lease.grant(10))
  const asked = member(1).seen[0]?.request as { readonly ID: bigint }
  t.same(granted, { id: asked.ID, ttl: 10 }, 'the id was drawn here')
  t.ok(granted.id > 0n && granted.id < 2n ** 63n)

  const again = fakeWorld(2)
  for (const [at, each] of again.members.entries()) each.answer = member(at + 1).answer
  await again.clock.settle(again.client.lease.revoke(5n))
  const compacts = fakeWorld(2)
  for (const [at, each] of compacts.members.entries()) each.answer = member(at + 1).answer
  await compacts.clock.settle(compacts.client.compact(5))
  const first = { code: 'refused', status: 'NotFound' }
  await t.rejects(clock.settle(client.lease.revoke(6n)), first, 'the first answer counts')
  const own = fakeWorld(1)
  for (const each of own.members) each.answer = lose
  const chosen = own.clock.settle(own.client.lease.grant(10, { id: 77n }))
  await t.rejects(chosen, { code: 'unknownOutcome' }, 'an id of the caller says nothing')
})

test('a physical compaction succeeds only when a member has reported its end', async (t) => {
  const physical = { physical: true, timeoutMs: 60_000 }
  const compacted = () => {
    throw new RpcError('OutOfRange', 'etcdserver: mvcc: required revision has been compacted')
  }
  const slow = world(2)
  slow.member(1).answer = () => sleep(slow.clock, 20_000).then(() => ({}))
  slow.member(2).answer = compacted
  const began = slow.clock.now()
  await slow.clock.settle(slow.client.compact(5, physical))
  t.ok(slow.clock.now() - began >= 20_000)

  const hung = world(2)
  hung.member(1).state = 'silent'
  await t.resolves(hung.clock.settle(hung.client.compact(5, physical)), 'a hung member is skipped')

  const lost = world(2)
  lost.member(1).answer = unavailable('connection lost')
  lost.member(2).answer = compacted
  await t.rejects(lost.clock.settle(lost.client.compact(5, physical)), { code: 'unknownOutcome' })
})

test('the client sends put options, and decodes the member list and status', async (t) => {
  const { client, clock, member } = world(1)
  await clock.settle(client.put('k', '', { ignoreValue: true, previous: true }))
  t.match(member(1).seen[0]?.request, { ignoreValue: true, prevKv: true })
  member(1).answer = () => ({
    header,
    members: [{ ID: 2n, name: 'a', peerURLs: ['p'], clientURLs: ['c'], isLearner: false }],
    leader: 2n,
    errors: [],
  })
  t.match(await clock.settle(client.members()), [{ id: 2n, peerUrls: ['p'], clientUrls: ['c'] }])
  const status = await clock.settle(client.status('http://m1:1'))
  t.match(status, { isLeader: true, revision: 7 })
  member(1).state = 'refuses'
  const wanted = { code: 'unavailable', message: /status of http:\/\/m1:1/ }
  await t.rejects(clock.settle(client.status('http://m1:1')), wanted)
})

test('the client throws a TypeError for a key, value or ID of a wrong type, and sends nothing', async (t) => {
  const { client, member } = world(1)
  const { lease, membership } = client
  const rejecting: ((wrong: never) => Promise<unknown>)[] = [
    (key) => client.get(key),
    (key) => client.getPrefix(key),
    (key) => client.range(key),
    (key) => client.put(key, 'v'),
    (value) => client.put('k', value),
    (key) => client.delete(key),
    (id) => client.moveLeader('127.0.0.1:1', id),
    (id) => lease.revoke(id),
    (id) => lease.timeToLive(id),
    (id) => lease.renew(id),
    (id) => membership.remove(id),
    (id) => membership.update(id, []),
    (id) => membership.promote(id),
    (name) => claim(client, name, 1n),
    (id) => claim(client, 'lock', id),
    (name) => observe(client, name, new AbortController().signal).next(),
  ]
  const throwing: ((wrong: never) => unknown)[] = [
    prefix,
    fromKey,
    (key) => between('a', key),
    (key) => client.watch(key),
    (id) => lease.keepAlive(id),
    (key) => op.get(key),
    (key) => op.delete(key),
    (value) => op.put('k', value),
    (key) => compare.exists(key),
    (value) => compare.value('k').equals(value),
    (id) => compare.lease('k').equals(id),
    (condition) => client.txn().if(condition),
    (one) => client.txn().else(one),
  ]
  const refusal = { name: 'TypeError', message: /must be .*, but its type is \w+$/ }
  for (const wrong of [
    2 ** 60,
    true,
    { a: 1 },
    ['x'],
    new Uint16Array(1),
    null,
    undefined,
  ] as never[]) {
    for (const call of rejecting) await t.rejects(call(wrong), refusal, String(call))
    for (const call of throwing) t.throws(() => call(wrong), refusal, String(call))
  }
  await t.rejects(client.put('k', 'v', { lease: { id: 1n } as never }), refusal)
  await t.rejects(lease.grant(5, { id: 'seven' as never }), refusal)
  for (const id of [7, '7'] as never[]) t.equal(compare.lease('k').equals(id).wire.lease, 7n)
  await t.rejects(client.delete({ key: bytes('a'), rangeEnd: 5 as never }), refusal)
  t.same(member(1).calls, [])
})

test("the client accepts another realm's Uint8Array as a key, and ignoreValue without a value", async (t) => {
  const foreign = runInNewContext('Uint8Array.of(107)') as Uint8Array
  t.equal(op.get(foreign).wire.requestRange?.key, foreign)
  t.equal(op.put('k', undefined as never, { ignoreValue: true }).wire.requestPut?.value?.length, 0)
})
