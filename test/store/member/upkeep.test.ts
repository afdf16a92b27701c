import { test } from 'tap'
import { aroundStore, latin1ToBytes, sleep, type MemberDataDisk } from '../../../src/base/index.ts'
import {
  divergentMembers,
  type CorruptionCheckHash,
} from '../../../src/store/member/repair/corruption-check.ts'
import type { RunningMember } from '../../../src/store/member/index.ts'
import type { AutoCompaction } from '../../../src/store/member/options.ts'
import { SimulatedStore } from './simulated-store.ts'

const FOREVER = { aborted: false }
const NOSPACE = 1
const CORRUPT = 2

test("auto-compaction follows etcd's schedule, and a restart does not begin it anew", async (t) => {
  /** Writes once a second. Returns how many revisions are kept after each compaction, by second. */
  const run = async (autoCompaction: AutoCompaction, seconds: number, restartsEvery = Infinity) => {
    const rig = new SimulatedStore(1, { members: 1, settings: { autoCompaction } })
    let leader = await rig.led()
    const kept: number[] = []
    let compacted = -1
    for (let second = 1; second <= seconds; second++) {
      const put = { key: latin1ToBytes('k'), value: latin1ToBytes('v') }
      await rig.world.settle(leader.propose({ put }, FOREVER))
      await rig.world.runFor(1000)
      const { compactRevision, revision } = leader.store
      if (compactRevision > compacted) kept.push(revision - compactRevision)
      compacted = compactRevision
      if (second % restartsEvery !== 0) continue
      rig.crash('m1')
      rig.restart('m1')
      await rig.up('m1')
      leader = await rig.led()
    }
    return kept
  }
  const minute = { mode: 'periodic', retention: 60_000 } as const
  t.match(await run(minute, 200), { length: 3 }, 'once in each period')
  const restarted = await run(minute, 200, 40)
  t.ok(restarted.length >= 3, 'no process lives for a period')
  t.ok(
    restarted.every((kept) => kept >= 50 && kept <= 61),
    `a period is kept: ${restarted.join()}`,
  )
  t.match(await run({ mode: 'revision', retention: 100 }, 610), [100, 100])
})

test('the corruption check names members that differ from the majority, if any', (t) => {
  const odd = (findings: readonly CorruptionCheckHash[], members = findings.length) =>
    divergentMembers(new Map(findings.map((finding, at) => [BigInt(at + 1), finding])), members)
  t.same(odd([7]), [])
  t.same(odd([7, 7, 7]), [])
  t.same(odd([7, 8, 7]), [2n])
  t.same(odd([8, 7, 7, 'too few revisions', 7]), [1n, 4n])
  t.same(odd([7, 8]), [0n])
  t.same(odd([7, 7, 8], 5), [0n], 'two of five are no majority')
  t.end()
})

function alarmsOf(member: RunningMember): readonly string[] {
  return member.status().alarms.map(({ alarm, memberID }) => `${alarm} ${memberID}`)
}

test('reaching the quota raises NOSPACE, which clears once space is freed', async (t) => {
  const rig = new SimulatedStore(1, { settings: { quotaBackendBytes: 100_000 } })
  const leader = await rig.led()
  const { world } = rig
  const put = (value: number) =>
    leader.propose({ put: { key: latin1ToBytes('k'), value: new Uint8Array(value) } }, FOREVER)
  const alarms = (): readonly string[] => alarmsOf(leader)
  let puts = 0
  const full = async (): Promise<void> => {
    for (; ; puts++) await put(9_000)
  }
  await t.rejects(world.settle(full()), { code: 'noSpace' })
  t.equal(puts, 11, 'history counts, not only what can be read now')
  const own = `${NOSPACE} ${leader.identity.id}`
  t.same(alarms(), [own], 'it is on when the caller hears of it')
  await t.rejects(world.settle(put(1)), { code: 'noSpace' })
  await world.runFor(3_000)
  t.same(alarms(), [own])

  const byHand = { action: 1, alarm: NOSPACE, memberID: 42n }
  await world.settle(leader.propose({ alarm: byHand }, FOREVER))
  const { revision } = leader.store
  await world.settle(leader.propose({ compaction: { revision, physical: false } }, FOREVER))
  await world.runFor(4_500)
  t.ok(alarms().includes(own), "a script for etcd, as in etcd's TestAlarm, can still disarm it")
  await world.runFor(3_000)
  t.same(alarms(), [`${NOSPACE} 42`], 'what a client raised stays')
  await t.rejects(world.settle(put(1)), { code: 'noSpace' })
  await world.settle(leader.propose({ alarm: { ...byHand, action: 2 } }, FOREVER))
  await world.settle(put(1))
})

