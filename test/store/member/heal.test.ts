import { test } from 'tap'
import {
  aroundStore,
  DiskError,
  latin1ToBytes,
  seededRandom,
  showRecords,
  type MemberDataDisk,
  type OrderedKeyValueDb,
} from '../../../src/base/index.ts'
import { stallCause, StallMeter } from '../../../src/store/member/loop/stall-meter.ts'
import { writeRebuildMarker } from '../../../src/store/member/disk/rebuild-marker.ts'
import { noteCut } from '../../../src/store/member/disk/cut-marker.ts'
import { AlarmType } from '../../../src/proto/index.ts'
import { shownAlarms } from '../../../src/store/server/services/shown-alarms.ts'
import { seedsOf } from '../../harness/seeds.ts'
import { SimulatedStore } from './simulated-store.ts'

const MENDS = { settings: { mendsDisk: true } }
/** So small that the log is truncated again and again. */
const SMALL_LOG = { snapshotCount: 20, snapshotCatchupEntries: 5 }
const SYNC = { sync: true }

type Records = readonly (readonly [Uint8Array, Uint8Array])[]

test('a member recovers from its peers after any one disk record is corrupted or lost', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    let tried = 0
    for (const options of [{}, SMALL_LOG]) {
      const rig = new SimulatedStore(seed, { ...MENDS, ...options })
      await rig.led()
      await rig.putAll('m1', 60)
      for (const path of ['log', 'state']) {
        for (const harm of [flip, lose]) {
          for (let at = 0; ; at++) {
            rig.crash('m2')
            if (!(await damage(rig, 'm2', path, at, harm))) break
            tried += 1
            rig.restart('m2')
            await rig.up('m2')
            await rig.led()
            t.strictSame(await rig.faults('m2'), [], `seed ${seed}: ${harm.name} ${path} ${at}`)
            await rig.putAll('m1', 10)
          }
          rig.restart('m2')
          await rig.led()
        }
      }
    }
    t.ok(tried > 20, `seed ${seed}: ${tried} records were damaged`)
  }
})

test('a single member repairs records that it stores twice, and refuses to start on other damage', async (t) => {
  const [refused, mended]: [string[], string[]] = [[], []]
  for (const path of ['log', 'state']) {
    for (let at = 0; ; at++) {
      const rig = new SimulatedStore(1, { ...MENDS, members: 1 })
      await rig.led()
      await rig.putAll('m1', 60)
      await rig.world.runFor(1000)
      rig.crash('m1')
      if (!(await damage(rig, 'm1', path, at, flip))) break
      rig.restart('m1')
      try {
        await rig.up('m1')
        await rig.led()
        t.strictSame(await rig.faults('m1'), [], `${path} ${at}`)
        mended.push(`${path} ${at}`)
      } catch (error) {
        t.match(String(error), /damaged: .*; with none, keep it and try keelson recover/)
        refused.push(`${path} ${at}`)
      }
    }
  }
  t.ok(
    mended.some((name) => name.startsWith('log')),
    `mended: ${mended.join()}`,
  )
  t.ok(mended.some((name) => name.startsWith('state')))
  t.ok(refused.length > 0, `refused: ${refused.join()}`)
})

test('two of three members that lose their state at once recover it from the third', async (t) => {
  for (const seed of seedsOf(t, 10)) {
    const random = seededRandom(seed)
    const rig = new SimulatedStore(seed, { ...MENDS, ...SMALL_LOG })
    await rig.led()
    await rig.putAll('m1', 60)
    for (let at = random.below(40); at >= 0; at--) rig.put(rig.cluster.leader() ?? '')
    await rig.world.runFor(random.below(20))
    for (const name of rig.cluster.names) rig.crash(name)
    const whole = rig.cluster.names[random.below(3)]
    const lost = rig.cluster.names.filter((name) => name !== whole)
    for (const name of lost) t.ok(await damage(rig, name, 'state', 1, flip))
    for (const name of rig.cluster.names) rig.restart(name)
    await rig.world.runUntil(() => rig.cluster.leader() !== undefined, 60_000)
    for (const name of rig.cluster.names) {
      await rig.up(name)
      t.strictSame(await rig.faults(name), [], `seed ${seed}: ${name}`)
    }
    await rig.putAll('m1', 10)
  }
})

