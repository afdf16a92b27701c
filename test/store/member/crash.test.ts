import { test } from 'tap'
import { latin1ToBytes } from '../../../src/base/index.ts'
import type { RunningMember } from '../../../src/store/member/index.ts'
import { range } from '../../../src/store/state/mvcc/index.ts'
import { rangeOf } from '../state/mvcc/requests.ts'
import { seedsOf } from '../../harness/seeds.ts'
import { SimulatedStore } from './simulated-store.ts'

/** So small that the log is truncated again and again. */
const SMALL_LOG = { snapshotCount: 20, snapshotCatchupEntries: 5 }
const FOREVER = new AbortController().signal

test('a member that crashes at any point of cluster bootstrap completes it after a restart', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    const faults: string[] = []
    const whole = new SimulatedStore(seed, { members: 1 })
    await whole.led()
    const { events } = whole.world
    for (let at = 0; at <= events; at++) {
      const rig = new SimulatedStore(seed, { members: 1 })
      await rig.events(at)
      rig.crash('m1')
      rig.restart('m1')
      await rig.led()
      await rig.putAll('m1', 10)
      for (const fault of await rig.faults('m1')) faults.push(`at ${at}: ${fault}`)
    }
    t.strictSame(faults, [], `seed ${seed}, ${events} events`)
  }
})

test('S1, S2: a single member that crashes at any point keeps every acknowledged write', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    const faults: string[] = []
    let promised = 0
    for (let at = 0; at < 350; at += 11) {
      const rig = new SimulatedStore(seed, { members: 1, ...SMALL_LOG })
      await rig.led()
      // Twice: the second life must not build on what the first one only seemed to have.
      for (const more of [0, 40]) {
        const load = setLoad(rig, 'm1')
        await rig.events(at + more)
        load.stop()
        rig.crash('m1')
        rig.restart('m1')
        await rig.up('m1')
        await rig.led()
        for (const fault of await rig.faults('m1')) faults.push(`at ${at}: ${fault}`)
      }
      promised += rig.acked.size
    }
    t.strictSame(faults, [], `seed ${seed}: ${promised} puts were acknowledged`)
    t.ok(promised > 1000, 'there was something to lose')
  }
})

test('a member exits by itself if its disk fails or fills up during a defragmentation', async (t) => {
  for (const code of ['io', 'noSpace']) {
    const rig = new SimulatedStore(1, {})
    await rig.led()
    await rig.putAll('m1', 10)
    await rig.world.runFor(1000)
    const before = rig.member('m2')
    const { disk } = rig.cluster.process('m2')
    if (code === 'io') disk.failNextSync()
    else disk.fill()
    await t.rejects(rig.world.settle(before.upkeep.defragment()), { code })
    disk.recover()
    await rig.putAll('m1', 10)
    await rig.world.runUntil(() => ![undefined, before].includes(rig.cluster.member('m2')), 10_000)
    t.strictSame(await rig.faults('m2'), [], code)
  }
})

test('no acknowledged write is lost when all members crash at once amid log truncation', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    const rig = new SimulatedStore(seed, SMALL_LOG)
    await rig.led()
    for (let round = 0; round < 8; round++) {
      const load = setLoad(rig, 'm1')
      await rig.events(400 + 37 * round)
      load.stop()
      for (const name of rig.cluster.names) rig.crash(name)
      for (const name of rig.cluster.names) rig.restart(name)
      for (const name of rig.cluster.names) await rig.up(name)
      await rig.led()
      for (const name of rig.cluster.names) {
        t.strictSame(await rig.faults(name), [], `seed ${seed}, round ${round}`)
      }
    }
    t.ok(rig.member('m1').raftLog.firstIndex() > 1, 'the log was truncated')
    t.ok(rig.acked.size > 100, `${rig.acked.size} puts were acknowledged`)
  }
})

