import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { test } from 'tap'
import {
  assert,
  bytesToLatin1,
  errorText,
  latin1ToBytes,
  type Clock,
} from '../../../src/base/index.ts'
import type { RunningMember } from '../../../src/store/member/index.ts'
import { method } from '../../../src/proto/index.ts'
import { LockQueue } from '../../../src/store/server/services/lock-queue.ts'
import { createWorld, SimMemberCluster, type SimWorld } from '../../../src/verify/sim/index.ts'
import { SimChannel } from '../../../src/verify/sim/network/rpc-channel.ts'
import { del, HubWorld, put } from '../state/mvcc/watch-fixture.ts'

const LOCK = method('v3lockpb.Lock', 'Lock')
const UNLOCK = method('v3lockpb.Lock', 'Unlock')
const CAMPAIGN = method('v3electionpb.Election', 'Campaign')
const PROCLAIM = method('v3electionpb.Election', 'Proclaim')
const LEADER = method('v3electionpb.Election', 'Leader')
const OBSERVE = method('v3electionpb.Election', 'Observe')
const RESIGN = method('v3electionpb.Election', 'Resign')
const REVOKE = method('etcdserverpb.Lease', 'LeaseRevoke')
const GRANT = method('etcdserverpb.Lease', 'LeaseGrant')
const RANGE = method('etcdserverpb.KV', 'Range')

const bytes = latin1ToBytes
const name = bytes('n')

/** Clients of three members, on virtual time. */
class LockFixture {
  readonly world: SimWorld
  readonly cluster: SimMemberCluster
  readonly channels: readonly SimChannel[]
  /** What calls came to, in the order they ended. */
  readonly ends: string[] = []

  constructor(seed: number) {
    this.world = createWorld(seed)
    this.cluster = new SimMemberCluster(this.world)
    const clients = this.world.addMember('clients')
    clients.start(() => {})
    this.channels = this.cluster.names.map((each) => {
      return new SimChannel(clients.host, this.cluster.url(each))
    })
  }

  async start(leases = 0): Promise<this> {
    await this.world.runUntil(() => this.cluster.leader() !== undefined)
    await this.world.runFor(2000)
    const grants = Array.from({ length: leases }, (_, at) => ({ ID: BigInt(at + 1), TTL: 9000 }))
    await this.world.settle(Promise.all(grants.map((grant) => this.at(0).unary(GRANT, grant))))
    return this
  }

  at(member: number): SimChannel {
    const channel = this.channels[member % this.channels.length]
    assert(channel !== undefined, 'there is a member')
    return channel
  }

  member(at: number): RunningMember {
    const member = this.cluster.member(this.cluster.names[at] ?? '')
    assert(member !== undefined, 'the member runs')
    return member
  }

  /** Notes how a call ends, in words. */
  note(what: string, call: Promise<unknown>): void {
    call.then(
      () => this.ends.push(what),
      (error: unknown) => this.ends.push(`${what}: ${errorText(error)}`),
    )
  }

  lock(member: number, lease: number, signal?: AbortSignal): void {
    const options = signal === undefined ? {} : { signal }
    this.note(`lock ${lease}`, this.at(member).unary(LOCK, { name, lease: BigInt(lease) }, options))
  }

  async keys(): Promise<readonly string[]> {
    const range = { key: bytes('n/'), rangeEnd: bytes('n0') }
    const { kvs } = await this.world.settle(this.at(0).unary(RANGE, range))
    return kvs.map(({ key }) => bytesToLatin1(key))
  }
}

test('the Lock service grants a lock to its waiters in arrival order', async (t) => {
  const rig = await new LockFixture(1).start(6)
  const { ends, world } = rig
  const gone = new AbortController()
  for (const lease of [1, 2, 3, 4, 5, 6]) {
    rig.lock(lease, lease, lease === 3 ? gone.signal : undefined)
    await world.runFor(100)
  }
  t.same(ends, ['lock 1'])
  t.same(await rig.keys(), ['n/1', 'n/2', 'n/3', 'n/4', 'n/5', 'n/6'])

  const again = await world.settle(rig.at(2).unary(LOCK, { name, lease: 1n }))
  t.equal(bytesToLatin1(again.key), 'n/1', 'who has it gets it again')
  gone.abort()
  await world.runFor(500)
  t.same(await rig.keys(), ['n/1', 'n/2', 'n/4', 'n/5', 'n/6'], 'who gives up leaves the line')
  await world.settle(rig.at(0).unary(REVOKE, { ID: 4n }))
  await world.runFor(500)
  t.same(ends.slice(1), ['lock 3: the call was cancelled', 'lock 4: mutex: session is expired'])

  await world.settle(rig.at(0).unary(UNLOCK, { key: bytes('n/1') }))
  await world.runFor(500)
  t.same(ends.slice(3), ['lock 2'])
  await world.settle(rig.at(1).unary(REVOKE, { ID: 2n }))
  await world.runFor(500)
  t.same(ends.slice(4), ['lock 5'], 'an end of the lease is one of the lock')
  await world.settle(rig.at(1).unary(UNLOCK, { key: bytes('n/5') }))
  await world.runFor(500)
  t.same(ends.slice(5), ['lock 6'])

  const free = await world.settle(rig.at(1).unary(LOCK, { name: bytes('other') }))
  t.match(bytesToLatin1(free.key), /^other\/[0-9a-f]+$/, 'who brings no lease is given one')
  const lost = rig.at(1).unary(LOCK, { name: bytes('x'), lease: 99n })
  await t.rejects(world.settle(lost), { message: 'etcdserver: requested lease not found' })
  const nowhere = rig.at(1).unary(UNLOCK, {})
  await t.rejects(world.settle(nowhere), { message: 'etcdserver: key is not provided' })
})

