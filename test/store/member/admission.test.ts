import { test } from 'tap'
import { seededRandom } from '../../../src/base/index.ts'
import { seedsOf } from '../../harness/seeds.ts'
import { SimulatedStore } from './simulated-store.ts'

// Founding members that are new, and such as only seem to be since they have lost their disk.

const REFUSED = /has run before, but its data is not here/

function crashAll(rig: SimulatedStore): void {
  for (const name of rig.cluster.names) rig.crash(name)
}

function lose(rig: SimulatedStore, name: string): void {
  rig.crash(name)
  rig.cluster.process(name).disk.replace()
}

function said(rig: SimulatedStore, text: RegExp): boolean {
  return rig.world.trace.recent(10_000).some((line) => text.test(line))
}

test('a member that lost its disk does not help elect a leader that lacks acknowledged writes', async (t) => {
  for (const seed of seedsOf(t, 5)) {
    for (const members of [3, 5]) {
      const rig = new SimulatedStore(seed, { members })
      await rig.led()
      await rig.putAll('m1', 20)
      const leader = rig.cluster.leader() ?? ''
      const followers = rig.cluster.names.filter((name) => name !== leader)
      // A minority lacks the last puts, another has acknowledged them and then loses its disks.
      const behind = followers.slice(0, members >> 1)
      const lost = followers.slice(members >> 1)
      for (const name of behind) rig.crash(name)
      await rig.putAll(leader, 20)
      crashAll(rig)
      for (const name of lost) lose(rig, name)
      for (const name of [...lost, ...behind]) rig.restart(name)
      await rig.world.runFor(60_000)
      t.equal(rig.cluster.leader(), undefined, `seed ${seed}: ${members} members wait`)
      rig.restart(leader)
      await rig.world.runUntil(() => rig.cluster.leader() !== undefined, 30_000)
      const leads = rig.cluster.leader() ?? ''
      t.strictSame(await rig.faults(leads), [], `seed ${seed}: nothing is lost`)
      await rig.putAll(leads, 10)
      await rig.world.runUntil(() => said(rig, REFUSED), 30_000)
    }
  }
})

test('a quorum of initial members bootstraps a cluster despite crashes, and the rest join later', async (t) => {
  for (const seed of seedsOf(t, 20)) {
    const random = seededRandom(seed)
    const members = 2 + random.below(4)
    const rig = new SimulatedStore(seed, { members })
    const { names } = rig.cluster
    const late = names.slice((members >> 1) + 1 + random.below(2))
    const early = names.filter((name) => !late.includes(name))
    for (const name of late) rig.crash(name)
    for (let crashes = random.below(8); crashes > 0; crashes--) {
      const name = early[random.below(early.length)] ?? ''
      await rig.world.runFor(random.below(400))
      if (rig.cluster.process(name).running) rig.crash(name)
      else rig.restart(name)
    }
    for (const name of early) if (!rig.cluster.process(name).running) rig.restart(name)
    const leader = (await rig.led()).identity.name
    await rig.putAll(leader, 10)
    for (const name of late) rig.restart(name)
    for (const name of late) await rig.up(name)
    await rig.led()
    for (const name of names) t.strictSame(await rig.faults(name), [], `seed ${seed}: ${name}`)
  }
})

test('an initial member that lost its disk is refused even before any client write', async (t) => {
  const rig = new SimulatedStore(1, { members: 3 })
  rig.crash('m3')
  await rig.world.runUntil(() => rig.cluster.leader() !== undefined, 30_000)
  lose(rig, 'm2')
  rig.restart('m2')
  rig.restart('m3')
  await rig.world.runUntil(() => said(rig, REFUSED), 30_000)
  t.ok(rig.cluster.process('m1').running)
})

test('an initial member that first starts late restores a lost quorum', async (t) => {
  for (const seed of seedsOf(t, 5)) {
    const rig = new SimulatedStore(seed, { members: 3 })
    rig.crash('m3')
    await rig.led()
    await rig.putAll('m1', 10)
    rig.crash('m2')
    await rig.world.runFor(5000)
    rig.restart('m3')
    await rig.led()
    await rig.putAll('m3', 10)
    t.strictSame(await rig.faults('m3'), [], `seed ${seed}`)
  }
})

test('a new member that crashes right after its first acknowledged write keeps that write', async (t) => {
  for (const seed of seedsOf(t, 10)) {
    const rig = new SimulatedStore(seed, { members: 1 })
    await rig.up('m1')
    rig.put('m1')
    await rig.world.runUntil(() => rig.acked.size === 1, 30_000)
    rig.crash('m1')
    rig.restart('m1')
    await rig.up('m1')
    t.strictSame(await rig.faults('m1'), [], `seed ${seed}: nothing is lost`)
  }
})