test('the only member with intact state learns the commit index from its peers and restores them', async (t) => {
  const rig = new SimulatedStore(1, { ...MENDS, snapshotCount: 20, snapshotCatchupEntries: 1 })
  await rig.led()
  await rig.putAll('m1', 30)
  const { cluster, world } = rig
  const leader = cluster.leader() ?? ''
  const [whole = '', third = ''] = cluster.names.filter((name) => name !== leader)
  const lost = [leader, third]
  const before = rig.member(whole).raftLog.lastIndex()
  // It has the entries before anybody can tell it that they are committed.
  world.cut(leader, third)
  for (let at = 0; at < 50; at++) rig.put(leader)
  await world.runUntil(() => rig.member(whole).raftLog.lastIndex() >= before + 50, 1000)
  world.mend(leader, third)
  for (const name of lost) world.cut(name, whole)
  await world.runFor(1000)
  // With one more the leader truncates its log up to the last entry that the third has; the next
  // write makes that durable.
  for (let more = 0; more < 2; more++) {
    rig.put(leader)
    await world.runFor(1000)
  }
  const { commit } = rig.member(whole).status().raft
  for (const name of lost) t.ok(rig.member(name).raftLog.firstIndex() > commit + 1)
  for (const name of cluster.names) rig.crash(name)
  world.heal()
  for (const name of lost) t.ok(await damage(rig, name, 'state', 1, flip))
  for (const name of cluster.names) rig.restart(name)
  await world.runUntil(() => cluster.leader() !== undefined, 60_000)
  for (const name of cluster.names) {
    await rig.up(name)
    t.strictSame(await rig.faults(name), [], name)
  }
})

test('a member that lost its log does not help elect a leader that lacks acknowledged writes', async (t) => {
  const settings = { mendsDisk: true, strictReconfigCheck: false }
  for (const seed of seedsOf(t, 6)) {
    const joins = seed % 2 === 0
    const rig = new SimulatedStore(seed, { members: joins ? 2 : 3, settings })
    const { cluster, world } = rig
    await rig.led()
    if (joins) await rig.grow('m1', 'm3')
    // All hear who votes.
    await world.runFor(1000)
    const leader = cluster.leader() ?? ''
    const [lost = '', behind = ''] = cluster.names.filter((name) => name !== leader).toReversed()
    rig.crash(behind)
    await rig.putAll(leader, 20)
    for (const name of [leader, lost]) rig.crash(name)
    await world.settle(cluster.process(lost).disk.remove('log'))
    for (const name of [behind, lost]) rig.restart(name)
    await world.runFor(30_000)
    t.equal(cluster.leader(), undefined, `seed ${seed}: both wait`)
    rig.restart(leader)
    await world.runUntil(() => cluster.leader() !== undefined, 30_000)
    await rig.up(lost)
    for (const name of cluster.names) t.strictSame(await rig.faults(name), [], `seed ${seed}`)
  }
})

/** Damages the record at a place in a store of a member that is down; false when it has none. */
async function damage(
  { cluster, world }: SimulatedStore,
  name: string,
  path: string,
  at: number,
  harm: (store: OrderedKeyValueDb, record: Records[number]) => Promise<void>,
): Promise<boolean> {
  const { disk } = cluster.process(name)
  const paths = await world.settle(disk.list(''))
  const found = paths.findLast((each) => each.startsWith(path)) ?? path
  const store = await world.settle(disk.open(found))
  const records: Records[number][] = []
  const read = async (): Promise<void> => {
    for await (const slice of store.scan({})) records.push(...slice)
  }
  await world.settle(read())
  const record = records[at]
  if (record !== undefined) await world.settle(harm(store, record))
  await world.settle(store.close())
  return record !== undefined
}

function flip(store: OrderedKeyValueDb, [key, value]: Records[number]): Promise<void> {
  const bytes = value.slice()
  const middle = bytes.length >> 1
  bytes[middle] = (bytes[middle] ?? 0) ^ 4
  return store.batch([{ type: 'put', key, value: bytes }], SYNC)
}

function lose(store: OrderedKeyValueDb, [key]: Records[number]): Promise<void> {
  return store.batch([{ type: 'del', key }], SYNC)
}