test('removing a member clears its NOSPACE alarm', async (t) => {
  const rig = new SimulatedStore(1, {})
  const leader = await rig.led()
  await rig.world.runFor(5_500)
  const name = rig.cluster.names.find((each) => each !== rig.cluster.leader()) ?? ''
  const alarm = { action: 1, alarm: NOSPACE, memberID: rig.member(name).identity.id }
  await rig.world.settle(leader.propose({ alarm }, FOREVER))
  await rig.world.runFor(3_000)
  t.equal(alarmsOf(leader).length, 1)
  await rig.shrink(rig.cluster.leader() ?? '', name)
  await rig.world.runFor(3_000)
  t.same(alarmsOf(leader), [])
})

test('the NOSPACE alarm of a member that is down is cleared', async (t) => {
  const rig = new SimulatedStore(3, { settings: { quotaBackendBytes: 100_000 } })
  const leader = await rig.led()
  const { cluster, world } = rig
  const name = cluster.names.find((each) => each !== cluster.leader()) ?? ''
  const follower = rig.member(name)
  const put = (member: RunningMember) => {
    const request = { put: { key: latin1ToBytes('k'), value: new Uint8Array(9_000) } }
    return world.settle(member.propose(request, FOREVER))
  }
  for (let puts = 0; puts < 11; puts++) await put(follower)
  await t.rejects(put(follower), { code: 'noSpace' })
  t.same(alarmsOf(leader), [`${NOSPACE} ${follower.identity.id}`])
  rig.crash(name)
  await world.runFor(3_000)
  t.same(alarmsOf(leader), [])
  await t.rejects(put(leader), { code: 'noSpace' }, 'the others have no more space')
  t.same(alarmsOf(leader), [`${NOSPACE} ${leader.identity.id}`])
  const { revision } = leader.store
  await world.settle(leader.propose({ compaction: { revision, physical: false } }, FOREVER))
  await world.runFor(8_000)
  t.same(alarmsOf(leader), [])
  await put(leader)
})

