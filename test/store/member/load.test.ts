import { test } from 'tap'
import {
  bytesToLatin1,
  decodeLoadLimits,
  encodeLoadLimits,
  latin1ToBytes,
  type LoadLimit,
} from '../../../src/base/index.ts'
import { Measure, spanOfPrefix } from '../../../src/store/member/index.ts'
import { LoadLedger, type LoadLedgerHost } from '../../../src/store/member/load/load-ledger.ts'
import { prefixOfKey, prefixOfSpan } from '../../../src/store/member/load/prefixes.ts'
import { countWatches, laggingWatches } from '../../../src/store/member/load/watches.ts'
import { summarizeLoad, type LoadViewer } from '../../../src/store/server/load-summary.ts'
import { createWorld } from '../../../src/verify/sim/index.ts'

const ALICE = { peer: '10.0.0.1:1', author: { username: 'alice' } }
const BOB = { peer: '[::ffff:10.0.0.2]:1', commonName: 'bob' }
const ROOT_VIEW = { maySeeUser: () => true, mayRead: () => true, countKeys: () => 0 }

class Fixture {
  readonly world = createWorld(1)
  readonly leases = new Set<bigint>()
  readonly ledger: LoadLedger
  #limits: { json: string; revision: number } | undefined

  constructor(host: Partial<LoadLedgerHost> = {}) {
    this.ledger = new LoadLedger(this.world.clock, {
      storedLimits: () => this.#limits,
      hasLease: (id) => this.leases.has(id),
      countKeys: () => 0,
      mayUse: () => true,
      askPeers: async () => [],
      ...host,
    })
  }

