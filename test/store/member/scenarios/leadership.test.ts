import { test } from 'tap'
import { latin1ToBytes } from '../../../../src/base/index.ts'
import type { ProposedRequest, RunningMember } from '../../../../src/store/member/index.ts'
import { range } from '../../../../src/store/state/mvcc/index.ts'
import type { SimMemberClusterOptions } from '../../../../src/verify/sim/index.ts'
import { SimulatedStore } from '../simulated-store.ts'
import { rangeOf } from '../../state/mvcc/requests.ts'
import { seedsOf } from '../../../harness/seeds.ts'

const FOREVER = new AbortController().signal
const LEASE = 7n
const ELECTION_MS = 1_000

interface Led {
  readonly rig: SimulatedStore
  readonly leader: RunningMember
  readonly name: string
}

/** A cluster that has a leader and a lease. */
async function leased(
  seed: number,
  TTL: number,
  options: Partial<SimMemberClusterOptions> = {},
): Promise<Led> {
  const rig = new SimulatedStore(seed, options)
  const leader = await rig.led()
  const { cluster, world } = rig
  await world.settle(leader.propose({ leaseGrant: { ID: LEASE, TTL } }, FOREVER))
  // Also where it is followed: who leads next knows the lease.
  for (const name of cluster.names) await world.settle(rig.member(name).linearizable())
  return { rig, leader, name: cluster.leader() ?? '' }
}

/** Waits until somebody else than `name` leads. */
async function succeeded({ cluster, world }: SimulatedStore, name: string): Promise<string> {
  await world.runUntil(() => ![undefined, name].includes(cluster.leader()))
  return cluster.leader() ?? ''
}

test('puts resume within 10 election timeouts of a leader crash, and 1 of a stop', async (t) => {
  for (const seed of seedsOf(t, 5)) {
    for (const how of ['crash', 'stop']) {
      const { leader, name, rig } = await leased(seed, 60)
      const began = rig.world.clock.now()
      if (how === 'crash') rig.crash(name)
      else await rig.world.settle(leader.stop())
      await rig.putAll(await succeeded(rig, name), 1, 1)
      const took = rig.world.clock.now() - began
      t.ok(took < (how === 'crash' ? 10 : 1) * ELECTION_MS, `seed ${seed}, ${how}: ${took} ms`)
    }
  }
})

test('S16: a cut-off leader with a hung disk neither renews nor revokes a lease', async (t) => {
  for (const seed of seedsOf(t, 3)) {
    const { leader, name, rig } = await leased(seed, 2)
    const { cluster, world } = rig
    cluster.process(name).disk.hang(6_000)
    world.partition([[name], cluster.names.filter((other) => other !== name)])
    const renewed: number[] = []
    const renewal = leader.renewLease(LEASE, FOREVER).then(
      (ttl) => renewed.push(ttl),
      () => {},
    )
    const next = rig.member(await succeeded(rig, name))
    for (let second = 0; second < 5; second++) {
      t.equal(await world.settle(next.renewLease(LEASE, FOREVER)), 2)
      await world.runFor(1_000)
    }
    t.strictSame(renewed, [], `seed ${seed}: it cannot know whether it still leads`)
    world.heal()
    await world.settle(next.renewLease(LEASE, FOREVER))
    await world.runFor(1_500)
    t.ok(next.lessor.has(LEASE), 'nor does it end what its successor has renewed')
    await world.settle(renewal)
  }
})

test('S26: with checkpoints, a lease expires on time despite three leader changes', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    const { rig } = await leased(seed, 60, { settings: { leaseCheckpoint: true } })
    const { cluster, world } = rig
    const granted = world.clock.now()
    await world.runFor(35_000)
    for (let change = 0; change < 3; change++) {
      const crashed = cluster.crashLeader() ?? ''
      await succeeded(rig, crashed)
      rig.restart(crashed)
      await world.runFor(6_000)
    }
    const has = (): boolean => rig.member(cluster.leader() ?? '').lessor.has(LEASE)
    t.ok(has(), 'it has not run out yet')
    await world.runUntil(() => !has(), 60_000)
    const lived = world.clock.now() - granted
    // Each change of leader may give it an election timeout and what the last checkpoint missed.
    t.ok(lived >= 60_000 && lived < 60_000 + 3 * (ELECTION_MS + 7_000), `${lived.toFixed(0)} ms`)
  }
})

test('after a lost quorum a lease lasts its TTL or the grace period, if shorter', async (t) => {
  for (const ttl of [10, 40]) {
    const settings = { leaseCheckpoint: true, leaseGraceSeconds: 20 }
    const { leader, name, rig } = await leased(1, ttl, { settings })
    const { cluster, world } = rig
    // The checksum covers checkpoints, and not the members' other entries.
    const { sum } = leader.lessor
    await world.runFor(7_000)
    t.equal(leader.lessor.sum !== sum, ttl > 20, 'only a long lease gets checkpoints')
    world.partition(cluster.names.map((each) => [each]))
    await world.runFor(60_000)
    world.heal()
    await rig.led()
    await world.runFor(Math.min(ttl, 20) * 1000)
    t.ok(rig.member(name).lessor.has(LEASE))
    await world.runFor(3 * ELECTION_MS)
    t.notOk(rig.member(name).lessor.has(LEASE))
  }
})

