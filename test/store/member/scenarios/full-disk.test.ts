import { test } from 'tap'
import { DiskError, latin1ToBytes } from '../../../../src/base/index.ts'
import type { MemberError } from '../../../../src/store/member/index.ts'
import { SimulatedStore } from '../simulated-store.ts'
import { seedsOf } from '../../../harness/seeds.ts'

const MENDS = { settings: { mendsDisk: true } }

/** What a delete comes to, which no alarm forbids. */
function deleteAt(rig: SimulatedStore, name: string): Promise<string> {
  const request = { deleteRange: { key: latin1ToBytes('other') } }
  const asked = Promise.resolve(rig.member(name).propose(request, { aborted: false }))
  return rig.world.settle(asked.then(() => 'done').catch(({ code }: MemberError) => code))
}

test('S31: members keep serving reads while all their disks are completely full', async (t) => {
  for (const seed of seedsOf(t, 3)) {
    for (const members of [1, 3]) {
      const rig = new SimulatedStore(seed, { ...MENDS, members })
      const { cluster, world } = rig
      const leader = await rig.led()
      await rig.putAll('m1', 20)
      await world.runFor(1_000)
      const makeRoom = cluster.names.map((name) => cluster.process(name).disk.fill())
      t.equal(await deleteAt(rig, leader.identity.name), 'timeout', 'its outcome is not known')
      for (const pauseMs of [0, 30_000]) {
        await world.runFor(pauseMs)
        for (const name of cluster.names) t.strictSame(await rig.faults(name), [], `seed ${seed}`)
      }
      for (const name of cluster.names) t.equal(await deleteAt(rig, name), 'noSpace')
      const login = leader.propose({ authenticate: { name: 'root' } }, { aborted: false })
      await t.rejects(Promise.resolve(login), { code: 'stopped' }, 'clients try a login again')
      for (const undo of makeRoom) undo()
      await world.runFor(15_000)
      await rig.led()
      await rig.putAll('m1', 10)
      for (const name of cluster.names) t.strictSame(await rig.faults(name), [], 'and writes then')
    }
  }
})

test('S31: a member with a full disk refuses reads once it falls behind its peers', async (t) => {
  for (const seed of seedsOf(t, 3)) {
    for (const isLeader of [true, false]) {
      const rig = new SimulatedStore(seed, {})
      const { cluster, world } = rig
      const leader = (await rig.led()).identity.name
      const [follower = '', other = ''] = cluster.names.filter((name) => name !== leader)
      const name = isLeader ? leader : follower
      await world.runFor(1_000)
      const full = rig.member(name)
      cluster.process(name).disk.fill()
      await deleteAt(rig, other)
      await world.runFor(1_500)
      await t.rejects(Promise.resolve(full.linearizable()), { code: 'stopped' }, `seed ${seed}`)
      await world.runFor(5_000)
      t.equal(await deleteAt(rig, other), 'done')
    }
  }
})

test('S31: a leader with a full disk steps down if a needed follower requires a snapshot', async (t) => {
  for (const seed of seedsOf(t, 3)) {
    const rig = new SimulatedStore(seed, { snapshotCount: 20, snapshotCatchupEntries: 5 })
    const { cluster, world } = rig
    const leader = (await rig.led()).identity.name
    const [behind = '', other = ''] = cluster.names.filter((name) => name !== leader)
    // A power cut during a write would leave it unsure, and an election would need all voters.
    await world.runFor(1_000)
    rig.crash(behind)
    await rig.putAll(leader, 100)
    cluster.process(leader).disk.fill()
    rig.put(leader)
    await world.runFor(2_000)
    rig.restart(behind)
    await world.runFor(15_000)
    t.equal(await deleteAt(rig, other), 'done', `seed ${seed}`)
    t.strictSame(await rig.faults(behind), [])
  }
})

test('the simulator restarts a member that fails while its removal is pending', async (t) => {
  const { cluster, world } = new SimulatedStore(1, {})
  await world.runUntil(() => cluster.leader() !== undefined, 30_000)
  void cluster.dismiss('m2', () => new Promise(() => {}))
  const leaving = cluster.member('m2')
  leaving?.fail(new DiskError('io', 'the device has failed'))
  await world.runFor(3_000)
  t.not(cluster.member('m2'), undefined)
  t.not(cluster.member('m2'), leaving)
})