test('1000 lock waiters share one watch, and each handover costs few reads', async (t) => {
  const waiting = 1000
  const rig = await new LockFixture(2).start(waiting)
  const { ends, world } = rig
  for (let lease = 1; lease <= waiting; lease++) rig.lock(0, lease)
  await world.runUntil(() => ends.length === 1 && rig.member(0).store.keyCount === waiting)
  await world.runFor(100)
  t.equal(rig.member(0).watchHub.stats.watchers, 1)
  const before = rig.member(0).store.counts.ranges
  for (let released = 1; released < waiting; released++) {
    const key = bytes(`n/${Number((ends.at(-1) ?? '').slice(5)).toString(16)}`)
    await world.settle(rig.at(0).unary(UNLOCK, { key }))
    await world.runUntil(() => ends.length > released)
  }
  t.equal(new Set(ends).size, waiting, 'each got it once')
  const reads = (rig.member(0).store.counts.ranges - before) / waiting
  t.ok(reads < 3, `${reads} reads a turn`)
  await world.runFor(100)
  t.equal(rig.member(0).watchHub.stats.watchers, 0)
})

test('the lock queue loads existing keys in time slices and misses no delete', async (t) => {
  const world = new HubWorld()
  const { hub: watchHub, store } = world
  for (let at = 0; at < 2000; at++) put(store, `n/${(at * 7) % 2000}`)
  let now = 0
  const turns: (() => void)[] = []
  // Each look at the clock finds that half a slice is over.
  const clock: Clock = {
    now: () => (now += 0.5),
    wallTime: () => now,
    after: () => ({ cancel: () => {} }),
    defer: (turn) => void turns.push(turn),
  }
  const queue = new LockQueue({ store, watchHub }, clock, bytes('n/'))
  const started = queue.start()
  let slices = 1
  for (let turn = turns.shift(); turn !== undefined; turn = turns.shift(), slices++) {
    if (slices === 2) del(store, 'n/0')
    turn()
    await setImmediate()
  }
  t.ok(slices > 5, `${slices} slices`)
  t.equal(await started, 2001, 'as it was when it began')
  const { signal } = new AbortController()
  const next = queue.turn(bytes('n/7'), 3, signal)
  world.pump()
  t.equal(await next, true, 'it has heard that the oldest went meanwhile')
  t.equal(await queue.turn(bytes('n/0'), 2, signal), false)
  queue.close()
})

test('the lock queue frees waiters that leave while the holder stays', async (t) => {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  const heapUsed = async (): Promise<number> => {
    await setImmediate()
    collect()
    return process.memoryUsage().heapUsed
  }
  const world = new HubWorld()
  const { hub: watchHub, store } = world
  put(store, 'n/holder')
  const clock: Clock = {
    now: () => 0,
    wallTime: () => 0,
    after: () => ({ cancel: () => {} }),
    defer: (turn) => turn(),
  }
  const queues = [new LockQueue({ store, watchHub }, clock, bytes('n/'))]
  await queues[0]?.start()
  for (let came = 0; came < 10_000; came++) {
    const key = `n/${came}`.padEnd(2_000)
    put(store, key)
    del(store, key)
    world.pump()
  }
  const before = await heapUsed()
  queues.pop()?.close()
  const held = before - (await heapUsed())
  t.ok(held < 10_000_000, `the queue held ${held} bytes`)
})

test('the Election service serves Campaign, Proclaim, Leader, Observe and Resign', async (t) => {
  const rig = await new LockFixture(3).start(3)
  const { ends, world } = rig
  const call = <Value>(promise: Promise<Value>): Promise<Value> => world.settle(promise)
  await t.rejects(call(rig.at(0).unary(LEADER, { name })), { message: 'election: no leader' })

  const heard: string[] = []
  const observe = async (): Promise<void> => {
    const stream = rig.at(2).stream(OBSERVE)
    stream.send({ name })
    stream.end()
    for await (const { kv } of stream) {
      heard.push(`${bytesToLatin1(kv?.key ?? name)}=${bytesToLatin1(kv?.value ?? name)}`)
    }
  }
  void observe()
  await world.runFor(100)
  const campaign = { name, lease: 1n, value: bytes('one') }
  const { leader } = await call(rig.at(0).unary(CAMPAIGN, campaign))
  t.match(leader, { key: bytes('n/1'), lease: 1n, name })
  rig.note('two', rig.at(1).unary(CAMPAIGN, { name, lease: 2n, value: bytes('two') }))
  await world.runFor(100)
  await call(rig.at(2).unary(PROCLAIM, { leader, value: bytes('more') }))
  const known = await call(rig.at(2).unary(LEADER, { name }))
  t.equal(bytesToLatin1(known.kv?.value ?? name), 'more')
  await call(rig.at(1).unary(CAMPAIGN, { ...campaign, value: bytes('again') }))
  t.same(ends, [])
  await call(rig.at(1).unary(RESIGN, { leader }))
  await world.runFor(200)
  t.same(ends, ['two'])
  t.same(heard, ['n/1=one', 'n/1=more', 'n/1=again', 'n/2=two'])

  const late = rig.at(1).unary(PROCLAIM, { leader, value: bytes('late') })
  await t.rejects(call(late), { message: 'election: not leader' })
  await call(rig.at(1).unary(RESIGN, { leader }))
  t.equal((await rig.keys()).length, 1, 'a late resignation is not the successor’s')
  const missing = { message: '"leader" field must be provided' }
  await t.rejects(call(rig.at(1).unary(PROCLAIM, {})), missing)
  await t.rejects(call(rig.at(1).unary(RESIGN, {})), missing)
})
