import { test } from 'tap'
import { createHash } from 'node:crypto'
import { latin1ToBytes, seededRandom, SILENT_LOG } from '../../../src/base/index.ts'
import {
  MEMBER_DEFAULTS,
  startMember,
  type MemberOptions,
  type RunningMember,
} from '../../../src/store/member/index.ts'
import { createWorld, type SimWorld } from '../../../src/verify/sim/index.ts'
import { seedsOf } from '../../harness/seeds.ts'
import { SimulatedStore } from './simulated-store.ts'

/** So small that whoever was away for a moment needs a snapshot. */
const SMALL_LOG = { snapshotCount: 20, snapshotCatchupEntries: 5 }
const FOREVER = new AbortController().signal

/** A cluster whose member `behind` is down and can only be brought up to date by a snapshot. */
interface Behind {
  readonly rig: SimulatedStore
  readonly behind: string
}

/** It was away while others wrote. */
async function away(seed: number, settings: Partial<MemberOptions> = {}): Promise<Behind> {
  const rig = new SimulatedStore(seed, { ...SMALL_LOG, settings })
  await rig.led()
  const [behind = '', writer = ''] = followers(rig)
  await rig.putAll(writer, 10)
  rig.crash(behind)
  await rig.putAll(writer, 60)
  return { rig, behind }
}

/** It led, was cut off, and has a tail that no one else has: longer than what the others wrote. */
async function deposed(seed: number): Promise<Behind> {
  const rig = new SimulatedStore(seed, SMALL_LOG)
  await rig.led()
  const behind = rig.cluster.leader() ?? ''
  const others = followers(rig)
  await rig.putAll(behind, 10)
  rig.world.partition([[behind], others])
  for (let at = 0; at < 300; at++) rig.put(behind)
  await rig.world.runFor(100)
  rig.crash(behind)
  rig.world.heal()
  await rig.led()
  await rig.putAll(others[0] ?? '', 60)
  return { rig, behind }
}

function followers(rig: SimulatedStore): readonly string[] {
  return rig.cluster.names.filter((name) => name !== rig.cluster.leader())
}

/** Starts the member that is behind and lets it catch up; answers whether by a snapshot. */
async function catchUp({ rig, behind }: Behind): Promise<boolean> {
  rig.restart(behind)
  await rig.up(behind)
  const leader = await rig.led()
  const { index } = leader.snapshotMeta()
  await rig.world.runUntil(
    () => (rig.cluster.member(behind)?.snapshotMeta().index ?? 0) >= index,
    20_000,
  )
  return rig.world.trace.recent(10_000).some((line) => line.includes(`${behind} info: applied sn`))
}

test('a log of large entries is truncated but keeps enough for a brief outage', async (t) => {
  const rig = new SimulatedStore(seedsOf(t, 1)[0] ?? 1, {})
  const leader = await rig.led()
  const [behind = ''] = followers(rig)
  const megabyte = 1024 * 1024
  const put = async (count: number): Promise<void> => {
    for (let at = 0; at < count; at++) {
      const before = rig.acked.size
      rig.put(rig.cluster.leader() ?? '', megabyte)
      await rig.world.runUntil(() => rig.acked.size > before, 10_000)
    }
  }
  await put(66)
  rig.crash(behind)
  await put(4)
  const { raftLog } = leader
  const kept = raftLog.lastIndex() - raftLog.firstIndex() + 1
  t.ok(kept >= 32 && kept < 64, `${kept} entries are left`)
  t.notOk(await catchUp({ rig, behind }), 'the log was enough')
  t.same(await rig.faults(behind), [])
})

