import { test } from 'tap'
import { AlarmType } from '../../../../src/proto/index.ts'
import { pick } from '../../../../src/verify/sim/draw.ts'
import { SimulatedStore } from '../simulated-store.ts'
import { seedsOf } from '../../../harness/seeds.ts'

const FOREVER = new AbortController().signal
const SMALL_LOG = { snapshotCount: 20, snapshotCatchupEntries: 5 }
const LAX = { settings: { strictReconfigCheck: false } }

function follower({ cluster, world }: SimulatedStore): string {
  const followers = cluster.names.filter((name) => name !== cluster.leader())
  return pick(world.random, followers)
}

test('S19, S20, S21: voters, learners and removals survive restarts and snapshots', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    const rig = new SimulatedStore(seed, { ...SMALL_LOG, ...LAX })
    const { cluster, world } = rig
    await rig.led()
    const promoted = await rig.grow('m1', 'm4', true)
    await world.runFor(1_000)
    await rig.change('m1', { type: 'promote', id: promoted })
    await rig.shrink('m1', 'm2')
    await rig.led()
    const id = await rig.grow('m1', 'm5', true)
    const peerURLs = [cluster.peerUrl('m5'), 'http://m5:2390']
    await rig.change('m1', { type: 'update', id, peerURLs })
    await rig.putAll('m1', 60)
    await world.runFor(2_000)
    for (const name of cluster.names) rig.crash(name)
    for (const name of cluster.names) rig.restart(name)
    const leader = await rig.led()
    t.ok(leader.raftLog.firstIndex() > 1, 'who joins now needs a snapshot')
    await rig.grow('m1', 'm6')
    for (const name of cluster.names) {
      t.strictSame(await rig.faults(name), [], `seed ${seed}: ${name}`)
      const member = rig.member(name)
      const { voters } = member.status().raft.conf
      const roles = member.members().map((each) => {
        const told = each.isLearner ? `${each.name} learns` : each.name
        return `${told}${voters.includes(each.ID) ? ' votes' : ''}`
      })
      t.strictSame(roles.toSorted(), ['m1 votes', 'm3 votes', 'm4 votes', 'm5 learns', 'm6 votes'])
    }
  }
})

test('S22: two of three members keep quorum after a member is added with a wrong URL', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    for (const running of [3, 2]) {
      const rig = new SimulatedStore(seed, LAX)
      await rig.led()
      const leader = rig.cluster.leader() ?? ''
      const down = follower(rig)
      if (running === 2) rig.crash(down)
      const peerURLs = ['http://nowhere:2380']
      const id = await rig.change(leader, { type: 'add', peerURLs, isLearner: false })
      rig.crash(down)
      await rig.world.runFor(3_000)
      await rig.putAll(leader, 10)
      await rig.change(leader, { type: 'remove', id })
      t.equal(rig.member(leader).members().length, 3, `seed ${seed}: added to ${running} of 3`)
    }
  }
})

test('S28: an acknowledged put survives a torn tail in one of the two logs that had it', async (t) => {
  for (const seed of seedsOf(t, 3)) {
    const rig = new SimulatedStore(seed, { settings: { mendsDisk: true } })
    const { cluster, world } = rig
    await rig.led()
    await world.runFor(2_000)
    const leader = cluster.leader() ?? ''
    const torn = follower(rig)
    const behind = cluster.names.find((name) => name !== leader && name !== torn) ?? ''
    rig.crash(behind)
    await rig.putAll(leader, 1, 1)
    for (const name of [leader, torn]) rig.crash(name)
    cluster.process(torn).disk.tearLog(1)
    for (const name of [torn, behind]) rig.restart(name)
    await world.runFor(8_000)
    t.equal(cluster.leader(), undefined, `seed ${seed}: the two that lack it elect nobody`)
    rig.restart(leader)
    await rig.led()
    for (const name of cluster.names) t.strictSame(await rig.faults(name), [])
  }
})

test('S39: the corruption check still works after a compaction at 0, a restart or lag', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    for (const past of ['compaction', 'restart', 'lag']) {
      const rig = new SimulatedStore(seed, { settings: { corruptCheckMs: 2_000 } })
      const { cluster, world } = rig
      const leader = await rig.led()
      const name = follower(rig)
      await rig.putAll(name, 10)
      const compaction = { revision: 0, physical: false }
      if (past === 'compaction') await world.settle(leader.propose({ compaction }, FOREVER))
      if (past === 'restart') rig.crash(name)
      if (past === 'lag') world.partition([[name], cluster.names.filter((each) => each !== name)])
      await rig.putAll(cluster.leader() ?? '', 10)
      await world.runFor(3_000 * world.random.next())
      if (past === 'restart') rig.restart(name)
      world.heal()
      await world.runFor(5_000)
      t.strictSame(leader.status().alarms, [], `seed ${seed}: a ${past} alone is no difference`)
      const { identity, store } = rig.member(name)
      const page = store.pages.pageOf(2, 0)
      const at = page.endAt(0) - 1
      page.bytes[at] = (page.bytes[at] ?? 0) + 1
      await world.runUntil(() => leader.status().alarms.length > 0, 30_000)
      t.same(leader.status().alarms, [{ memberID: identity.id, alarm: AlarmType.CORRUPT }])
    }
  }
})