test('S17: a leader whose disk hangs hands over, within two election timeouts if its raft log hangs', async (t) => {
  for (const seed of seedsOf(t, 2)) {
    for (const logHangs of [true, false]) {
      const hung = new Set<MemberDataDisk>()
      const disks: MemberDataDisk[] = []
      const throughDisk = (disk: MemberDataDisk): MemberDataDisk => {
        disks.push(disk)
        return hanging(disk, (path) => hung.has(disk) && (logHangs || path !== 'log'))
      }
      const rig = new SimulatedStore(seed, { ...MENDS, throughDisk })
      await rig.led()
      await rig.putAll('m1', 20)
      const name = rig.cluster.leader() ?? ''
      hung.add(disks[rig.cluster.names.indexOf(name)] as MemberDataDisk)
      rig.put(name)
      if (!logHangs) {
        await rig.world.runFor(3000)
        t.equal(rig.cluster.leader(), name, 'without its state on the disk it can do its work')
        for (let at = 0; at < 80; at++) rig.put(name, 1024 * 1024)
      }
      const begun = rig.world.clock.now()
      await rig.world.runUntil(() => ![undefined, name].includes(rig.cluster.leader()), 20_000)
      const took = rig.world.clock.now() - begun
      t.ok(
        took <= (logHangs ? 2000 : 12_000),
        `seed ${seed}: another led after ${Math.round(took)} ms`,
      )
      t.notOk(rig.member(name).leading, 'the old one ends no leases any more')
      await rig.putAll(rig.cluster.leader() ?? '', 20)
    }
  }
})

test('a leader with a slow write logs the cause: the disk or a lack of CPU', async (t) => {
  /** The first warning of a leader whose write takes 1.2 s, while `meanwhile` lets time pass. */
  async function warning(meanwhile: (rig: SimulatedStore, name: string) => Promise<void>) {
    const rig = new SimulatedStore(1, {})
    await rig.led()
    await rig.putAll('m1', 10)
    const name = rig.cluster.leader() ?? ''
    rig.cluster.process(name).disk.hang(1_200)
    rig.put(name)
    await meanwhile(rig, name)
    return rig.world.trace.recent(1000).find((line) => line.includes('transferring leadership'))
  }
  const starved = (pauseMs: number) => async (rig: SimulatedStore, name: string) => {
    for (let passed = 0; passed < 1_500; passed += pauseMs + 10) {
      await rig.world.runFor(10)
      rig.cluster.process(name).pause()
      await rig.world.runFor(pauseMs)
      rig.cluster.process(name).resume()
    }
    await rig.world.runFor(10)
  }
  const disk = await warning(({ world }) => world.runFor(1_500))
  t.match(disk, /the disk has not completed a write.*"event-loop-delay-ms":\d{1,2}\b/)
  t.match(await warning(starved(1_100)), /short of CPU.*"event-loop-delay-ms":(9|10)\d\d\b/)
  t.match(await warning(starved(350)), /short of CPU/, 'short delays add up')
})

test('the stall meter counts event-loop delay only toward the wait in which it happened', async (t) => {
  const meter = new StallMeter(100)
  meter.sample(0, 0)
  meter.sample(5_000, 4_990)
  t.equal(stallCause(meter, 1_000), 'cpu')
  for (let ms = 100; ms <= 1_000; ms += 100) meter.sample(5_000 + ms, 4_990 + ms)
  t.equal(stallCause(meter, 1_000), 'disk', 'the write is still pending after a second on time')
  meter.sample(6_100, 50)
  t.equal(meter.loopDelayMs, 0, 'the next write starts from zero')
})

test('a member whose history checksum diverges is rebuilt from the other members', async (t) => {
  for (const seed of seedsOf(t, 2)) {
    const rig = new SimulatedStore(seed, MENDS)
    await rig.led()
    await rig.putAll('m1', 100)
    for (const name of ['m2', rig.cluster.leader() ?? '']) {
      // As if an entry had been applied in another way there: no checksum can tell.
      const { store } = rig.member(name)
      const [end = { revision: 0 }] = store.trail.marks.slice(-1)
      store.trail.restore({ end: { ...end, sum: 1 }, ends: [] })
      const before = rig.member(name)
      await rig.world.runUntil(() => {
        const now = rig.cluster.member(name)
        return now !== undefined && now !== before
      }, 60_000)
      await rig.led()
      t.strictSame(await rig.faults(name), [], `seed ${seed}: ${name}`)
      await rig.putAll('m1', 10)
      const shown = () => shownAlarms(rig.member('m3').status())
      t.strictSame(shown(), [{ memberID: before.identity.id, alarm: AlarmType.CORRUPT }])
      await rig.world.settle(rig.member(name).linearizable())
      for (const each of rig.cluster.names) await rig.world.settle(rig.member(each).linearizable())
      const sums = rig.cluster.names.map((each) => rig.member(each).store.trail.stored?.end.sum)
      t.equal(new Set(sums).size, 1, 'the others were right, and are')
      t.strictSame(rig.member(name).status().alarms, [], 'nobody was kept from writing')
      await rig.world.runFor(11_000)
      t.strictSame(shown(), [], 'the alarm ends by itself')
    }
  }
})