for (const [what, prepare] of Object.entries({ away, deposed })) {
  test(`a member that was ${what} recovers from a crash during a snapshot transfer`, async (t) => {
    for (const seed of seedsOf(t, 1)) {
      const whole = await prepare(seed)
      const before = whole.rig.world.events
      t.ok(await catchUp(whole), 'it needs a snapshot')
      const events = whole.rig.world.events - before
      const faults: string[] = []
      const step = Math.max(1, Math.floor(events / 30))
      // And beyond: the log has yet to be told, and the old state to be removed.
      for (let at = seed % step; at <= events + 12; at += step) {
        const { rig, behind } = await prepare(seed)
        rig.restart(behind)
        await rig.events(at)
        rig.crash(behind)
        try {
          await catchUp({ rig, behind })
          for (const fault of await rig.faults(behind)) faults.push(`at ${at}: ${fault}`)
          // The old state is removed in the background.
          await rig.world.runFor(1000)
          const stores = await rig.world.settle(rig.cluster.process(behind).disk.list(''))
          if (stores.length !== 2) faults.push(`at ${at}: it has ${stores.join()}`)
        } catch (error) {
          faults.push(`at ${at}: ${String(error).slice(0, 300)}`)
        }
      }
      t.strictSame(faults, [], `seed ${seed}, ${events} events`)
    }
  })
}

test('a member stopped during a snapshot transfer closes all its stores', async (t) => {
  for (const seed of seedsOf(t, 0)) {
    const whole = await away(seed)
    const before = whole.rig.world.events
    await catchUp(whole)
    const events = whole.rig.world.events - before
    const faults: string[] = []
    const step = Math.max(1, Math.floor(events / 20))
    for (let at = seed % step; at <= events + 12; at += step) {
      const { rig, behind } = await away(seed)
      rig.restart(behind)
      await rig.events(at)
      const member = rig.cluster.member(behind)
      if (member === undefined) continue
      try {
        await rig.world.settle(member.stop(), 5000)
        const { disk } = rig.cluster.process(behind)
        for (const store of await rig.world.settle(disk.list(''))) {
          await (await rig.world.settle(disk.open(store))).close()
        }
        rig.crash(behind)
        await catchUp({ rig, behind })
        for (const fault of await rig.faults(behind)) faults.push(`at ${at}: ${fault}`)
      } catch (error) {
        faults.push(`at ${at}: ${String(error).slice(0, 300)}`)
      }
    }
    t.strictSame(faults, [], `seed ${seed}, ${events} events`)
  }
})

test('defragment, hash and backup fail cleanly when a snapshot replaces the state', async (t) => {
  const { rig, behind } = await away(3)
  rig.restart(behind)
  await rig.up(behind)
  const member = rig.member(behind)
  const before = member.store
  const asks = {
    defragment: () => member.upkeep.defragment(),
    hash: () => member.upkeep.hashState(),
    backup: async () => (await member.pinState()).close(),
  }
  const refused = new Set<string>()
  // Some come at the very moment when the old state is closed.
  let underWay = 0
  for (let more = 50; more > 0;) {
    await rig.events(1)
    if (member.store !== before) more -= 1
    for (const [what, ask] of Object.entries(asks)) {
      // Else they would bring more events than the loop lets pass.
      if (underWay === 20) continue
      underWay += 1
      ask()
        .catch((error: Error) => refused.add(`${what}: ${error.message}`))
        .finally(() => (underWay -= 1))
    }
  }
  await rig.world.runFor(1000)
  const text = 'the state was replaced or closed'
  t.strictSame([...refused].toSorted(), [`backup: ${text}`, `defragment: ${text}`, `hash: ${text}`])
})

test("a snapshot that a member requested does not block raft's own snapshot", async (t) => {
  const { rig, behind } = await away(3)
  const leader = await rig.led()
  const { index } = leader.snapshotMeta()
  rig.restart(behind)
  await rig.up(behind)
  const { id: to } = rig.member(behind).identity
  const head = { type: 'snapshot', from: leader.identity.id, to, term: 0 } as const
  const faster = rig.cluster.process(behind).disk.slowDown(100)
  // As after a question whose answer was lost, when it has what it needed from another.
  const given = leader.snapshots.give({ ...head, snapshot: leader.snapshotMeta() })
  given.catch(() => {})
  await rig.world.runFor(500)
  faster()
  await rig.world.runUntil(() => rig.member(behind).snapshotMeta().index >= index, 10_000)
  t.strictSame(await rig.faults(behind), [])
})

