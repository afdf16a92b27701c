import {
  chmodSync,
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { SILENT_LOG } from '../../../../src/base/index.ts'
import { openLocalDriver } from '../../../../src/kube/addons/local-volumes/driver.ts'
import { PodCgroupFreezer } from '../../../../src/kube/addons/local-volumes/pod-cgroup-freezer.ts'
import { mountsOf, podOf } from '../../../../src/kube/addons/local-volumes/mounts.ts'
import { NODE_KEY } from '../../../../src/kube/addons/local-volumes/names.ts'
import { inProcess } from '../../../../src/kube/csi-protocol/driver.ts'
import type { CreateVolumeRequest } from '../../../../src/kube/csi-protocol/generated/messages.ts'
import { parseMountTable, realClock as clock } from '../../../../src/os/index.ts'
import { temporaryDir } from '../../../harness/processes.ts'
import { until } from '../../../harness/until.ts'

const accessMode = { mode: 'SINGLE_NODE_WRITER' } as const
const volumeCapabilities = [{ mount: {}, accessMode }]

async function open(t: Test, dir = join(temporaryDir(t), 'driver')) {
  const deps = { clock, log: SILENT_LOG }
  const csi = inProcess(await openLocalDriver({ nodeName: 'a', dir, deps }))
  const create = async (name: string, more: CreateVolumeRequest = {}) =>
    (await csi.call('CreateVolume', { name, volumeCapabilities, ...more })).volume
  const path = (volume: string, file = '') => join(dir, 'volumes', volume, 'data', file)
  return { csi, dir, create, path }
}

void test('the local CSI driver creates a volume once and keeps it across a restart', async (t) => {
  const { create, csi, dir, path } = await open(t)
  const capacityRange = { requiredBytes: 100 }
  const [one, other] = await Promise.all([1, 2].map(() => create('v', { capacityRange })))
  t.same(one, {
    volumeId: 'v',
    capacityBytes: 100,
    accessibleTopology: [{ segments: { [NODE_KEY]: 'a' } }],
  })
  t.same(other, one)
  t.equal(statSync(path('v')).mode & 0o777, 0o777, "a container's user can write it")
  t.equal(statSync(join(dir, 'volumes')).mode & 0o777, 0o700, "the host's users cannot reach it")
  writeFileSync(path('v', 'file'), 'kept')
  for (const requiredBytes of [300, 200]) {
    const grown = await csi.call('ControllerExpandVolume', {
      volumeId: 'v',
      capacityRange: { requiredBytes },
    })
    t.equal(grown.capacityBytes, 300)
  }

  mkdirSync(join(dir, 'scratch/new-killed/data'), { recursive: true })
  const next = await open(t, dir)
  t.match(await next.create('v', { capacityRange }), { capacityBytes: 300 })
  t.equal(readFileSync(path('v', 'file'), 'utf8'), 'kept')
  await until('the unfinished volume is gone', () => !existsSync(join(dir, 'scratch/new-killed')))
  await Promise.all([1, 2].map(() => next.csi.call('DeleteVolume', { volumeId: 'v' })))
  t.same([...readdirSync(join(dir, 'volumes')), ...readdirSync(join(dir, 'scratch'))], [])
})

void test('no volume name or ID lets the local CSI driver escape its data directory', async (t) => {
  const { create, csi, dir } = await open(t)
  mkdirSync(join(dir, 'other/data'), { recursive: true })
  writeFileSync(join(dir, 'other/record.json'), '{"capacityBytes":1}')
  for (const id of ['../other', `${dir}/other`, '..', '.', 'a\0b', 'x'.repeat(5000)]) {
    await csi.call('DeleteVolume', { volumeId: id })
    await csi.call('DeleteSnapshot', { snapshotId: id })
    const notFound = { code: 'NotFound' }
    await t.rejects(csi.call('CreateSnapshot', { name: 's', sourceVolumeId: id }), notFound)
    await t.rejects(
      create('c', { volumeContentSource: { snapshot: { snapshotId: id } } }),
      notFound,
    )
    const target = { targetPath: join(dir, 'target'), volumeCapability: { mount: {}, accessMode } }
    await t.rejects(csi.call('NodePublishVolume', { volumeId: id, ...target }), notFound)
    t.match((await create(id))?.volumeId, /^_[0-9a-f]{40}$/)
  }
  t.same(readdirSync(dir), ['other', 'scratch', 'snapshots', 'volumes'])
  t.same(readdirSync(join(dir, 'other')), ['data', 'record.json'])
})

void test('the local CSI driver rejects an unsupported CreateVolume request with the reason', async (t) => {
  const { create, dir } = await open(t)
  const cases: readonly [CreateVolumeRequest, string, RegExp][] = [
    [{ volumeCapabilities: [{ block: {}, accessMode }] }, 'InvalidArgument', /Block/],
    [{ volumeCapabilities: [{ mount: { fsType: 'xfs' }, accessMode }] }, 'InvalidArgument', /type/],
    [
      { volumeCapabilities: [{ mount: {}, accessMode: { mode: 'MULTI_NODE_MULTI_WRITER' } }] },
      'InvalidArgument',
      /ReadWriteOnce.*NFS server/,
    ],
    [
      { volumeCapabilities: [{ mount: { mountFlags: ['ro,remount'] }, accessMode }] },
      'InvalidArgument',
      /"ro,remount"/,
    ],
    [{ parameters: { path: '/' } }, 'InvalidArgument', /parameter "path"/],
    [{ capacityRange: { requiredBytes: 2, limitBytes: 1 } }, 'OutOfRange', /limit of 1/],
    [
      { accessibilityRequirements: { requisite: [{ segments: { [NODE_KEY]: 'b' } }] } },
      'ResourceExhausted',
      /node a/,
    ],
  ]
  for (const [request, code, message] of cases)
    await t.rejects(create('v', request), { code, message })
  t.same(readdirSync(join(dir, 'volumes')), [])
})

void test("a local volume's snapshot keeps file modes and links, and outlives the volume", async (t) => {
  const { create, csi, path } = await open(t)
  await create('v', { capacityRange: { requiredBytes: 100 } })
  writeFileSync(path('v', 'file'), 'before')
  chmodSync(path('v', 'file'), 0o604)
  linkSync(path('v', 'file'), path('v', 'hard'))
  symlinkSync('/nowhere', path('v', 'soft'))
  const take = () => csi.call('CreateSnapshot', { name: 's', sourceVolumeId: 'v' })
  const taken = await take()
  t.match(taken.snapshot, { snapshotId: 's', sizeBytes: 100, readyToUse: true })
  writeFileSync(path('v', 'file'), 'after')
  await csi.call('DeleteVolume', { volumeId: 'v' })
  t.same(await take(), taken)

  const volumeContentSource = { snapshot: { snapshotId: 's' } }
  const small = { volumeContentSource, capacityRange: { limitBytes: 99 } }
  await t.rejects(create('r', small), { code: 'OutOfRange' })
  await Promise.all([
    create('r', { volumeContentSource }),
    csi.call('DeleteSnapshot', { snapshotId: 's' }),
  ])
  t.equal(readFileSync(path('r', 'file'), 'utf8'), 'before', 'a deletion waits for the restore')
  t.match(statSync(path('r', 'hard')), { nlink: 2, mode: 0o100604 })
  t.equal(readlinkSync(path('r', 'soft')), '/nowhere')
  await t.rejects(create('r'), { code: 'AlreadyExists' })
})

test('the pods that use a local volume are found from the mount table', (t) => {
  const table = parseMountTable(
    [
      '1 0 8:1 / / rw - ext4 /dev/a rw',
      '2 1 8:2 /my\\040node /var/lib rw - ext4 /dev/b rw',
      '3 2 8:2 /my\\040node/v/data /var/lib/pods/a-1/volumes/x rw - ext4 /dev/b rw',
      '4 2 8:2 /my\\040node/v/data/part /var/lib/pods/b-2/volume-subpaths/x ro - ext4 /dev/b rw',
      '5 2 8:2 /my\\040node/v/data2 /var/lib/pods/c-3/volumes/x rw - ext4 /dev/b rw',
      '6 2 8:1 /my\\040node/v/data /var/lib/pods/d-4/volumes/x rw - ext4 /dev/a rw',
      '7 1 8:2 /my\\040node/v/data /mnt rw - ext4 /dev/b rw',
    ].join('\n'),
  )
  t.strictSame(mountsOf(table, '/var/lib/v/data').map(podOf), ['a-1', 'b-2', undefined])
  t.end()
})

void test('the cgroup v2 freezer thaws pods after an error, a process exit or a restart', async (t) => {
  const root = temporaryDir(t)
  const pod = join(root, 'kubepods.slice/kubepods-burstable.slice/kubepods-burstable-poda_1.slice')
  mkdirSync(pod, { recursive: true })
  writeFileSync(join(root, 'cgroup.controllers'), '')
  writeFileSync(join(pod, 'cgroup.events'), 'populated 1\nfrozen 1\n')
  const state = (): string => readFileSync(join(pod, 'cgroup.freeze'), 'utf8')
  const newFreezer = () => new PodCgroupFreezer(clock, join(root, 'frozen'), root)
  const freezer = newFreezer()
  const look = async (): Promise<string> => state()
  t.same(await Promise.all([1, 2].map(() => freezer.whileFrozen(['a-1'], look))), ['1', '1'])
  await t.rejects(
    freezer.whileFrozen(['a-1'], () => Promise.reject(new Error('full'))),
    /full/,
  )
  t.equal(state(), '0')
  await t.rejects(freezer.whileFrozen(['a-1', 'b-2'], look), /pod b-2 .* no cgroup/)

  const others = process.listeners('exit')
  await freezer.whileFrozen(['a-1'], async () => {
    for (const listener of process.listeners('exit')) if (!others.includes(listener)) listener(0)
    t.equal(state(), '0', 'a process that exits thaws')
  })
  t.equal(process.listenerCount('exit'), others.length)

  const interrupted = freezer.whileFrozen(['a-1'], async () => {
    newFreezer().thaw()
    t.equal(state(), '0', 'the next process thaws')
    writeFileSync(join(pod, 'cgroup.events'), 'populated 1\nfrozen 0\n')
  })
  await t.rejects(interrupted, { code: 'Aborted' }, 'a copy of a running pod does not count')
})
