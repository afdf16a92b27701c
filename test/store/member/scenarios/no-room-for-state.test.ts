import { test } from 'tap'
import {
  aroundStore,
  DiskError,
  latin1ToBytes,
  sleep,
  type MemberDataDisk,
} from '../../../../src/base/index.ts'
import type { MemberError } from '../../../../src/store/member/index.ts'
import { SimulatedStore } from '../simulated-store.ts'
import { seedsOf } from '../../../harness/seeds.ts'

const MIB = 1024 * 1024
const OPTIONS = { settings: { mendsDisk: true }, snapshotCount: 20, snapshotCatchupEntries: 5 }

/** What is open takes writes whatever this says: there is room for one state, if not for two. */
interface Device {
  readonly disk: MemberDataDisk
  freeBytes: number
  /** Comes before a store is opened. */
  opening: () => Promise<void>
}

const SOUND = { freeBytes: 10_000 * MIB, opening: async (): Promise<void> => {} }
const noRoom = () => Promise.reject(new DiskError('noSpace', 'no room for another store'))

async function cluster(seed: number) {
  const devices: Device[] = []
  const throughDisk = (disk: MemberDataDisk): MemberDataDisk => {
    const device = { disk, ...SOUND }
    devices.push(device)
    const open = disk.open.bind(disk)
    return Object.assign(disk, {
      freeBytes: async () => device.freeBytes,
      open: (...asked: Parameters<MemberDataDisk['open']>) =>
        device.opening().then(() => open(...asked)),
    })
  }
  const rig = new SimulatedStore(seed, { ...OPTIONS, throughDisk })
  const { world } = rig
  const leader = (await rig.led()).identity.name
  const { names } = rig.cluster
  const [behind = ''] = names.filter((name) => name !== leader)
  await world.runFor(2_000)
  return {
    rig,
    world,
    leader,
    behind,
    devices,
    device: devices[names.indexOf(behind)] as Device,
    /** The follower is cut off until it needs a state. */
    lag: async (): Promise<void> => {
      world.partition([[behind], names.filter((name) => name !== behind)])
      await world.runFor(3_000)
      await rig.putAll(leader, 100)
      await world.runFor(3_000)
      world.heal()
    },
    putAt: (name: string): Promise<string> => {
      const request = { put: { key: latin1ToBytes('other') } }
      const asked = Promise.resolve(rig.member(name).propose(request, { aborted: false }))
      return world.settle(asked.then(() => 'done').catch(({ code }: MemberError) => code))
    },
  }
}

test('S31: a member with no space for a snapshot refuses clients; the leader backs off', async (t) => {
  for (const seed of seedsOf(t, 3)) {
    const { behind, device, lag, leader, putAt, rig, world } = await cluster(seed)
    const full = rig.member(behind)
    await lag()
    // The state fills the disk before it fails.
    device.opening = async () => {
      device.freeBytes = MIB
      await sleep(world.clock, 1_500)
      device.freeBytes = 500 * MIB
      return noRoom()
    }
    await world.runFor(60_000)
    const sends = world.trace.recent(Infinity).filter((line) => line.includes('sending database'))
    t.ok(sends.length > 1 && sends.length < 12, `seed ${seed}: sent ${sends.length} times`)
    await t.rejects(world.settle(full.linearizable()), { code: 'stopped' })
    t.equal(await putAt(behind), 'stopped')
    t.equal(await putAt(leader), 'done', 'it has raised no alarm')
    Object.assign(device, SOUND)
    await world.runFor(13_000)
    t.ok(rig.member(behind) === full, 'it has not started anew')
    t.strictSame(await rig.faults(behind), [])
    t.equal(await putAt(behind), 'done')
  }
})

test('S31: a NOSPACE alarm clears by itself even if its member applies it late', async (t) => {
  for (const seed of seedsOf(t, 3)) {
    const { behind, devices, leader, putAt, rig, world } = await cluster(seed)
    const alarms = () => rig.member(leader).status().alarms.length
    // Once the reserve is written, a look at the room does not wait for the disk.
    await world.runFor(12_000)
    rig.cluster.process(behind).disk.hang(15_000)
    for (const each of devices) each.freeBytes = 10 * MIB
    await world.runUntil(() => alarms() > 0, 5_000)
    await world.runFor(1_000)
    for (const each of devices) each.freeBytes = SOUND.freeBytes
    await world.runFor(10_000)
    t.equal(alarms(), 1, `seed ${seed}`)
    await world.runFor(7_000)
    t.equal(await putAt(leader), 'done')
  }
})

test('S31: low disk space blocks writes only while members with space lack a quorum', async (t) => {
  for (const seed of seedsOf(t, 2)) {
    const { behind, device, devices, leader, putAt, rig, world } = await cluster(seed)
    const third = rig.cluster.names.find((name) => name !== leader && name !== behind) ?? ''
    const leaders = devices[rig.cluster.names.indexOf(leader)] as Device
    const expect = async (outcome: string, why: string): Promise<void> => {
      await world.runFor(8_000)
      t.strictSame([await putAt(leader), await putAt(behind)], [outcome, outcome], why)
    }
    device.freeBytes = 10 * MIB
    await expect('done', `seed ${seed}: one disk is low`)
    leaders.freeBytes = 10 * MIB
    await expect('noSpace', 'two are')
    leaders.freeBytes = SOUND.freeBytes
    await expect('done', 'one has room again')
    rig.crash(third)
    await expect('noSpace', 'the quorum needs the low one')
  }
})

test('a snapshot that fails after a long disk hang is retried promptly', async (t) => {
  const { behind, device, lag, rig, world } = await cluster(1)
  await lag()
  device.opening = async () => {
    Object.assign(device, SOUND)
    await sleep(world.clock, 120_000)
    throw new DiskError('io', 'the device has failed')
  }
  await world.runFor(132_000)
  t.equal(rig.member(behind).store.revision, rig.revision)
})

test('S31: a received snapshot is deleted if the disk has no space to finish it', async (t) => {
  const { device, lag, world } = await cluster(1)
  await lag()
  let opens = 0
  const open = device.disk.open.bind(device.disk)
  device.disk.open = async (...asked) => {
    const store = await open(...asked)
    opens += 1
    return aroundStore(store, {
      batch: (writes, options) => (options.sync ? noRoom() : store.batch(writes, options)),
    })
  }
  await world.runFor(30_000)
  const states = (await world.settle(device.disk.list(''))).filter((name) =>
    name.startsWith('state'),
  )
  t.ok(opens > 1)
  t.strictSame(states, ['state-1'])
})