test('S27: 2000 small leases and one of 100,000 keys expire across a leader crash', async (t) => {
  const small = 2_000
  const keys = 100_000
  const batch = 1_000
  const put = (name: string, lease: bigint) => ({ key: latin1ToBytes(name), lease })
  for (const seed of seedsOf(t, 0)) {
    const { leader, rig } = await leased(seed, 10)
    const { cluster, world } = rig
    const ask = (request: ProposedRequest) => leader.propose(request, FOREVER)
    for (let from = 0; from < keys; from += batch) {
      const puts = Array.from({ length: batch }, (_, at) => put(`large/${from + at}`, LEASE))
      await world.settle(ask({ txn: { success: puts.map((requestPut) => ({ requestPut })) } }))
    }
    const ids = Array.from({ length: small }, (_, at) => BigInt(100 + at))
    const grants = ids.map(async (ID, at) => {
      await ask({ leaseGrant: { ID, TTL: 8 + (at % 4) } })
      await ask({ put: put(`small/${ID}`, ID) })
    })
    await world.settle(Promise.all(grants))
    await world.settle(leader.renewLease(LEASE, FOREVER))
    const { revision } = leader.store
    await world.runFor(8_000 + world.random.below(3_000))
    const crashed = cluster.crashLeader() ?? ''
    const heir = rig.member(await succeeded(rig, crashed))
    rig.restart(crashed)
    // A lease that may just have been renewed begins anew under the next leader.
    await world.runUntil(() => heir.lessor.size === 0, 11_000 + 2 * ELECTION_MS)
    await rig.up(crashed)
    for (const name of cluster.names) {
      await world.settle(rig.member(name).linearizable())
      const { store } = rig.member(name)
      const left = range(store, rangeOf({ key: 'a', rangeEnd: 'z', countOnly: true })).count
      t.equal(left, 0, `seed ${seed}: ${name} has no key left`)
      t.equal(store.revision, revision + small + 1, 'each lease went in one revision')
    }
  }
})

test('a lease renewed during a leadership transfer lasts its full TTL', async (t) => {
  for (const seed of seedsOf(t, 10)) {
    const { leader, name, rig } = await leased(seed, 10, { settings: { leaseCheckpoint: true } })
    const { cluster, world } = rig
    // By now the others know that it has only some seconds left.
    await world.runFor(6_000)
    const heir = rig.member(cluster.names.find((other) => other !== name) ?? '')
    const moved = leader.moveLeader(heir.identity.id, FOREVER)
    await world.runFor(seed % 10)
    const asked = world.clock.now()
    t.equal(await world.settle(leader.renewLease(LEASE, FOREVER)), 10)
    await world.settle(moved)
    await world.runFor(asked + 9_900 - world.clock.now())
    t.ok(heir.lessor.has(LEASE), `seed ${seed}`)
  }
})

test('S37: a leader in a minority partition renews no lease that the majority expired', async (t) => {
  for (const seed of seedsOf(t, 3)) {
    const { leader, name, rig } = await leased(seed, 2, { members: 5 })
    const { cluster, world } = rig
    const others = cluster.names.filter((other) => other !== name)
    world.partition([[name, ...others.splice(0, 1)], others])
    const lastRenewal = { at: world.clock.now() }
    const renewing = (async () => {
      for (let round = 0; round < 20; round++) {
        const asked = world.clock.now()
        const ttl = await leader.renewLease(LEASE, FOREVER).catch(() => 0)
        if (ttl > 0) lastRenewal.at = asked
        await new Promise<void>((resolve) => world.clock.after(200, resolve))
      }
    })()
    const next = rig.member(await succeeded(rig, name))
    await world.runUntil(() => !next.lessor.has(LEASE), 10_000)
    const ended = world.clock.now()
    t.ok(ended >= lastRenewal.at + 2_000, `seed ${seed}: what was renewed has lasted`)
    world.heal()
    await world.settle(renewing, 120_000)
    t.ok(lastRenewal.at < ended, 'and nothing was renewed later')
    t.notOk(leader.lessor.has(LEASE))
  }
})

test('S34: a deposed leader whose VM and clock were paused does not renew a lease', async (t) => {
  for (const seed of seedsOf(t, 2)) {
    const { leader, name, rig } = await leased(seed, 2)
    const { cluster, world } = rig
    t.equal(await world.settle(leader.renewLease(LEASE, FOREVER)), 2)
    world.partition([[name], cluster.names.filter((other) => other !== name)])
    const machine = cluster.process(name)
    machine.pause()
    const wake = machine.time.setRate(0)
    const next = rig.member(await succeeded(rig, name))
    await world.runUntil(() => !next.lessor.has(LEASE))
    wake()
    machine.resume()
    const renewed: number[] = []
    leader.renewLease(LEASE, FOREVER).then(
      (ttl) => renewed.push(ttl),
      () => {},
    )
    await world.runFor(300)
    t.strictSame(renewed, [], `seed ${seed}: by its own clock no time has passed`)
  }
})
