import { test } from 'tap'
import { KeelsonError, NetworkError, seededRandom } from '../../../src/base/index.ts'
import { writeRebuildMarker } from '../../../src/store/member/disk/rebuild-marker.ts'
import { readSurvivor, recoverAlone } from '../../../src/store/member/index.ts'
import { checksummedLine } from '../../../src/store/member/disk/checksummed-file.ts'
import type { SimMemberClusterOptions } from '../../../src/verify/sim/index.ts'
import { seedsOf } from '../../harness/seeds.ts'
import { SimulatedStore } from './simulated-store.ts'

/** Etcd's strict check wants connections of five seconds. */
const STEADY_MS = 5_500
/** So small that whoever joins needs a snapshot. */
const SMALL_LOG = { snapshotCount: 20, snapshotCatchupEntries: 5 }
const LAX = { settings: { strictReconfigCheck: false } }

async function storeWithLeader(
  seed: number,
  options: Partial<SimMemberClusterOptions>,
): Promise<SimulatedStore> {
  const rig = new SimulatedStore(seed, options)
  await rig.led()
  await rig.world.runFor(STEADY_MS)
  return rig
}

/** The code that a change is refused with, by the member that is asked or by the leader. */
async function verdict(change: Promise<unknown>): Promise<string> {
  try {
    await change
    return 'made'
  } catch (error) {
    if (error instanceof NetworkError) return error.peerCode ?? error.code
    return error instanceof KeelsonError ? error.code : String(error)
  }
}

/** A member that runs and is not `name`. */
function another(rig: SimulatedStore, ...names: readonly string[]): string {
  return rig.cluster.names.find((each) => !names.includes(each)) ?? ''
}

test('a cluster grows from one member to five and back, and loses no write', async (t) => {
  for (const [seed, options] of [
    [1, {}],
    [2, SMALL_LOG],
  ] as const) {
    const rig = await storeWithLeader(seed, { members: 1, ...options })
    for (const name of ['m2', 'm3', 'm4', 'm5']) {
      await rig.putAll('m1', 40)
      await rig.grow(another(rig), name)
      t.strictSame(await rig.faults(name), [], `${name} has all`)
      await rig.world.runFor(STEADY_MS)
    }
    t.equal(rig.member('m5').status().raft.conf.voters.length, 5)
    const snapshots = rig.world.trace.recent(100_000).some((line) => line.includes('applied snap'))
    t.equal(snapshots, options === SMALL_LOG)
    for (const name of ['m1', 'm3', 'm5', 'm2']) {
      const by = another(rig, name)
      await rig.shrink(name === 'm3' ? name : by, name)
      const alone = recoverAlone({ disk: rig.cluster.process(name).disk, random: seededRandom(1) })
      t.equal(await verdict(rig.world.settle(alone)), 'removed', `${name} cannot go on alone`)
      await rig.putAll(by, 10)
      await rig.world.runFor(STEADY_MS)
    }
    t.strictSame(rig.cluster.names, ['m4'])
    t.equal(rig.member('m4').members().length, 1)
    t.strictSame(await rig.faults('m4'), [], 'and nothing acknowledged is lost')
  }
})

test('single-member recovery overrides a rebuild marker and a lost log tail', async (t) => {
  const rig = await storeWithLeader(1, { settings: { mendsDisk: true } })
  await rig.putAll('m1', 40)
  const name = rig.cluster.leader() ?? ''
  for (const each of rig.cluster.names) rig.crash(each)
  const { disk } = rig.cluster.process(name)
  await rig.world.settle(writeRebuildMarker(disk, 'its history differs'))
  const line = JSON.stringify({ term: 9, vote: '0', end: [1e6, 9], peerUrls: ['http://m9:2380'] })
  await rig.world.settle(disk.writeFile('promises', checksummedLine(line)))
  await rig.world.settle(recoverAlone({ disk, random: seededRandom(1) }))
  rig.restart(name)
  await rig.up(name)
  await rig.led()
  t.strictSame(await rig.faults(name), [])
  await rig.putAll(name, 10)
})

test("readSurvivor reads a member's log without recreating its lost state store", async (t) => {
  const rig = await storeWithLeader(1, {})
  await rig.putAll('m1', 10)
  rig.crash('m1')
  const { disk } = rig.cluster.process('m1')
  disk.lose('state-1')
  const { applied, lastIndex } = await rig.world.settle(readSurvivor(disk))
  t.ok(applied === 0 && lastIndex > 10, 'its log tells all the same')
  t.strictSame(disk.stores, ['log'])
})