test('a lease keeps roughly its original expiry time across three leader changes', async (t) => {
  const ttl = 60
  // Each change adds an election timeout, and what a whole second is rounded by.
  const grace = 1.5
  for (const seed of seedsOf(t, 3)) {
    const rig = new SimulatedStore(seed, {})
    const { cluster, world } = rig
    let leader = await rig.led()
    await world.settle(leader.propose({ leaseGrant: { ID: 7n, TTL: ttl } }, FOREVER))
    const granted = world.clock.now()
    const age = (): number => (world.clock.now() - granted) / 1000
    for (let change = 1; change <= 3; change++) {
      await world.runFor(14_000)
      const crashed = cluster.crashLeader() ?? ''
      leader = await rig.led()
      const { TTL = 0 } = await world.settle(leader.leaseTimeToLive(7n, false, FOREVER))
      rig.restart(crashed)
      const end = `seed ${seed}: it would end ${age() + TTL} s old`
      t.ok(age() + TTL > ttl - 1 && age() + TTL < ttl + change * grace, end)
    }
    await world.runUntil(() => !leader.lessor.has(7n), 60_000)
    t.ok(age() >= ttl && age() < ttl + 3 * grace, `it ended ${age()} s old`)
  }
})

test('a lease survives a leader crash and later expires under the new leader', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    const rig = new SimulatedStore(seed, { settings: { leaseCheckpoint: false } })
    const leader = await rig.led()
    const { world, cluster } = rig
    const key = latin1ToBytes('leased')
    await world.settle(leader.propose({ leaseGrant: { ID: 7n, TTL: 5 } }, FOREVER))
    await world.settle(leader.propose({ put: { key, value: key, lease: 7n } }, FOREVER))
    await world.runFor(3000)
    const crashed = cluster.crashLeader() ?? ''
    const next = await rig.led()
    await world.settle(next.linearizable())
    await world.runFor(4500)
    const there = (): boolean => range(next.store, rangeOf({ key: 'leased' })).count === 1
    t.ok(there(), `seed ${seed}: it has its whole time again`)
    t.equal(await world.settle(next.renewLease(7n, FOREVER)), 5)
    await world.runFor(4000)
    t.ok(there(), 'it was renewed')
    rig.restart(crashed)
    await rig.led()
    await world.runUntil(() => !there(), 5000)
    t.notOk(next.lessor.has(7n))
    await t.rejects(world.settle(next.renewLease(7n, FOREVER)), { code: 'notFound' })
    await world.settle(rig.member(crashed).linearizable())
    t.notOk(rig.member(crashed).lessor.has(7n), 'on a member that was away too')
  }
})

test('a paused former leader does not revoke a lease that the new leader has renewed', async (t) => {
  for (const seed of seedsOf(t, 5)) {
    const rig = new SimulatedStore(seed, {})
    const { world, cluster } = rig
    const old = await rig.led()
    await world.settle(old.propose({ leaseGrant: { ID: 7n, TTL: 2 } }, FOREVER))
    await world.runFor(1500)
    const name = cluster.leader() ?? ''
    cluster.process(name).pause()
    await world.runUntil(() => ![undefined, name].includes(cluster.leader()))
    const next = rig.member(cluster.leader() ?? '')
    t.equal(await world.settle(next.renewLease(7n, FOREVER)), 2)
    await world.runFor(200)
    // Its timers find the lease expired, and then it hears that another leads.
    cluster.process(name).resume()
    await world.runFor(1000)
    t.equal(old.leader(), next.identity.id)
    t.ok(next.lessor.has(7n), `seed ${seed}`)
  }
})