test('a member that is one revision ahead is detected even in an idle cluster', async (t) => {
  const rig = new SimulatedStore(1, MENDS)
  const leader = await rig.led()
  await rig.putAll('m1', 100)
  await rig.world.runFor(500)
  const odd = rig.member(rig.cluster.names.find((name) => name !== leader.identity.name) ?? '')
  odd.store.trail.add(odd.store.revision + 1, latin1ToBytes('applied twice'))
  await rig.world.runUntil(() => leader.status().aside.length > 0, 11_000)
  t.strictSame(leader.status().aside, [odd.identity.id])
})

test("a diverged member's alarm lasts while it is down, and clears when it is removed", async (t) => {
  const rig = new SimulatedStore(1, MENDS)
  const leader = await rig.led()
  await rig.putAll('m1', 100)
  const odd = rig.cluster.names.find((name) => name !== leader.identity.name) ?? ''
  const { store, identity } = rig.member(odd)
  await rig.world.runFor(500)
  store.trail.restore({ end: { revision: store.revision, sum: 1 }, ends: [] })
  await rig.world.runUntil(() => leader.status().aside.length > 0, 60_000)
  rig.crash(odd)
  await rig.world.runFor(20_000)
  t.strictSame(leader.status().aside, [identity.id])
  await rig.change(leader.identity.name, { type: 'remove', id: identity.id })
  await rig.world.runFor(11_000)
  t.strictSame(leader.status().aside, [])
})

test('a member whose disk fills up serves again once there is free space', async (t) => {
  for (const seed of seedsOf(t, 2)) {
    const rig = new SimulatedStore(seed, MENDS)
    await rig.led()
    await rig.putAll('m1', 20)
    const { disk } = rig.cluster.process('m2')
    const makeRoom = disk.fill()
    // If m2 leads, the put that finds its disk full is lost with it.
    rig.put('m1')
    await rig.world.runFor(8_000)
    await rig.putAll('m1', 20)
    await rig.world.runFor(20_000)
    makeRoom()
    await rig.world.runFor(10_000)
    await rig.led()
    await rig.putAll('m2', 20)
    t.strictSame(await rig.faults('m2'), [], `seed ${seed}`)
  }
})

test('disk corruption that appears while a member runs is detected and repaired', async (t) => {
  for (const bad of ['log', 'state-1']) {
    let isBad = false
    const disks: MemberDataDisk[] = []
    const throughDisk = (disk: MemberDataDisk): MemberDataDisk => {
      disks.push(disk)
      const isVictim = disks.length === 2
      const harmed = (path: string, value: Uint8Array): Uint8Array =>
        isVictim && isBad && path === bad && value.length > 500
          ? value.map((byte) => byte ^ 1)
          : value
      return harming(disk, harmed)
    }
    const rig = new SimulatedStore(1, { ...MENDS, throughDisk })
    await rig.led()
    await rig.putAll('m1', 60)
    const before = rig.member('m2')
    isBad = true
    const found = (): boolean =>
      rig.world.trace.recent(100).some((line) => /found damage/.test(line))
    await rig.world.runUntil(found, 700_000)
    await rig.world.runFor(2000)
    await rig.led()
    t.equal(rig.member('m2') === before, bad === 'log', 'what is applied the log does without')
    t.ok(bad !== 'log' || rig.member('m2').raftLog.firstIndex() > 1)
    await rig.putAll('m2', 10)
    t.strictSame(await rig.faults('m2'), [], bad)
  }
})