test('S22: adding a voter that never starts does not cost the cluster its quorum', async (t) => {
  const rig = await storeWithLeader(1, { members: 1 })
  const peerURLs = [rig.cluster.peerUrl('m2')]
  const id = await rig.change('m1', { type: 'add', peerURLs, isLearner: false })
  const record = rig
    .member('m1')
    .members()
    .find((member) => member.ID === id)
  t.match(record, { isLearner: false, name: '', peerURLs }, 'to clients it is a voter')
  await rig.putAll('m1', 10)
  rig.crash('m1')
  rig.restart('m1')
  await rig.up('m1')
  await rig.led()
  await rig.putAll('m1', 10)
  const again = { type: 'add', peerURLs: ['http://m3:2380'], isLearner: false } as const
  t.equal(await verdict(rig.change('m1', again)), 'notStarted', 'etcd adds no second such')
  t.equal(await verdict(rig.change('m1', { type: 'promote', id })), 'behind')
  rig.cluster.join('m2')
  await rig.started('m2')
  t.strictSame(await rig.faults('m2'), [])
  t.equal(await verdict(rig.change('m1', { type: 'promote', id })), 'notLearner')
})

test('an in-sync learner is promoted through a follower, or automatically', async (t) => {
  const rig = await storeWithLeader(1, { settings: { maxLearners: 2 } })
  const leader = rig.cluster.leader() ?? ''
  const follower = another(rig, leader)
  const peerURLs = ['http://nobody:2380']
  const lost = await rig.change(follower, { type: 'add', peerURLs, isLearner: true })
  await rig.putAll(leader, 20)
  t.equal(await verdict(rig.change(follower, { type: 'promote', id: lost })), 'behind')
  t.equal(await verdict(rig.change(leader, { type: 'promote', id: 1n })), 'notFound')
  const id = await rig.grow(follower, 'm4', true)
  t.ok(rig.member('m4').learner())
  const third = { type: 'add', peerURLs: ['http://m5:2380'], isLearner: true } as const
  t.equal(await verdict(rig.change(leader, third)), 'tooManyLearners')
  await rig.change(follower, { type: 'promote', id })
  await rig.world.runUntil(() => rig.votes('m4'), 5000)
  t.notOk(rig.member('m4').learner())
  await rig.change(leader, { type: 'remove', id: lost })

  const own = await storeWithLeader(2, { settings: { autoPromoteLearners: true } })
  await own.grow('m1', 'm4', true)
  await own.world.runUntil(() => own.votes('m4'), 5000)
  t.notOk(own.member('m4').learner())
})

test('the strict reconfig check protects quorum but allows removing a down member', async (t) => {
  const rig = new SimulatedStore(1, {})
  await rig.led()
  const leader = rig.cluster.leader() ?? ''
  const add = { type: 'add', peerURLs: ['http://m4:2380'], isLearner: false } as const
  t.equal(await verdict(rig.change(leader, add)), 'unhealthy', 'not yet connected for long')
  await rig.world.runFor(STEADY_MS)
  const down = another(rig, leader)
  const up = another(rig, leader, down)
  const { id } = rig.member(down).identity
  rig.crash(down)
  await rig.world.runFor(3000)
  t.equal(await verdict(rig.change(up, add)), 'unhealthy')
  const removeUp = { type: 'remove', id: rig.member(up).identity.id } as const
  t.equal(await verdict(rig.change(leader, removeUp)), 'unhealthy')
  await rig.change(up, { type: 'remove', id })
  rig.cluster.forget(down)
  t.equal(await verdict(rig.change(up, { type: 'remove', id })), 'removed')
  rig.restart(down)
  await rig.world.runUntil(() => rig.cluster.member(down) !== undefined, 5000)
  await rig.world.runUntil(() => !rig.cluster.process(down).running, 10_000)
  t.pass('it was down when it was removed, and ends when it is back')
  rig.restart(down)
  await rig.world.runFor(100)
  await rig.world.runUntil(() => !rig.cluster.process(down).running, 10_000)
  await rig.grow(up, 'm4')
  t.strictSame(await rig.faults('m4'), [])
})

test('removing the leader transfers leadership first, via leader or follower', async (t) => {
  for (const seed of seedsOf(t, 2)) {
    const rig = await storeWithLeader(seed, {})
    const leader = rig.cluster.leader() ?? ''
    const other = another(rig, leader)
    const began = rig.world.clock.now()
    await rig.shrink(seed % 2 === 0 ? leader : other, leader)
    await rig.putAll(other, 1, 1)
    const took = rig.world.clock.now() - began
    t.ok(took < 1000, `seed ${seed}: served after ${Math.round(took)} ms, before an election`)
  }
})

test('a restarted member follows a leader that was added while it was down', async (t) => {
  const rig = await storeWithLeader(1, LAX)
  const [first = '', second = '', away = ''] = rig.cluster.names
  rig.crash(away)
  for (const [old, name] of [
    [first, 'm4'],
    [second, 'm5'],
  ] as const) {
    await rig.grow(another(rig, away), name)
    await rig.shrink(another(rig, away, old), old)
  }
  await rig.putAll('m4', 10)
  rig.restart(away)
  await rig.world.runUntil(() => rig.cluster.member(away)?.members().length === 3, 20_000)
  t.strictSame(await rig.faults(away), [])
})

