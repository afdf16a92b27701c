import { test, type Test } from 'tap'
import { latin1ToBytes } from '../../../../src/base/index.ts'
import type { RunningMember } from '../../../../src/store/member/index.ts'
import { SimulatedStore } from '../simulated-store.ts'
import { seedsOf } from '../../../harness/seeds.ts'

const FOREVER = new AbortController().signal
const SMALL_LOG = { snapshotCount: 20, snapshotCatchupEntries: 5 }

test('S3: a crash at any point of a defragmentation loses no acknowledged write', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    const faults: string[] = []
    for (let at = 0; at < 120; at += 7) {
      const rig = new SimulatedStore(seed, { members: 1, ...SMALL_LOG })
      await rig.led()
      await rig.putAll('m1', 30)
      for (let put = 0; put < 5; put++) rig.put('m1')
      rig
        .member('m1')
        .upkeep.defragment()
        .catch(() => {})
      await rig.events(at)
      rig.crash('m1')
      rig.restart('m1')
      await rig.up('m1')
      await rig.led()
      for (const fault of await rig.faults('m1')) faults.push(`at ${at}: ${fault}`)
    }
    t.strictSame(faults, [], `seed ${seed}`)
  }
})

test('S4: a crash while compacting up to a delete does not lower the revision', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    for (let at = 0; at < 200; at += 13) {
      const rig = new SimulatedStore(seed, { members: 1 })
      const member = await rig.led()
      await rig.putAll('m1', 20)
      const key = latin1ToBytes('key-1')
      const { world } = rig
      await world.settle(member.propose({ deleteRange: { key } }, FOREVER))
      const { revision } = member.store
      await world.settle(member.propose({ compaction: { revision, physical: false } }, FOREVER))
      await rig.events(at)
      rig.crash('m1')
      rig.restart('m1')
      await rig.up('m1')
      const next = await rig.led()
      await world.settle(next.linearizable())
      t.equal(next.store.revision, revision, `seed ${seed}, after ${at} events`)
      t.equal(next.store.compactRevision, revision)
      await world.settle(next.propose({ put: { key, value: key } }, FOREVER))
      t.equal(next.store.revision, revision + 1)
    }
  }
})

test('S13: a repeatedly partitioned follower converges after back-to-back snapshots', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    for (let gap = 100; gap < 1_700; gap += 400) {
      const rig = new SimulatedStore(seed, SMALL_LOG)
      const { cluster, world } = rig
      await rig.led()
      const leader = cluster.leader() ?? ''
      const away = cluster.names.find((name) => name !== leader) ?? ''
      const others = cluster.names.filter((name) => name !== away)
      for (let round = 0; round < 3; round++) {
        world.partition([[away], others])
        await rig.putAll(leader, 60)
        world.heal()
        await world.runFor(gap)
      }
      t.strictSame(await rig.faults(away), [], `seed ${seed}, ${gap} ms between them`)
      const log = rig.member(away).raftLog
      t.ok(log.firstIndex() > 1, 'it has its state from a snapshot')
      await sameHashes(t, rig)
    }
  }
})

test('S14: a pinned snapshot is unchanged by later writes, compaction and defragment', async (t) => {
  for (const seed of seedsOf(t, 1)) {
    const rig = new SimulatedStore(seed, { members: 1 })
    const member = await rig.led()
    const { world } = rig
    await rig.putAll('m1', 50)
    const pinned = await world.settle(member.pinState())
    const before = await world.settle(textOf(pinned))
    await rig.putAll('m1', 100)
    const { revision } = member.store
    await world.settle(member.propose({ compaction: { revision, physical: false } }, FOREVER))
    await world.settle(member.upkeep.defragment())
    t.equal(await world.settle(textOf(pinned)), before, `seed ${seed}`)
    await world.settle(pinned.close())
  }
})

async function textOf(pinned: Awaited<ReturnType<RunningMember['pinState']>>): Promise<string> {
  const lines: string[] = []
  for await (const slice of pinned.scan({})) {
    for (const [key, value] of slice) {
      lines.push(`${Buffer.from(key).toString('hex')} ${Buffer.from(value).toString('hex')}`)
    }
  }
  return lines.join('\n')
}

async function sameHashes(t: Test, rig: SimulatedStore): Promise<void> {
  const { cluster, world } = rig
  for (const name of cluster.names) await world.settle(rig.member(name).linearizable())
  const hashes = cluster.names.map((name) => rig.member(name).upkeep.hashHistory(0, FOREVER))
  const [first, ...others] = await world.settle(Promise.all(hashes))
  for (const other of others) t.strictSame(other, first, 'all members hold the same')
}