test('a lease renewed by a partitioned leader keeps its full TTL under the new leader', async (t) => {
  const seeds = seedsOf(t, 5)
  const asking: number[] = []
  for (const seed of seeds) {
    const rig = new SimulatedStore(seed, {})
    const { cluster, world } = rig
    const old = await rig.led()
    await world.settle(old.propose({ leaseGrant: { ID: 7n, TTL: 2 } }, FOREVER))
    t.equal(await world.settle(old.renewLease(7n, FOREVER)), 2)
    const name = cluster.leader() ?? ''
    world.partition([[name], othersThan(rig, name)])
    const cutMs = world.clock.now()
    let renewedMs = 0
    for (let answered = true; answered;) {
      const nowMs = world.clock.now()
      answered = false
      const renewal = old.renewLease(7n, FOREVER).then(() => (answered = true))
      renewal.catch(() => {})
      await world.runFor(10)
      if (answered) renewedMs = nowMs
    }
    if (renewedMs <= cutMs) asking.push(seed)
    t.ok(renewedMs < cutMs + 500, `seed ${seed}: it soon renews no more`)
    await succeeded(rig, name)
    const next = rig.member(cluster.leader() ?? '')
    await world.runFor(renewedMs + 2000 - world.clock.now())
    t.ok(next.lessor.has(7n), 'as long as it was said to last')
    await world.runUntil(() => !next.lessor.has(7n), 5000)
    t.notOk(next.lessor.has(7n), 'and no longer than it must')
  }
  // With a rare seed, such as 3155595584, it renews nothing after the cut, which is safe.
  t.ok(asking.length <= 1, `it need not ask the others each time, but did with [${asking.join()}]`)
})

test('a paused former leader serves no linearizable read from its expired leader lease', async (t) => {
  for (const seed of seedsOf(t, 5)) {
    const rig = new SimulatedStore(seed, { readMode: 'lease' })
    const { world, cluster } = rig
    const old = await rig.led()
    await world.settle(old.linearizable())
    const name = cluster.leader() ?? ''
    world.partition([[name], othersThan(rig, name)])
    cluster.process(name).pause()
    await succeeded(rig, name)
    cluster.process(name).resume()
    const read = readSoon(old)
    await world.runFor(200)
    t.equal(read.revision, undefined, `seed ${seed}: it cannot know what was written`)
    world.heal()
    await world.runUntil(() => read.revision !== undefined)
    t.ok((read.revision ?? 0) >= rig.revision)
  }
})

test('a restarted voter honors the leader lease that it may have granted before', async (t) => {
  for (const seed of seedsOf(t, 5)) {
    const rig = new SimulatedStore(seed, { readMode: 'lease' })
    const { world, cluster } = rig
    const old = await rig.led()
    const name = cluster.leader() ?? ''
    const [near = '', far = ''] = othersThan(rig, name)
    world.partition([[name, near], [far]])
    await world.runFor(3000)
    world.heal()
    world.partition([[name], [near, far]])
    rig.crash(near)
    rig.restart(near)
    await succeeded(rig, name)
    const read = readSoon(old)
    await world.runFor(10)
    t.equal(read.revision, undefined, `seed ${seed}: the lease was over before another led`)
  }
})

function othersThan({ cluster }: SimulatedStore, name: string): readonly string[] {
  return cluster.names.filter((other) => other !== name)
}

/** Waits until another leads, and has written. */
async function succeeded(rig: SimulatedStore, name: string): Promise<void> {
  const { cluster, world } = rig
  await world.runUntil(() => ![undefined, name].includes(cluster.leader()))
  await rig.putAll(cluster.leader() ?? '', 1, 1)
}

/** A linearizable read, and the revision that it saw once it is answered. */
function readSoon(member: RunningMember): { revision: number | undefined } {
  const read: { revision: number | undefined } = { revision: undefined }
  member.linearizable().listen({
    onValue: () => (read.revision = member.store.revision),
    onError: () => {},
  })
  return read
}

/** Puts all the time, a few at once, until it is stopped. */
function setLoad(rig: SimulatedStore, name: string): { stop(): void } {
  const state = { on: true }
  const next = (): void => {
    if (!state.on) return
    rig.put(name)
    rig.world.clock.after(1 + rig.world.random.below(3), next)
  }
  next()
  return {
    stop: () => {
      state.on = false
    },
  }
}
