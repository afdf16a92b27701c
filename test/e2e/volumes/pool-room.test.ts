// Room in the pool of replicated volumes, and what a replica accepts, on real btrfs.
import { createReadStream, statSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { test, type Test } from 'tap'
import { BtrfsVolumeEngine } from '../../../src/kube/addons/local-volumes/engines/btrfs-files.ts'
import type { VolumeReplicaClient } from '../../../src/kube/addons/local-volumes/engines/volume-files.ts'
import { pointsOf } from '../../../src/kube/addons/local-volumes/pool/btrfs-volume-snapshots.ts'
import { findProgram, realClock, runProgram } from '../../../src/os/index.ts'
import { inMountNamespace, scratchDir } from '../../kube/node/volumes/start-volumes.ts'
import { MIB, open, sh, volumeCapabilities } from './open-driver.ts'

const skip = !findProgram('btrfs') && 'needs btrfs'
const { signal } = new AbortController()
const write = (file: string, mebibytes: number): string =>
  `dd if=/dev/urandom of=${file} bs=1M count=${mebibytes} conv=notrunc,fsync status=none`

function peerOf(replica: BtrfsVolumeEngine): VolumeReplicaClient {
  return {
    sentBytes: 0,
    call: (request) => replica.serve(request, signal),
    async pipe(request, { from }) {
      // Node discards the output of a program that has ended, unless it has a reader by then.
      const pipes = { from: from.pipe(new PassThrough()), to: new PassThrough().resume() }
      await replica.serve(request, signal, pipes)
    },
  }
}

/** A volume in one pool, and its replica in another. */
async function pair(t: Test, mebibytes: number, replicaMebibytes = mebibytes) {
  const dir = scratchDir(t)
  const [here, there] = [await open(join(dir, 'a')), await open(join(dir, 'b'))]
  const { id, data } = await here.create('v', {}, mebibytes * MIB)
  const primary = new BtrfsVolumeEngine(here.storage, id, () => 0)
  const replica = new BtrfsVolumeEngine(there.storage, id, () => 0)
  await replica.prepare(replicaMebibytes * MIB)
  const send = () => primary.send(peerOf(replica), undefined, signal)
  const failOver = async (): Promise<string> => {
    await replica.open({ type: 'copy' }, { epoch: 'e2', past: [] }, mebibytes * MIB)
    return there.storage.volumes.dataDir(id)
  }
  return { dir, here, there, id, data, primary, replica, send, failOver }
}

/** A pool of a fixed size. */
async function device(t: Test, mebibytes: number) {
  const dir = scratchDir(t)
  const path = (await sh(dir, `truncate -s ${mebibytes}M disk; losetup -f --show disk`)).trim()
  t.teardown(() => runProgram(['losetup', '-d', path]))
  return open(join(dir, 'driver'), path)
}

inMountNamespace(() => {
  void test(
    "NodeGetVolumeStats reports a btrfs volume's usage against its quota",
    { skip },
    async (t) => {
      const dir = scratchDir(t)
      const { create, csi } = await open(join(dir, 'driver'))
      const { id: volumeId, data } = await create('v', {}, 32 * MIB)
      const volumePath = join(dir, 'mount')
      const volumeCapability = volumeCapabilities[0]
      await csi.call('NodePublishVolume', { volumeId, targetPath: volumePath, volumeCapability })
      await sh(data, 'head -c 24M /dev/urandom >file')
      const { usage: [bytes] = [] } = await csi.call('NodeGetVolumeStats', { volumeId, volumePath })
      const { total = 0, used = 0, available = 0 } = bytes ?? {}
      t.strictSame(
        [total, used, available].map((one) => Math.round(one / MIB)),
        [32, 24, 8],
      )
    },
  )

  void test(
    'repeated overwrites prune snapshot history, so every claim can still be filled',
    { skip },
    async (t) => {
      const { dir, here, data, primary, send } = await pair(t, 200)
      const quiet = await here.create('quiet', {}, 100 * MIB)
      await sh(data, write('file', 90))
      for (let time = 1; time <= 11; time++) {
        await primary.remember(time)
        if (time % 4 === 0) await send()
        await sh(data, write('file', 90))
      }
      await t.resolves(sh(quiet.data, write('file', 95)), 'the neighbour can fill its claim')
      await t.resolves(sh(data, write('more', 95)), 'and so can the volume')
      t.equal((await primary.survey()).history?.at(-1), 11)
      t.equal(statSync(join(dir, 'a/pool.img')).size, (384 + 600) * MIB)
    },
  )

  void test(
    'snapshots and set-aside volume data reserve their own space in the btrfs pool',
    { skip },
    async (t) => {
      const { create, csi, storage } = await device(t, 400)
      const { id, data } = await create('v', {}, 150 * MIB)
      await sh(data, write('file', 100))
      const snapshot = (name: string) => csi.call('CreateSnapshot', { name, sourceVolumeId: id })
      const { snapshot: first } = await snapshot('first')
      await t.rejects(snapshot('second'), { code: 'ResourceExhausted', message: /it needs 100 MB/ })
      await csi.call('DeleteSnapshot', { snapshotId: first?.snapshotId })
      await storage.volumes.setAside(id)
      await t.rejects(create('next', {}, 100 * MIB), { code: 'ResourceExhausted' })
      await new BtrfsVolumeEngine(storage, id, () => 0).removeAside()
      await sh(storage.pool.dir, 'btrfs filesystem sync .; btrfs subvolume sync .')
      await t.resolves(create('next', {}, 100 * MIB))
    },
  )

  void test(
    "a deleted claim's volume reserves only the pool space that its files use",
    { skip },
    async (t) => {
      const { create, storage } = await device(t, 400)
      const { id, data } = await create('old', {}, 200 * MIB)
      await sh(data, write('file', 10))
      await t.rejects(create('new', {}, 200 * MIB), { code: 'ResourceExhausted' })
      storage.pool.setUnclaimed(id, true)
      await t.resolves(create('new', {}, 200 * MIB))
    },
  )

  void test(
    'a full btrfs pool drops the base snapshot kept for an offline replica',
    { skip },
    async (t) => {
      const { create, storage } = await device(t, 400)
      const { id, data } = await create('v', {}, 250 * MIB)
      let skewMs = 0
      const clock = { ...realClock, now: () => realClock.now() + skewMs }
      const files = new BtrfsVolumeEngine(
        { ...storage, deps: { ...storage.deps, clock } },
        id,
        () => 0,
      )
      const replica = new BtrfsVolumeEngine((await open(scratchDir(t))).storage, id, () => 0)
      await replica.prepare(250 * MIB)
      await sh(data, write('file', 100))
      await files.send(peerOf(replica), undefined, signal)
      await sh(data, write('file', 100))
      skewMs = 60_000
      for (const _ of [1, 2]) await files.forget(undefined)
      await t.resolves(sh(data, write('more', 140)))
      await sh(data, 'rm more; echo new >state')
      await t.resolves(files.send(peerOf(replica), undefined, signal), 'it then gets the whole')
    },
  )

  void test("sparse files stay sparse in a volume's replica", { skip }, async (t) => {
    const { data, send, failOver } = await pair(t, 64)
    // A log is truncated while its writer keeps its offset.
    for (const round of [0, 1, 2, 3, 4]) {
      await sh(data, `: >log; ${write('log', 30)} seek=${30 * round}`)
      await send()
    }
    await sh(data, 'head -c 1000000 /dev/zero >zeros; sync -f .')
    await send()
    const describe = "md5sum *; stat -c '%n %s %y' *"
    const copy = await failOver()
    t.equal(await sh(copy, describe), await sh(data, describe))
    t.equal(await sh(copy, 'du -m log'), '30\tlog\n')
    await t.resolves(sh(copy, write('new', 30)))
    await t.rejects(sh(copy, write('more', 10)), /quota exceeded/)
  })

  void test(
    "a promoted replica keeps the volume's free space although its files are uncompressed",
    { skip },
    async (t) => {
      const { data, send, failOver } = await pair(t, 32)
      // The replica cannot know that these were compressed.
      await sh(data, 'touch text; chattr +c text; yes | head -c 40M >>text; sync -f .')
      await sh(data, 'chattr -c text')
      await send()
      const copy = await failOver()
      await t.resolves(sh(copy, write('new', 25)))
      await t.rejects(sh(copy, write('more', 10)), /quota exceeded/)
    },
  )

  void test('a volume replica rejects a transfer that exceeds its quota', { skip }, async (t) => {
    const { data, send, replica } = await pair(t, 100, 8)
    await sh(data, write('file', 80))
    await t.rejects(send(), /quota exceeded/)
    t.equal((await replica.survey()).has, undefined)
  })

  void test(
    "a replica rejects a btrfs stream based on another volume's snapshots",
    { skip },
    async (t) => {
      const { here, there, id, data, send } = await pair(t, 8)
      await sh(data, write('file', 1))
      await send()
      const other = new BtrfsVolumeEngine(there.storage, 'btrfs_other', () => 0)
      await other.prepare(8 * MIB)
      const points = pointsOf(here.storage.pool, id)
      const known = points.pathOf((await points.list())[0] ?? { name: '' })
      const name = '2-2-00000000-transfer'
      await sh(here.storage.pool.dir, `btrfs subvolume snapshot -r '${data}' ${name}`)
      const offer = async (flags: string, as = name) => {
        await sh(here.storage.pool.dir, `btrfs -q send ${flags} -f stream ${name}`)
        const from = createReadStream(join(here.storage.pool.dir, 'stream'))
        return other.serve({ verb: 'receive', args: { name: as } }, signal, {
          from,
          to: new PassThrough(),
        })
      }
      await t.rejects(offer(`-p '${known}'`), /refers to the files of another volume/)
      await t.rejects(offer('', '3-3-00000000-transfer'), /does not begin with the snapshot/)
      await t.resolves(offer(''))
    },
  )

  void test(
    'a subvolume created by a pod is replicated and counts toward the quota',
    { skip },
    async (t) => {
      const { here, data, send, failOver } = await pair(t, 32)
      await sh(data, 'mkdir a; btrfs subvolume create a/b; btrfs subvolume create a/b/c')
      await sh(data, write('a/b/c/file', 20))
      await send()
      await sh(data, 'echo later >a/b/c/state')
      await send()
      await here.storage.pool.commit()
      t.equal(Math.round((await here.storage.pool.usageOf(data)).usedBytes / MIB), 20)
      const sums = 'md5sum a/b/c/*'
      t.equal(await sh(await failOver(), sums), await sh(data, sums))
      await t.rejects(sh(data, write('a/b/more', 15)), /quota exceeded/)
    },
  )

  void test(
    "replication does not follow a symlink that mimics a subvolume's non-UTF-8 path",
    { skip },
    async (t) => {
      const { here, data, send } = await pair(t, 32)
      const outside = scratchDir(t)
      // The byte 0xff is read as U+FFFD.
      await sh(data, `a=$(printf '\\377'); mkdir "$a"; btrfs subvolume create "$a/b"`)
      await sh(data, `mkdir '${outside}/b'; ln -s '${outside}' '\uFFFD'`)
      await t.rejects(send(), /whose path is not UTF-8/)
      t.equal(await sh(outside, 'ls'), 'b\n', 'nothing outside the volume is touched')
      await here.storage.pool.usageOf(data)
      await t.rejects(sh(data, `cd "$(printf '\\377')/b"; ${write('file', 40)}`), /quota exceeded/)
    },
  )

  void test(
    "a node creates a new btrfs pool after the pool's image file was deleted",
    { skip },
    async (t) => {
      const dir = scratchDir(t)
      await (await open(join(dir, 'driver'))).create('old')
      await sh(dir, 'umount driver/pool; rm driver/pool.img')
      const { create, storage } = await open(join(dir, 'driver'))
      t.strictSame(await storage.volumes.list(), [])
      await t.resolves(create('new'))
    },
  )

  void test(
    'a btrfs pool detects that its image file is missing and keeps serving its volumes',
    { skip },
    async (t) => {
      const { dir, here, data, send, failOver } = await pair(t, 8)
      const image = join(dir, 'a/pool.img')
      const { pool } = here.storage
      t.equal(pool.lostImage(), undefined)
      await sh(dir, 'mv a/pool.img moved')
      t.equal(pool.lostImage(), image)
      await sh(dir, 'mv moved a/pool.img')
      t.equal(pool.lostImage(), undefined, 'it has come back')
      await sh(dir, 'touch other; mv other a/pool.img')
      t.equal(pool.lostImage(), image, 'another file does not stand in for it')
      await sh(dir, 'rm a/pool.img')
      await t.rejects(here.create('new'), /the pool's image .* is gone/)
      await pool.tend()

      const { storage } = await open(join(dir, 'a'))
      t.equal((await storage.volumes.list()).length, 1, 'the next agent has the volume too')
      t.equal(storage.pool.lostImage(), image)
      await sh(data, 'echo rows >file')
      await send()
      t.equal(await sh(await failOver(), 'cat file'), 'rows\n')
    },
  )

  void test(
    'a new pool image is not confused with a deleted, still mounted one at the same path',
    { skip },
    async (t) => {
      const dir = scratchDir(t)
      const { file } = await (await open(join(dir, 'driver'))).create('old')
      await sh(dir, `echo rows >'${file}'; rm driver/pool.img driver/pool-source`)
      await t.rejects((await open(join(dir, 'driver'))).create('new'), /another file system/)
      await sh(dir, 'mkdir kept; mount --move driver/pool kept')
      const { create, storage } = await open(join(dir, 'driver'))
      await create('new')
      t.strictSame(
        (await storage.volumes.list()).map(([id]) => id),
        ['btrfs_new'],
      )
      t.match(
        await sh(dir, 'btrfs inspect-internal dump-super driver/pool.img'),
        /sectorsize\s+4096/,
      )
      await sh(dir, 'umount driver/pool')
      t.equal(await sh(dir, 'losetup -j driver/pool.img'), '', 'its device goes with the mount')
    },
  )
})