test('a restarted member finds peers whose URLs changed while it was down', async (t) => {
  const rig = await storeWithLeader(1, {})
  const { cluster } = rig
  const [away = '', moving = '', third = ''] = cluster.names
  const moveTo = async (name: string, by: string): Promise<void> => {
    const { id } = rig.member(name).identity
    const url = `http://${name}:9999`
    await rig.change(by, { type: 'update', id, peerURLs: [url] })
    cluster.move(name, url)
    rig.crash(name)
    rig.restart(name)
    await rig.up(name)
    await rig.led()
  }
  await moveTo(moving, third)
  await moveTo(away, third)
  t.strictSame(await rig.faults(away), [], 'its own record was older than its move')
  rig.crash(away)
  await moveTo(third, moving)
  const leader = rig.member(cluster.leader() ?? '')
  const { id } = rig.member(third).identity
  const signal = new AbortController().signal
  await rig.world.settle(leader.moveLeader(id, signal))
  rig.restart(away)
  await rig.up(away)
  t.strictSame(await rig.faults(away), [], 'it knew only where the others had been')
})

/** Adds m4 and starts it, with `victim` crashing `at` events after one of the two began. */
async function growWithCrash(
  rig: SimulatedStore,
  victim: string,
  at: number,
): Promise<readonly string[]> {
  const { cluster, world } = rig
  const crash = async (): Promise<void> => {
    await rig.events(at)
    rig.crash(victim)
  }
  const addRequest = { type: 'add', peerURLs: [cluster.peerUrl('m4')], isLearner: false } as const
  const by = another(rig, cluster.leader() ?? '')
  const asked = rig.member(by).changeMembers(addRequest, new AbortController().signal)
  if (victim !== 'm4') await crash()
  await world.settle(asked)
  cluster.join('m4')
  if (victim === 'm4') await crash()
  rig.restart(victim)
  await rig.started('m4')
  return rig.faults('m4')
}

test('adding a member succeeds even if the leader or the new member crashes', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    const faults: string[] = []
    for (const [victim, events] of [
      ['leader', 60],
      ['m4', 240],
    ] as const) {
      for (let at = seed % 7; at <= events; at += events / 12) {
        const rig = await storeWithLeader(seed, { ...LAX, ...SMALL_LOG })
        await rig.putAll('m1', 40)
        const name = victim === 'm4' ? victim : (rig.cluster.leader() ?? '')
        try {
          for (const fault of await growWithCrash(rig, name, at)) {
            faults.push(`${victim} at ${at}: ${fault}`)
          }
        } catch (error) {
          faults.push(`${victim} at ${at}: ${String(error).slice(0, 400)}`)
        }
      }
    }
    t.strictSame(faults, [], `seed ${seed}`)
  }
})

test('S23: force-new-cluster recovers from a lost quorum, and new members can join', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    const settings = { forceNewCluster: true }
    const rig = await storeWithLeader(seed, { settings })
    await rig.putAll('m1', 30)
    const restart = async (flag: boolean): Promise<number> => {
      rig.crash('m1')
      settings.forceNewCluster = flag
      rig.restart('m1')
      await rig.up('m1')
      return rig.member('m1').members().length
    }
    t.equal(await restart(false), 3)
    await rig.led()
    t.equal(await restart(true), 3, 'it is not forced while another runs')
    for (const name of ['m2', 'm3']) rig.crash(name)
    t.equal(await restart(true), 3, 'a power cut is no reason, where the flag was left')
    await restart(false)
    await restart(true)
    for (const name of ['m2', 'm3']) rig.cluster.forget(name)
    await rig.led()
    t.equal(rig.member('m1').members().length, 1)
    t.strictSame(await rig.faults('m1'), [])
    await rig.putAll('m1', 10)
    settings.forceNewCluster = false
    rig.restart('m2')
    await rig.world.runUntil(() => !rig.cluster.process('m2').running, 10_000)
    await rig.grow('m1', 'm4')
    t.strictSame(await rig.faults('m4'), [])
    rig.crash('m4')
    await restart(true)
    rig.restart('m4')
    await rig.up('m4')
    await rig.led()
    await rig.putAll('m1', 10)
    t.equal(rig.member('m1').members().length, 2, 'a flag that was left works once')
  }
})

test('force-new-cluster is ignored while a peer known only from the log runs', async (t) => {
  const settings = { forceNewCluster: false, strictReconfigCheck: false }
  const rig = await storeWithLeader(1, { settings })
  await rig.grow('m1', 'm4')
  for (const name of ['m1', 'm2', 'm3']) rig.crash(name)
  settings.forceNewCluster = true
  rig.restart('m1')
  await rig.up('m1')
  for (const name of ['m2', 'm3']) rig.restart(name)
  await rig.led()
  await rig.putAll('m1', 10)
  t.equal(rig.member('m1').members().length, 4, 'the newest runs')
})