  limit(...limits: LoadLimit[]): void {
    const revision = (this.#limits?.revision ?? 0) + 1
    this.#limits = { json: encodeLoadLimits(limits), revision }
    this.ledger.refreshLimits()
  }

  put(caller: object, key: string, bytes = 10, lease = 0n): boolean {
    return (
      this.ledger.admit(caller, { put: { key: latin1ToBytes(key), lease } }, bytes) !== undefined
    )
  }

  /** How many of `count` puts are admitted. */
  puts(count: number, caller: object, key: string, bytes = 10): number {
    return Array.from({ length: count }, () => this.put(caller, key, bytes)).filter(Boolean).length
  }

  summary(viewer: LoadViewer = ROOT_VIEW) {
    const { ledger } = this
    const disk = { syncs: 0, medianMs: 0, longestMs: 0, stalledMs: 0 }
    const report = {
      coveredMs: 60_000,
      steps: ledger.steps(12),
      watches: countWatches(ledger.watches),
      lagging: [],
      isLeader: true,
      queuedWrites: 0,
      disk,
      peers: [],
      dbSizeInUse: 0,
      quotaBytes: 0,
      limits: { revision: 0 },
    }
    const summary = summarizeLoad([{ id: 1n, name: 'm1', report }], viewer)
    const byPrefix = new Map(summary.prefixes.map((row) => [bytesToLatin1(row.prefix), row.counts]))
    return { ...summary, byPrefix, reportBytes: JSON.stringify(report).length }
  }
}

test('the prefix of a key or a range is found without a setting', async (t) => {
  const ofKeys = {
    '/registry/pods/default/web': '/registry/pods/default/',
    'user:17:name': 'user:17:',
    'session-af3': 'session-',
    key000123: 'key',
    counter: 'counter',
    '4711': '',
    'a/b/c/d/e/f/g/h/i/j': 'a/b/c/d/e/f/g/h/',
    ['x'.repeat(1_000_000)]: 'x'.repeat(128),
  }
  t.strictSame(Object.keys(ofKeys).map(prefixOfKey), Object.values(ofKeys))
  t.equal(prefixOfSpan(spanOfPrefix('list/')), 'list/')
  t.equal(prefixOfSpan({ from: 'list/a/b\0', to: 'list0' }), 'list/', 'a later page')
  t.equal(prefixOfSpan({ from: 'a/b', to: 'a/b\0' }), 'a/', 'one key')
  t.equal(prefixOfSpan({ from: '\0', to: undefined }), '')
  t.strictSame(spanOfPrefix('a\xff'), { from: 'a\xff', to: 'b' })
})

test('a million prefixes and 10,000 clients leave a small report that names the cause', async (t) => {
  const fixture = new Fixture()
  for (let at = 0; at < 1_000_000; at++) {
    const client = at % 10_000
    fixture.put({ peer: `10.1.${client >> 8}.${client & 255}:1` }, `/app/sessions/${at}/state`)
    if (at % 4 === 0) fixture.put(ALICE, `/jobs/${at}`)
    if (at % 50_000 === 0) await fixture.world.runFor(1000)
  }
  const { byPrefix, clients, otherClients, reportBytes, total } = fixture.summary()
  t.equal(total?.requests, 1_250_000, 'the total is exact')
  t.match(clients[0], { user: 'alice', address: '10.0.0.1', counts: { requests: 250_000 } })
  t.ok((otherClients?.requests ?? 0) > 990_000)
  t.strictSame([...byPrefix.keys()].slice(0, 2), ['/app/sessions/', '/jobs/'])
  const estimate = byPrefix.get('/jobs/')?.requests ?? 0
  t.ok(Math.abs(estimate / 250_000 - 1) < 0.1, `the sample gives ${estimate}`)
  t.ok(reportBytes < 100_000, `${reportBytes} bytes`)
})

test('counts leave the report after five minutes, and watchers when they close', async (t) => {
  const fixture = new Fixture()
  const { ledger, world } = fixture
  fixture.puts(3, BOB, 'a/1')
  const watch = ledger.openWatch(BOB, spanOfPrefix('b/'))
  t.match(fixture.summary().clients, [
    { user: 'bob', address: '10.0.0.2', counts: { requests: 4, writtenBytes: 30, watchers: 1 } },
  ])
  await world.runFor(310_000)
  t.strictSame(
    ledger.steps(60).map(({ total }) => total[Measure.requests]),
    [0],
  )
  t.match(fixture.summary().byPrefix.get('b/'), { requests: 0, watchers: 1 })
  if (watch !== undefined) ledger.closeWatch(watch)
  t.strictSame(fixture.summary().clients, [])
})

test('a user sees only its own name, and the prefixes that it may read', async (t) => {
  const fixture = new Fixture()
  fixture.puts(5, ALICE, 'open/1')
  fixture.puts(5, ALICE, 'secret/1')
  fixture.puts(7, BOB, 'secret/2')
  const { byPrefix, clients, hiddenPrefixes, otherClients } = fixture.summary({
    maySeeUser: (user) => user === 'alice',
    mayRead: (prefix) => prefix === 'open/',
    countKeys: () => 0,
  })
  t.strictSame([...byPrefix.keys()], ['open/'])
  t.match(clients, { length: 1, 0: { user: 'alice', connections: [{ prefix: { length: 0 } }] } })
  t.strictSame([hiddenPrefixes?.requests, otherClients?.requests], [12, 7])
})

test('a limit on requests or bytes refuses its subject and no other', async (t) => {
  const fixture = new Fixture()
  fixture.limit({ user: 'alice', requestsPerSecond: 10 }, { prefix: 'big/', bytesPerSecond: 1000 })
  t.equal(fixture.puts(50, ALICE, 'a'), 10)
  t.equal(fixture.puts(50, BOB, 'a'), 50)
  t.equal(fixture.puts(5, BOB, 'big/1', 3000), 1, 'one large request passes, and leaves a debt')
  const wide = { range: { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) } }
  t.notOk(fixture.ledger.admit(BOB, wide, 0), 'a wider range is no way around')
  await fixture.world.runFor(500)
  t.strictSame([fixture.puts(50, ALICE, 'a'), fixture.puts(1, BOB, 'big/1')], [5, 0])
  await fixture.world.runFor(2000)
  fixture.ledger.admit(BOB, wide, 0)?.add(Measure.sentBytes, 5000)
  t.notOk(fixture.put(BOB, 'big/1'), 'a reply counts too')
  t.equal(fixture.summary().clients.find(({ user }) => user === 'alice')?.counts?.refused, 85)
})

test('a read of the whole store closes a limited prefix only for a moment', async (t) => {
  const fixture = new Fixture()
  const read = (key: string, end: string): void => {
    const range = { key: latin1ToBytes(key), rangeEnd: latin1ToBytes(end) }
    fixture.ledger.admit(BOB, { range }, 0)?.add(Measure.sentBytes, 300_000)
  }
  fixture.limit({ prefix: 'big/', bytesPerSecond: 1000 })
  read('\0', '\0')
  await fixture.world.runFor(1100)
  t.ok(fixture.put(ALICE, 'big/1'))
  read('big/', 'big0')
  await fixture.world.runFor(200_000)
  t.notOk(fixture.put(ALICE, 'big/1'), 'a read within the prefix is paid in full')
})