test('a prefix quota counts live keys and refuses only puts under that prefix', async (t) => {
  const prefixQuotas = [
    { prefix: 'a/', bytes: 1000 },
    { prefix: '', bytes: Infinity },
  ]
  const rig = new SimulatedStore(5, { settings: { prefixQuotas } })
  const leader = await rig.led()
  const { world } = rig
  const text = latin1ToBytes
  const put = (key: string, bytes = 42) => ({
    put: { key: text(key), value: new Uint8Array(bytes) },
  })
  const run = (request: Parameters<typeof leader.propose>[0]) =>
    world.settle(leader.propose(request, FOREVER))
  const bytes = () => leader.figures().prefixes.map((usage) => usage.bytes)
  for (const key of ['a/1', 'a/2', 'a/3', 'b']) await run(put(key))
  t.same(bytes(), [3 * 301, 3 * 301 + 299])
  await t.rejects(run(put('a/4')), { code: 'noSpace' })
  const { put: requestPut } = put('a/4')
  await t.rejects(run({ txn: { failure: [{ requestPut }] } }), { code: 'noSpace' })
  await run(put('b/4', 5000))
  t.same(alarmsOf(leader), [], 'the others are not concerned')
  t.match(world.trace.recent(1000).join('\n'), /a prefix quota is exceeded.*a\//)
  await run({ deleteRange: { key: text('a/1'), rangeEnd: text('a/3') } })
  await run(put('a/4'))
  await run(put('a/4', 1))
  t.equal(bytes()[0], 301 + 260)
})

test('compaction writes bounded batches, and finishes on a slow, busy disk', async (t) => {
  let largest = 0
  let batchMs = 0
  const throughDisk = (disk: MemberDataDisk): MemberDataDisk => {
    const open = disk.open.bind(disk)
    return Object.assign(disk, {
      open: async (...[path, visit]: Parameters<MemberDataDisk['open']>) => {
        const store = await open(path, visit)
        if (path === 'log') return store
        return aroundStore(store, {
          batch: async (writes, options) => {
            let bytes = 0
            for (const write of writes) if (write.type === 'put') bytes += write.value.length
            largest = Math.max(largest, bytes)
            await sleep(rig.world.clock, batchMs)
            return store.batch(writes, options)
          },
        })
      },
    })
  }
  const rig = new SimulatedStore(1, { members: 1, throughDisk })
  const leader = await rig.led()
  const put = (key: string, bytes: number): PromiseLike<unknown> =>
    leader.propose({ put: { key: latin1ToBytes(key), value: new Uint8Array(bytes) } }, FOREVER)
  const fill = async (): Promise<void> => {
    // Half of each page is old.
    for (let at = 0; at < 2000; at++) {
      void put(`k${at}`, 7_000)
      const last = put('k', 7_000)
      if (at % 50 === 0) await rig.world.settle(last)
    }
    await rig.world.runFor(1_000)
  }
  const compact = async (): Promise<void> => {
    const { revision } = leader.store
    await rig.world.settle(leader.propose({ compaction: { revision, physical: false } }, FOREVER))
  }
  await fill()
  largest = 0
  await compact()
  await rig.world.runFor(10_000)
  t.ok(leader.store.compactFinished)
  t.ok(largest < 8_000_000, `${largest} bytes in one piece`)

  await fill()
  batchMs = 1_000
  await compact()
  // Puts alone are more than it may be ahead, each time that the disk writes.
  for (let at = 0; at < 2_000 && !leader.store.compactFinished; at++) {
    void put('load', 60_000)
    await rig.world.runFor(10)
  }
  t.ok(leader.store.compactFinished, 'while much is put')
})

test('with compactNearQuota, only the oldest history goes, and no write fails', async (t) => {
  const settings = { quotaBackendBytes: 200_000, compactNearQuota: true }
  const rig = new SimulatedStore(2, { settings })
  const leader = await rig.led()
  const put = (key: string) =>
    rig.world.settle(
      leader.propose({ put: { key: latin1ToBytes(key), value: new Uint8Array(4_000) } }, FOREVER),
    )
  let fewestKept = Infinity
  for (let round = 0; round < 100; round++) {
    await Promise.all(Array.from({ length: 10 }, () => put('k')))
    const { revision, compactRevision } = leader.store
    fewestKept = Math.min(fewestKept, revision - compactRevision)
  }
  await rig.world.runFor(1000)
  t.same(alarmsOf(leader), [])
  t.ok(fewestKept >= 10, `${fewestKept} revisions were always kept`)
  t.ok(leader.store.historyBytes < 200_000)

  const fill = async () => {
    for (let at = 0; at < 60; at++) await put(`live/${at}`)
  }
  await t.rejects(fill(), { code: 'noSpace' }, 'live data is still limited')
  t.ok(leader.store.keyCount > 45)
  const deleteRange = { key: latin1ToBytes('live/'), rangeEnd: latin1ToBytes('live0') }
  await rig.world.settle(leader.propose({ deleteRange }, FOREVER))
  await rig.world.runFor(10_000)
  t.same(alarmsOf(leader), [], 'a delete is enough to end the alarm')
  t.ok(leader.store.historyBytes < 160_000)
})

/** Changes a byte of the value that `member` has of the first key put. */
function damage(member: RunningMember): void {
  const page = member.store.pages.pageOf(2, 0)
  const at = page.endAt(0) - 1
  page.bytes[at] = (page.bytes[at] ?? 0) + 1
}

test('the periodic hash checks raise CORRUPT for a member whose data differs', async (t) => {
  for (const settings of [{ corruptCheckMs: 10_000 }, { compactHashCheckMs: 10_000 }]) {
    const rig = new SimulatedStore(3, { settings })
    const leader = await rig.led()
    const compact = (revision: number) =>
      rig.world.settle(leader.propose({ compaction: { revision, physical: false } }, FOREVER))
    const name = rig.cluster.names.find((each) => rig.member(each) !== leader) ?? ''
    await rig.putAll(name, 20)
    await compact(10)
    await rig.world.runFor(12_000)
    t.same(alarmsOf(leader), [], 'all is well')
    damage(rig.member(name))
    await compact(15)
    await rig.world.runFor(12_000)
    t.same(alarmsOf(leader), [`${CORRUPT} ${rig.member(name).identity.id}`])
    const put = leader.propose({ put: { key: latin1ToBytes('k') } }, FOREVER)
    await t.rejects(rig.world.settle(put), { code: 'corrupt' })
  }
})

test('the initial corruption check stops a member whose data differs from peers', async (t) => {
  const rig = new SimulatedStore(4, { settings: { initialCorruptCheck: true } })
  await rig.led()
  await rig.putAll('m1', 20)
  // Before it is written, so that no checksum can tell.
  damage(rig.member('m2'))
  await rig.putAll('m1', 10)
  await rig.world.settle(rig.member('m2').upkeep.defragment())
  rig.crash('m2')
  rig.restart('m2')
  await t.rejects(rig.up('m2'), /found data inconsistency with peers/)
})

test('a member defragments at start only if enabled and above the threshold', async (t) => {
  for (const [defragmentAtStartBytes, told] of [
    [0, 'nothing'],
    [1, 'starting defragment'],
    [1e12, 'Skipping defragmentation'],
  ] as const) {
    const rig = new SimulatedStore(1, { settings: { defragmentAtStartBytes } })
    await rig.led()
    await rig.world.runFor(100)
    const lines = rig.world.trace.recent(1000).join('\n')
    const found = /starting defragment|Skipping defragmentation/.exec(lines)?.[0] ?? 'nothing'
    t.equal(found, told)
  }
})

test('a lone leader seldom wakes, and sends heartbeats once it has a peer', async (t) => {
  const rig = new SimulatedStore(1, { members: 1 })
  const leader = await rig.led()
  const { world } = rig
  await world.runFor(20_000)
  const before = world.events
  await world.runFor(60_000)
  t.ok(world.events - before < 20, `${world.events - before} events in an idle minute`)

  const { term } = leader.status().raft
  await rig.grow('m1', 'm2')
  const grown = world.events
  await world.runFor(10_000)
  t.ok(world.events - grown > 400, 'both tick, and each heartbeat is answered')
  t.match(rig.member('m2').status().raft, { term, role: 'follower' })
})
