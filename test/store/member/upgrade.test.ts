import { test } from 'tap'
import {
  assert,
  DiskError,
  latin1ToBytes,
  type MemberDataDisk,
  type DiskWrite,
  type DiskRecordVisitor,
} from '../../../src/base/index.ts'
import { makeCurrent } from '../../../src/store/member/disk/state.ts'
import { openStateStore } from '../../../src/store/member/disk/checksummed-store.ts'
import { SimulatedStore } from './simulated-store.ts'

/** So small that the state cannot be made anew of it. */
const SMALL_LOG = { snapshotCount: 20, snapshotCatchupEntries: 5 }

for (const [format, makeOld] of [
  ['2', withoutSums],
  ['3', withoutOrder],
  ['2, half upgraded to 3 by an earlier Keelson,', halfUpgraded],
] as const) {
  const name = `a member of format ${format} upgrades to the current format despite a crash at any point`
  test(name, async (t) => {
    // A start has some hundred events; each round is killed somewhat later in it.
    for (let events = 1; events < 120; events += 3) {
      const rig = new SimulatedStore(events, {
        members: 1,
        ...SMALL_LOG,
        settings: { mendsDisk: true },
      })
      await rig.led()
      await rig.putAll('m1', 60)
      await rig.world.runFor(1000)
      rig.crash('m1')
      await rig.world.settle(makeOld(rig.cluster.process('m1').disk))
      for (let life = 0; life < 2; life++) {
        rig.restart('m1')
        await rig.events(events)
        rig.crash('m1')
      }
      rig.restart('m1')
      await rig.up('m1')
      await rig.led()
      t.strictSame(await rig.faults('m1'), [], `killed after ${events} events`)
      // All records are where they are looked for.
      await rig.world.settle(rig.member('m1').upkeep.hashState())
    }
  })
}

test('a member repairs a damaged state store that is due for a format upgrade', async (t) => {
  for (const [makeOld, options] of [
    [withoutOrder, {}],
    [withoutOrder, SMALL_LOG],
    [withoutSums, {}],
  ] as const) {
    let isBad = false
    const throughDisk = (disk: MemberDataDisk): MemberDataDisk => {
      const open = disk.open.bind(disk)
      disk.open = (path, visit) =>
        isBad && path === 'state-1'
          ? Promise.reject(new DiskError('damaged', 'a block does not read'))
          : open(path, visit)
      return disk
    }
    const rig = new SimulatedStore(1, { ...options, throughDisk, settings: { mendsDisk: true } })
    await rig.led()
    await rig.putAll('m1', 60)
    await rig.world.runFor(1000)
    rig.crash('m2')
    await rig.world.settle(makeOld(rig.cluster.process('m2').disk))
    isBad = true
    for (let life = 0; life < 2; life++) {
      rig.restart('m2')
      await rig.up('m2')
      await rig.led()
      t.strictSame(await rig.faults('m2'), [])
      rig.crash('m2')
    }
  }
})

/** Writes what is there as format 2 had it: no sums in the state, small files of one plain line. */
async function withoutSums(disk: MemberDataDisk): Promise<void> {
  const writes: DiskWrite[] = []
  const take: DiskRecordVisitor = (key, value) => {
    writes.push({ type: 'put', key: key.slice(), value: value.slice() })
  }
  await (await openStateStore(disk, 'state-1', take)).close()
  await disk.remove('state-1')
  const old = await disk.open('state-1')
  await old.batch(writes, { sync: true })
  await old.close()
  await writeFormat(disk, 2)
  for (const name of ['promises', 'CURRENT', 'CURRENT.copy']) await disk.remove(name)
}

/** As format 3 had it: each record of the state under its own key. */
async function withoutOrder(disk: MemberDataDisk): Promise<void> {
  const store = await openStateStore(disk, 'state-1')
  // What is not in order brings all to their places.
  await store.batch([{ type: 'del', key: latin1ToBytes('v?') }], { sync: true })
  await store.close()
  const old = await disk.open('state-1')
  let moved = 0
  for await (const slice of old.scan({ gte: Uint8Array.of(1), lt: Uint8Array.of(2) })) {
    for (const [key, value] of slice) {
      const back: DiskWrite = { type: 'put', key: key.slice(1), value }
      await old.batch([back, { type: 'del', key }], { sync: true })
      moved += 1
    }
  }
  assert(moved > 0, 'a state has members')
  await old.close()
  await writeFormat(disk, 3)
}

async function halfUpgraded(disk: MemberDataDisk): Promise<void> {
  await withoutOrder(disk)
  await makeCurrent(disk, { path: 'state-1', receivedAt: 0 })
  await writeFormat(disk, 2)
}

async function writeFormat(disk: MemberDataDisk, format: number): Promise<void> {
  const [line = ''] = new TextDecoder().decode(await disk.readFile('member.json')).split('\n')
  const record = JSON.parse(line) as Record<string, unknown>
  await disk.writeFile('member.json', latin1ToBytes(JSON.stringify({ ...record, format })))
  await disk.remove('member.json.copy')
}