test('the growth of a prefix is known if it is spread over many longer ones', async (t) => {
  const fixture = new Fixture({ countKeys: () => 100 })
  for (let tenant = 0; tenant < 70; tenant++) fixture.put(ALICE, `/tenants/${tenant}/a`)
  await fixture.world.runFor(6000)
  fixture.summary()
  const { prefixes } = fixture.summary({ ...ROOT_VIEW, countKeys: () => 5000 })
  t.match(prefixes, [{ prefix: latin1ToBytes('/tenants/'), gainedKeys: 4900 }])
})

test('lagging watchers that a connection has opened over time share one row', async (t) => {
  const { ledger, world } = new Fixture()
  for (let at = 0; at < 3; at++) {
    const watch = ledger.openWatch(BOB, spanOfPrefix('b/'))
    if (watch !== undefined) watch.watcher = { state: 'stalled', next: 1 + at }
    await world.runFor(1500)
  }
  t.match(laggingWatches(ledger.watches, 9), { length: 1, 0: { watchers: 3, behindRevisions: 9 } })
})

test("a user without permission cannot use up a prefix's allowance", async (t) => {
  const fixture = new Fixture({ mayUse: (user) => user === 'alice' })
  fixture.limit({ prefix: 'a/', requestsPerSecond: 10 })
  fixture.puts(50, BOB, 'a/1')
  t.equal(fixture.puts(50, ALICE, 'a/1'), 10)
})

test('a limit on watchers counts those that are open, also from before it', async (t) => {
  const fixture = new Fixture()
  const open = () => fixture.ledger.openWatch(ALICE, spanOfPrefix('a/'))
  const first = open()
  fixture.limit({ prefix: 'a/', watchers: 2 })
  t.strictSame([open(), open()].map(Boolean), [true, false])
  if (first !== undefined) fixture.ledger.closeWatch(first)
  t.strictSame([open(), open()].map(Boolean), [true, false])
})

test('a limit on leases counts grants under way, renewals and attached leases', async (t) => {
  const fixture = new Fixture()
  const { leases, ledger } = fixture
  fixture.limit({ user: 'alice', leases: 2 }, { prefix: 'a/', leases: 1 })
  leases.add(1n).add(2n).add(3n)
  ledger.renewed(ALICE, 1n)
  const answered = ledger.reserveLease(ALICE, 2n)
  t.notOk(ledger.reserveLease(ALICE, 4n))
  answered?.()
  t.notOk(ledger.reserveLease(ALICE, 4n))
  leases.delete(1n)
  t.ok(ledger.reserveLease(ALICE, 4n))
  const attach = (lease: bigint): boolean => fixture.put(BOB, 'a/1', 1, lease)
  t.strictSame([2n, 2n, 3n, 0n].map(attach), [true, true, false, true])
})

test('invalid limits are named without being quoted', async (t) => {
  const problems = {
    secret: /not a JSON object/,
    '{"limits":[1]}': /limit 1 is not an object/,
    '{"limits":[{"user":"a","prefix":"b"}]}': /either a "user" or a "prefix"/,
    '{"limits":[{"user":"a","secret":1}]}': /none of requestsPerSecond/,
    '{"limits":[{"user":"a"},{"user":"a","watchers":-1}]}': /limit 2 needs a whole number/,
  }
  for (const [text, problem] of Object.entries(problems)) {
    const decoded = decodeLoadLimits(text)
    t.match(decoded, { limits: { length: 0 }, problem })
    t.notMatch(decoded.problem, 'secret')
  }
})

test('a flood is alone until a light client appears, here or on another member', async (t) => {
  let others: number[] = []
  const fixture = new Fixture({ askPeers: async () => others })
  const isSharedAfter = async (seconds: number, beside = (): unknown => 0): Promise<boolean> => {
    for (let second = 0; second < seconds; second++) {
      for (const port of [1, 2, 3]) fixture.puts(1000, { peer: `10.0.0.9:${port}` }, 'a')
      beside()
      await fixture.world.runFor(1001)
    }
    return fixture.ledger.mix.isShared
  }
  t.ok(await isSharedAfter(1))
  t.notOk(await isSharedAfter(3))
  t.ok(await isSharedAfter(1, () => fixture.put(ALICE, 'a')))
  t.notOk(await isSharedAfter(3))
  others = [Infinity, 50_000]
  t.ok(await isSharedAfter(1))
})
