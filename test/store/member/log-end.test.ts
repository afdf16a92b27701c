// What becomes of a member whose log has lost its end, and of the others.
import { test, type Test } from 'tap'
import { seededRandom, type MemberDataDisk } from '../../../src/base/index.ts'
import { recoverAlone } from '../../../src/store/member/index.ts'
import { noteCut, readCut } from '../../../src/store/member/disk/cut-marker.ts'
import type { SimMemberClusterOptions, MemoryDisk } from '../../../src/verify/sim/index.ts'
import { seedsOf } from '../../harness/seeds.ts'
import { SimulatedStore } from './simulated-store.ts'

const MENDS = { settings: { mendsDisk: true } }

type Records = readonly (readonly [Uint8Array, Uint8Array])[]

test('a member whose log was silently rolled back is rebuilt from a snapshot', async (t) => {
  for (const seed of seedsOf(t, 3)) {
    const rig = new SimulatedStore(seed, MENDS)
    await rig.led()
    await rig.putAll('m1', 20)
    const name = rig.cluster.names.find((each) => each !== rig.cluster.leader()) ?? ''
    const { disk } = rig.cluster.process(name)
    const whole = await recordsOf(rig, disk)
    await rig.putAll('m1', 30)
    rig.crash(name)
    // The log as it once was, and nothing that would tell.
    await rewrite(rig, disk, 'log', whole)
    await rig.world.settle(disk.remove('promises'))
    await rig.world.settle(disk.remove('state-1'))
    rig.restart(name)
    await rig.world.runFor(5_000)
    await rig.led()
    t.strictSame(await rig.faults(name), [], `seed ${seed}`)
    t.match(
      rig.world.trace.recent(1000).join(),
      new RegExp(`${name} info: rebuilt from a peer's snapshot`),
    )
  }
})

/** All are down. Two had the last key, and one of them has lost it with no trace in its state. */
async function withLostKey(seed: number, loss: Loss = (disk) => disk.tearLog(1)) {
  const rig = new SimulatedStore(seed, MENDS)
  await rig.led()
  await rig.putAll('m1', 20)
  const whole = rig.cluster.leader() ?? ''
  const [behind = '', cut = ''] = rig.cluster.names.filter((name) => name !== whole)
  await rig.world.runFor(1000)
  rig.crash(behind)
  await rig.putAll(whole, 1, 1)
  for (const name of [cut, whole]) rig.crash(name)
  const { disk } = rig.cluster.process(cut)
  loss(disk)
  return { rig, disk, whole, behind, cut }
}

test('a member that lost its log tail waits for a peer that has the entries', async (t) => {
  for (const seed of seedsOf(t, 10)) {
    const random = seededRandom(seed)
    const { rig, disk, whole, behind, cut } = await withLostKey(seed)
    rig.restart(behind)
    // It may crash again meanwhile, and has lost no less then.
    for (let crashes = random.below(3); crashes > 0; crashes--) {
      rig.restart(cut)
      await rig.world.runFor(random.below(5000))
      rig.crash(cut)
    }
    rig.restart(cut)
    await rig.world.runFor(61_000)
    t.equal(rig.cluster.leader(), undefined, `seed ${seed}: neither has the last key`)
    t.match(rig.world.trace.recent(1000).join(), /start those that are down/)
    rig.restart(whole)
    await rig.led()
    for (const name of rig.cluster.names) t.strictSame(await rig.faults(name), [], `seed ${seed}`)
    await rig.world.runFor(1_000)
    t.notOk(await rig.world.settle(readCut(disk)))
    rig.crash(whole)
    await rig.led()
    t.strictSame(await rig.faults(cut), [], 'its vote counts again')
  }
})

test('an interrupted single-member recovery loses no acknowledged write', async (t) => {
  let isDone = false
  for (let events = 1; !isDone; events++) {
    const { rig, disk, whole, behind, cut } = await withLostKey(1, (own) => own.lose('log'))
    const { cluster, world } = rig
    void recoverAlone({ disk, random: seededRandom(1) }).then(
      () => (isDone = true),
      () => {},
    )
    await rig.events(events)
    disk.crash(world.random)
    for (const name of [behind, cut]) rig.restart(name)
    await world.runFor(10_000)
    if (cluster.member(cut)?.members().length === 1) continue
    rig.restart(whole)
    await rig.up(cut)
    await rig.led()
    t.strictSame(await rig.faults(cut), [], `after ${events} events`)
  }
})