test('a damaged member postpones its rebuild while the quorum depends on it', async (t) => {
  for (const away of ['down', 'renewed']) {
    let isBad = false
    const disks: MemberDataDisk[] = []
    const throughDisk = (disk: MemberDataDisk): MemberDataDisk => {
      const isVictim = disks.push(disk) === 2
      return harming(disk, (path, value) =>
        isVictim && isBad && path === 'state-1' && value.length > 500
          ? value.map((byte) => byte ^ 1)
          : value,
      )
    }
    const rig = new SimulatedStore(1, { ...MENDS, throughDisk })
    const said = (text: string) => (): boolean =>
      rig.world.trace.recent(100).some((line) => line.includes(text))
    await rig.led()
    await rig.putAll('m1', 60)
    rig.crash('m3')
    if (away === 'renewed') {
      const { disk } = rig.cluster.process('m3')
      await rig.world.settle(writeRebuildMarker(disk, 'a doubt'))
      rig.restart('m3')
      await rig.world.runUntil(said('rebuilding from peers'), 10_000)
      disk.hang(900_000)
    }
    await rig.world.runFor(3000)
    const before = rig.member('m2')
    isBad = true
    await rig.world.runUntil(said('found damage'), 700_000)
    await rig.world.runFor(5000)
    await rig.putAll('m1', 10)
    t.equal(rig.member('m2'), before, `${away}: it goes on with what is whole`)
    if (away === 'down') rig.restart('m3')
    const isNew = (): boolean => ![undefined, before].includes(rig.cluster.member('m2'))
    await rig.world.runUntil(isNew, 2_000_000)
    await rig.led()
    t.strictSame(await rig.faults('m2'), [], away)
  }
})

test('a member needed for quorum keeps running if it finds damage while sending its state', async (t) => {
  const disks: MemberDataDisk[] = []
  let bad: MemberDataDisk | undefined
  const throughDisk = (disk: MemberDataDisk): MemberDataDisk => {
    disks.push(disk)
    return harming(disk, (path, value) =>
      bad === disk && path === 'state-1' && value.length > 500
        ? value.map((byte) => byte ^ 1)
        : value,
    )
  }
  const rig = new SimulatedStore(1, { ...MENDS, throughDisk })
  await rig.led()
  await rig.putAll('m1', 60)
  await rig.world.runFor(1000)
  // The first of the others is asked first.
  const asked =
    rig
      .member('m3')
      .members()
      .find(({ name }) => name !== 'm3')?.name ?? ''
  const before = rig.member(asked)
  rig.crash('m3')
  await rig.world.settle(writeRebuildMarker(rig.cluster.process('m3').disk, 'a doubt'))
  bad = disks[rig.cluster.names.indexOf(asked)]
  rig.restart('m3')
  const said = (text: string) => (): boolean =>
    rig.world.trace.recent(1000).some((line) => line.includes(text))
  await rig.world.runUntil(said('found damage'), 60_000)
  await rig.up('m3')
  t.equal(rig.member(asked), before)
  t.match(before.status().damage, /state-1 is damaged/)
  t.strictSame(await rig.faults('m3'), [])
})

test('a member with a nearly full disk rejects puts but accepts deletes until space is freed', async (t) => {
  let free = Infinity
  const throughDisk = (disk: MemberDataDisk): MemberDataDisk => ({
    ...hanging(disk, () => false),
    freeBytes: () => Promise.resolve(free),
  })
  const rig = new SimulatedStore(1, { ...MENDS, throughDisk })
  const leader = await rig.led()
  const key = latin1ToBytes('k')
  const signal = new AbortController().signal
  const put = () => rig.world.settle(leader.propose({ put: { key, value: key } }, signal))
  await put()
  free = 50 * 1024 * 1024
  await rig.world.runFor(2000)
  await t.rejects(put(), { code: 'noSpace' })
  const gone = { deleteRange: { key } }
  const { deleteRange } = await rig.world.settle(leader.propose(gone, signal))
  t.equal(deleteRange?.deleted, 1)
  free = 70 * 1024 * 1024
  await rig.world.runFor(2000)
  await t.rejects(put(), { code: 'noSpace' }, 'not at the first sign of room')
  free = Infinity
  await rig.world.runFor(2000)
  await put()
  t.strictSame(leader.status().alarms, [])
})

test('a member restarts and serves reads on a full disk, however little was free at first', async (t) => {
  const mib = 1024 * 1024
  for (const first of [500, 90, 20, 8]) {
    let free = first * mib
    const sizes = new Map<string, number>()
    const full = new DiskError('noSpace', 'no room')
    const checked = <Answer>(write: () => Promise<Answer>): Promise<Answer> =>
      free > 0 ? write() : Promise.reject(full)
    const resize = (path: string, bytes: number): void => {
      free += (sizes.get(path) ?? 0) - bytes
      sizes.set(path, bytes)
    }
    const throughDisk = (disk: MemberDataDisk): MemberDataDisk => ({
      ...hanging(disk, () => false),
      open: async (path, visit) => {
        const store = await checked(() => disk.open(path, visit))
        return aroundStore(store, {
          batch: (writes, options) => checked(() => store.batch(writes, options)),
        })
      },
      writeFile: async (path, bytes) => {
        await checked(() => disk.writeFile(path, bytes))
        resize(path, bytes.length)
      },
      remove: async (path) => {
        await disk.remove(path)
        resize(path, 0)
      },
      freeBytes: () => Promise.resolve(free),
    })
    const rig = new SimulatedStore(1, { ...MENDS, members: 1, throughDisk })
    await rig.led()
    rig.put('m1')
    await rig.world.runFor(1000)
    const before = rig.member('m1')
    // Others have taken all that is left.
    free = 0
    rig.crash('m1')
    rig.restart('m1')
    await rig.up('m1')
    t.not(rig.member('m1'), before)
    t.strictSame(await rig.faults('m1'), [], `${first} MiB at first`)
  }
})