test('a slow member that rejoins under write load is sent only one snapshot', async (t) => {
  const { rig, behind } = await away(3)
  rig.restart(behind)
  const faster = rig.cluster.process(behind).disk.slowDown(40)
  for (let at = 0; at < 200; at++) {
    for (let count = 0; count < 5; count++) rig.put(rig.cluster.leader() ?? '')
    await rig.world.runFor(10)
  }
  faster()
  t.strictSame(await rig.faults(behind), [])
  const sent = rig.world.trace.recent(100_000).filter((line) => line.includes('sending database'))
  t.equal(sent.length, 1)
  // Then the log is cut again.
  await rig.putAll(rig.cluster.leader() ?? '', 60)
  const { raftLog } = await rig.led()
  t.ok(raftLog.lastIndex() - raftLog.firstIndex() < 100)
})

test('the log keeps large entries for a member that is down, and then drops them', async (t) => {
  const rig = new SimulatedStore(1, {})
  await rig.led()
  const [behind = '', writer = ''] = followers(rig)
  const putLarge = async (count: number): Promise<void> => {
    for (let at = 0; at < count; at++) {
      rig.put(writer, 1_000_000)
      await rig.world.runFor(100)
    }
  }
  rig.crash(behind)
  await putLarge(80)
  t.equal(rig.member(writer).raftLog.firstIndex(), 1, 'also on a follower, which may lead next')
  t.equal(await catchUp({ rig, behind }), false, 'it needs no snapshot')
  await putLarge(5)
  t.strictSame(await rig.faults(behind), [])
  for (const name of rig.cluster.names) t.ok(rig.member(name).raftLog.firstIndex() > 40, name)
})

test('a member restored by a snapshot can lead and send a snapshot to another', async (t) => {
  const { rig, behind } = await away(3)
  t.ok(await catchUp({ rig, behind }))
  const { world, cluster } = rig
  const first = rig.member(behind)
  const leader = rig.member(cluster.leader() ?? '')
  await world.settle(leader.moveLeader(first.identity.id, FOREVER))
  const index = first.snapshotMeta().index
  t.ok(first.raftLog.firstIndex() > 1)
  t.equal(first.raftLog.snapshot()?.index, index, 'it names the state that it has now')
  const [other = ''] = followers(rig)
  rig.crash(other)
  await rig.putAll(behind, 60)
  t.ok(await catchUp({ rig, behind: other }))
  t.strictSame(await rig.faults(other), [])
})

test('prefix usage is correct after a snapshot install and after a restart', async (t) => {
  const prefixQuotas = ['key-1', 'other'].map((prefix) => ({ prefix, bytes: Infinity }))
  const { rig, behind } = await away(4, { prefixQuotas })
  const check = async (when: string): Promise<void> => {
    t.strictSame(await rig.faults(behind), [])
    const keys = [...rig.acked].filter(([key]) => key.startsWith('key-1'))
    const bytes = keys.reduce((sum, [key, value]) => sum + 256 + key.length + value.length, 0)
    const wanted = [
      { prefix: 'key-1', bytes },
      { prefix: 'other', bytes: 0 },
    ]
    t.strictSame(rig.member(behind).figures().prefixes, wanted, when)
  }
  t.ok(await catchUp({ rig, behind }))
  await check('after a snapshot')
  rig.crash(behind)
  rig.restart(behind)
  await rig.up(behind)
  await rig.led()
  await check('after a restart')
})

interface Lone {
  readonly world: SimWorld
  readonly fatal: Error[]
  readonly member: () => RunningMember
}