test('a member with a just-received snapshot and no log can be recovered alone', async (t) => {
  const rig = new SimulatedStore(1, MENDS)
  const leader = await rig.led()
  await rig.putAll('m1', 20)
  const name = rig.cluster.names.find((each) => each !== leader.identity.name) ?? ''
  const { disk } = rig.cluster.process(name)
  rig.crash(name)
  disk.lose('log')
  rig.restart(name)
  await rig.up(name)
  for (const each of rig.cluster.names) rig.crash(each)
  disk.lose('log')
  await rig.world.settle(recoverAlone({ disk, random: seededRandom(1) }))
  rig.restart(name)
  await rig.up(name)
  await rig.led()
  t.strictSame(await rig.faults(name), [])
})

test('a follower that restarts with a torn log catches up with the leader', async (t) => {
  for (const seed of seedsOf(t, 5)) {
    const rig = new SimulatedStore(seed, {})
    await rig.led()
    await rig.world.runFor(1000)
    const leader = rig.cluster.leader() ?? ''
    const [behind = '', cut = ''] = rig.cluster.names.filter((name) => name !== leader)
    rig.crash(behind)
    await rig.putAll(leader, 1, 1)
    rig.crash(cut)
    rig.cluster.process(cut).disk.tearLog(1)
    for (const name of [behind, cut]) rig.restart(name)
    await rig.led()
    t.strictSame(await rig.faults(cut), [], `seed ${seed}`)
  }
})

test('a member that lost its log tail and its vote file refuses to start', async (t) => {
  const { rig, disk, cut } = await withLostKey(1)
  await rig.world.settle(disk.remove('promises'))
  rig.restart(cut)
  await t.rejects(rig.up(cut), /its vote file is unreadable/)
})

test('a member whose log lost the addition of its peers does not elect itself', async (t) => {
  for (const seed of seedsOf(t, 12)) {
    const settings = { ...MENDS.settings, strictReconfigCheck: false }
    const rig = new SimulatedStore(seed, { settings, members: 1 })
    await rig.led()
    await rig.putAll('m1', 20)
    const { disk } = rig.cluster.process('m1')
    const before = await recordsOf(rig, disk)
    await rig.led()
    for (const name of ['m2', 'm3']) await rig.grow('m1', name)
    await rig.putAll('m1', 20)
    for (const name of rig.cluster.names) rig.crash(name)
    await rewrite(rig, disk, 'log', before)
    await rig.world.settle(noteCut(disk))
    rig.restart('m1')
    await rig.world.runFor(5_000)
    t.equal(rig.cluster.leader(), undefined, `seed ${seed}`)
    for (const name of ['m2', 'm3']) rig.restart(name)
    await rig.led()
    for (const name of rig.cluster.names) t.strictSame(await rig.faults(name), [], `seed ${seed}`)
  }
})

const ADDED = ['m4', 'm5']
/** Truncated again and again, so that the state is synced, and tells what the log has lost. */
const SMALL_LOG = { snapshotCount: 10, snapshotCatchupEntries: 9 }

type Loss = (disk: MemoryDisk) => void

const statesOf = (disk: MemoryDisk) => disk.stores.filter((path) => path.startsWith('state-'))
const losesState: Loss = (disk) => {
  for (const path of statesOf(disk)) disk.lose(path)
}
const harmsState: Loss = (disk) => {
  for (const path of statesOf(disk)) disk.damage(path, 'flippedBit', seededRandom(1))
}
const tearsLog: Loss = (disk) => disk.tearLog(3)

test('in a cluster of five, a member that lost data elects no stale leader', async (t) => {
  const ways = [[losesState], [harmsState], [losesState, tearsLog], [harmsState, tearsLog]]
  for (const seed of seedsOf(t, 2)) {
    for (const losses of ways) {
      await forgets(t, seed, ['m1', 'm2'], losses, {})
      await forgets(t, seed, ADDED, losses, SMALL_LOG)
    }
    await forgets(t, seed, ADDED, [tearsLog], SMALL_LOG)
  }
})

test('a founding member that lost its state and log tail does not elect itself', async (t) => {
  const settings = { ...MENDS.settings, strictReconfigCheck: false }
  for (const added of [['m2'], ['m2', 'm3']]) {
    for (let batches = 1; batches <= 8; batches++) {
      const rig = new SimulatedStore(batches, { settings, members: 1 })
      await rig.led()
      await rig.putAll('m1', 10, 1)
      for (const name of added) await rig.grow('m1', name)
      await rig.putAll('m1', 1, 1)
      await rig.world.runFor(100)
      for (const name of rig.cluster.names) rig.crash(name)
      const { disk } = rig.cluster.process('m1')
      disk.tearLog(batches)
      losesState(disk)
      rig.restart('m1')
      await rig.world.runFor(5_000)
      t.equal(rig.cluster.leader(), undefined, `${added.length} added, ${batches} batches lost`)
      if (added.length < 2) continue
      for (const name of added) rig.restart(name)
      await rig.led()
      t.strictSame(await rig.faults('m1'), [])
    }
  }
})