test('members damaged by the same power loss restart without waiting for each other', async (t) => {
  let isCut = false
  const hole = new DiskError('damaged', 'a file does not continue the one before it')
  const throughDisk = (disk: MemberDataDisk): MemberDataDisk => ({
    ...hanging(disk, () => false),
    open: (path, visit) =>
      isCut && path === 'state-1' ? Promise.reject(hole) : disk.open(path, visit),
  })
  const rig = new SimulatedStore(1, { ...MENDS, throughDisk })
  await rig.led()
  await rig.putAll('m1', 60)
  for (const name of rig.cluster.names) {
    rig.crash(name)
    await rig.world.settle(noteCut(rig.cluster.process(name).disk))
  }
  isCut = true
  for (const name of rig.cluster.names) rig.restart(name)
  for (const name of rig.cluster.names) await rig.up(name)
  await rig.led()
  for (const name of rig.cluster.names) t.strictSame(await rig.faults(name), [])
})

test('a member that crashes before it switches to a received state recovers on the next start', async (t) => {
  let isHeld = false
  const throughDisk = (disk: MemberDataDisk): MemberDataDisk =>
    hanging(disk, (path) => isHeld && path === 'CURRENT')
  const rig = new SimulatedStore(1, { ...MENDS, ...SMALL_LOG, throughDisk })
  await rig.led()
  await rig.putAll('m1', 60)
  const leader = rig.cluster.leader() ?? ''
  const [victim = '', third = ''] = rig.cluster.names.filter((name) => name !== leader)
  rig.crash(victim)
  await rig.putAll(leader, 60)
  rig.cluster.process(victim).disk.lose('state-1')
  isHeld = true
  rig.restart(victim)
  await rig.world.runFor(2000)
  rig.crash(victim)
  isHeld = false
  // Its log is whole, so that no quorum is needed.
  rig.crash(third)
  rig.restart(victim)
  await rig.up(victim)
  await rig.led()
  t.strictSame(await rig.faults(victim), [])
})

/** The same disk, but what is read of its stores is what `harmed` answers. */
function harming(
  disk: MemberDataDisk,
  harmed: (path: string, value: Uint8Array) => Uint8Array,
): MemberDataDisk {
  return {
    ...hanging(disk, () => false),
    open: async (path, visit) => {
      const store = await hanging(disk, () => false).open(path)
      const read = <Reads extends Pick<OrderedKeyValueDb, 'scan'>>(reads: Reads): Reads => ({
        ...reads,
        scan: async function* (range) {
          for await (const slice of reads.scan(range)) {
            yield slice.map(([key, value]) => [key, harmed(path, value)] as const)
          }
        },
      })
      const changed: OrderedKeyValueDb = {
        ...read(store),
        get: (key) => {
          const value = store.get(key)
          return value && harmed(path, value)
        },
        snapshot: () => read(store.snapshot()),
      }
      return showRecords(changed, visit)
    },
  }
}

/** The same disk, but what is written to a path while that `hangs` never ends. */
function hanging(disk: MemberDataDisk, hangs: (path: string) => boolean): MemberDataDisk {
  const through = <Answer>(path: string, write: () => Promise<Answer>): Promise<Answer> =>
    hangs(path) ? new Promise(() => {}) : write()
  return {
    open: async (path, visit) => {
      const store = await disk.open(path, visit)
      return aroundStore(store, {
        batch: (writes, options) => through(path, () => store.batch(writes, options)),
      })
    },
    exists: (path) => disk.exists(path),
    list: (path) => disk.list(path),
    remove: (path) => disk.remove(path),
    readFile: (path) => disk.readFile(path),
    writeFile: (path, bytes) => through(path, () => disk.writeFile(path, bytes)),
    freeBytes: () => disk.freeBytes(),
  }
}