/** One member, started as a process starts it: a fault of it does not end the test. */
async function startLone(): Promise<Lone> {
  const world = createWorld(1)
  const fatal: Error[] = []
  let member: RunningMember | undefined
  const url = 'http://lone:2380'
  world.addMember('lone').start(async ({ clock, disk, network, random }) => {
    const options = {
      ...MEMBER_DEFAULTS,
      name: 'lone',
      initialCluster: `lone=${url}`,
      listenPeerUrls: [url],
      initialAdvertisePeerUrls: [url],
      advertiseClientUrls: [],
      clusterVersion: '3.6.0',
    }
    const parts = { clock, disk, network, random, log: SILENT_LOG, sha1 }
    member = await startMember(parts, options, (error) => fatal.push(error))
  })
  await world.runUntil(() => member !== undefined && member.leader() === member.identity.id)
  const started = member
  if (started === undefined) throw new Error('it has started')
  return { world, fatal, member: () => started }
}

function sha1(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(createHash('sha1').update(bytes).digest())
}

/** Nothing is left that would keep a process alive. */
async function staysQuiet(
  t: { equal(a: number, b: number, why: string): unknown },
  world: SimWorld,
) {
  // Timers that were cancelled count as events when their time comes.
  await world.runFor(10_000)
  const { events } = world
  await world.runFor(20_000)
  t.equal(world.events, events, 'nothing happens any more')
}

const PUT = { put: { key: latin1ToBytes('k'), value: latin1ToBytes('v') } }

test('a failed log sync stops the member, which releases its stores and port', async (t) => {
  const { world, fatal, member } = await startLone()
  const { disk, host } = world.member('lone')
  disk.failNextSync()
  await t.rejects(world.settle(member().propose(PUT, FOREVER)), { code: 'stopped' })
  t.match(fatal, [{ code: 'io' }], 'told once')
  await t.rejects(world.settle(member().linearizable()), { code: 'stopped' })
  await world.runFor(1000)
  await world.settle(Promise.all([member().stop(), member().stop()]), 1000)
  await staysQuiet(t, world)
  for (const store of ['log', 'state-1']) await world.settle(disk.open(store))
  const handler = {
    onFrame: () => {},
    onCall: () => Promise.resolve(new Uint8Array(0)),
    onUpload: () => Promise.resolve(new Uint8Array(0)),
  }
  await world.settle(host.network.serve(['http://lone:2380'], handler))
  t.equal(fatal.length, 1)
})

test('on a full disk a member refuses to pin its state, and fails only later', async (t) => {
  const { world, fatal, member } = await startLone()
  await world.settle(member().propose(PUT, FOREVER))
  const makeRoom = world.member('lone').disk.fill()
  await world.runFor(5_000)
  t.strictSame(fatal, [])
  await t.rejects(world.settle(member().pinState()), { code: 'noSpace' }, 'the store is behind')
  makeRoom()
  await world.runFor(1_500)
  t.match(fatal, [{ code: 'noSpace' }])
  await world.settle(member().stop())
  await staysQuiet(t, world)
})

test('a disk error during shutdown rejects stop() and is not reported as fatal', async (t) => {
  const { world, fatal, member } = await startLone()
  await world.settle(member().propose(PUT, FOREVER))
  world.member('lone').disk.fill()
  await t.rejects(world.settle(member().stop()), { code: 'noSpace' })
  t.same(fatal, [])
  await staysQuiet(t, world)
})

for (const isDamaged of [false, true]) {
  const what = isDamaged ? ', nor is a damaged state beside it given up' : ''
  test(`an initialised member whose log is gone does not start${what}`, async (t) => {
    const { world, member } = await startLone()
    await world.settle(member().propose(PUT, FOREVER))
    await world.settle(member().stop())
    const process = world.member('lone')
    await world.settle(process.disk.remove('log'))
    if (isDamaged) process.disk.damage('state-1', 'lostRecord', seededRandom(1))
    process.crash()
    process.restart()
    const message = isDamaged ? /the state in member\/state-1 is damaged/ : /the log .* is empty/
    await t.rejects(world.runFor(5000), { message })
    t.strictSame(process.disk.stores.toSorted(), ['log', 'state-1'], 'what is left of it stays')
  })
}