test('a member with a torn log clears its cutTerm on repair, without an election', async (t) => {
  const rig = new SimulatedStore(1, { ...MENDS, ...SMALL_LOG })
  const leader = await rig.led()
  const term = leader.term()
  await rig.putAll('m1', 30, 1)
  const name = rig.cluster.names.find((each) => each !== leader.identity.name) ?? ''
  rig.crash(name)
  rig.cluster.process(name).disk.tearLog(20)
  rig.restart(name)
  await rig.led()
  t.strictSame(await rig.faults(name), [])
  t.match(rig.member(name).status().raft, { term, cutTerm: 0 })
})

test('in a cluster of two, a member gets its lost log tail from its peer', async (t) => {
  for (const seed of seedsOf(t, 2)) {
    for (const losses of [[tearsLog], [losesState, tearsLog]]) {
      const rig = new SimulatedStore(seed, { ...MENDS, ...SMALL_LOG, members: 2 })
      await rig.led()
      await rig.putAll('m1', 40)
      for (const name of rig.cluster.names) rig.crash(name)
      for (const loss of losses) loss(rig.cluster.process('m2').disk)
      for (const name of rig.cluster.names) rig.restart(name)
      for (const name of rig.cluster.names) await rig.up(name)
      await rig.led()
      t.strictSame(await rig.faults('m2'), [], `seed ${seed}`)
    }
  }
})

/** A member loses much at once, while only those run who never had the last keys. */
async function forgets(
  t: Test,
  seed: number,
  oneOf: readonly string[],
  losses: readonly Loss[],
  options: Partial<SimMemberClusterOptions>,
): Promise<void> {
  const settings = { ...MENDS.settings, strictReconfigCheck: false }
  const rig = new SimulatedStore(seed, { settings, ...options })
  const { cluster, world } = rig
  await rig.led()
  for (const name of ADDED) await rig.grow('m1', name)
  await rig.led()
  await rig.putAll('m1', 20)
  const leader = cluster.leader() ?? ''
  const victim = oneOf.find((name) => name !== leader) ?? ''
  const others = cluster.names.filter((name) => name !== leader && name !== victim)
  const [witness = '', ...behind] = others
  for (const name of behind) rig.crash(name)
  await rig.putAll(leader, 20)
  for (const name of cluster.names) rig.crash(name)
  for (const loss of losses) loss(cluster.process(victim).disk)
  const how = `seed ${seed}: ${victim} ${losses.map(({ name }) => name).join(' and ')}`
  for (const name of [...behind, victim]) rig.restart(name)
  await world.runFor(30_000)
  if (losses.includes(tearsLog)) t.equal(cluster.leader(), undefined, `${how}: they wait`)
  // The leader stays away.
  rig.restart(witness)
  await world.runUntil(() => cluster.leader() !== undefined, 30_000)
  // While a member installs the new leader's snapshot, its state is ahead of its log.
  await world.runFor(1000)
  for (const name of [...behind, victim, witness]) {
    await rig.up(name)
    t.strictSame(await rig.faults(name), [], `${how}, ${name} has all`)
  }
}

/** What the log holds now, of a member that is stopped for it for a moment. */
async function recordsOf(rig: SimulatedStore, disk: MemberDataDisk): Promise<Records> {
  const name = rig.cluster.names.find((each) => rig.cluster.process(each).disk === disk) ?? ''
  rig.crash(name)
  const store = await rig.world.settle(disk.open('log'))
  const records: Records[number][] = []
  const read = async (): Promise<void> => {
    for await (const slice of store.scan({})) records.push(...slice)
  }
  await rig.world.settle(read())
  await rig.world.settle(store.close())
  rig.restart(name)
  await rig.up(name)
  await rig.led()
  return records
}

async function rewrite(
  { world }: SimulatedStore,
  disk: MemberDataDisk,
  path: string,
  records: Records,
): Promise<void> {
  await world.settle(disk.remove(path))
  const store = await world.settle(disk.open(path))
  const writes = records.map(([key, value]) => ({ type: 'put', key, value }) as const)
  await world.settle(store.batch(writes, { sync: true }))
  await world.settle(store.close())
}
