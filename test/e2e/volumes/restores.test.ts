// A restore on a node, with a repository, a disk or a restic that is not as it should be.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { SILENT_LOG, sleep, type Clock } from '../../../src/base/index.ts'
import { idOf, listSaved, restic } from '../../../src/kube/addons/local-volumes/backups/restic.ts'
import { writeSums } from '../../../src/kube/addons/local-volumes/backups/sums.ts'
import {
  saveVolumes,
  type VolumeBackupTransferDeps,
} from '../../../src/kube/addons/local-volumes/backups/transfer.ts'
import { makeEmptyData } from '../../../src/kube/addons/local-volumes/volume-folder-store.ts'
import {
  restoredBytes,
  restoreVolume,
} from '../../../src/kube/addons/local-volumes/restores/from-backup.ts'
import { RestorePointServer } from '../../../src/kube/addons/local-volumes/restores/point-server.ts'
import { adoptStaged } from '../../../src/kube/addons/local-volumes/staging.ts'
import { openStorage } from '../../../src/kube/addons/local-volumes/storage.ts'
import { addVolume } from '../../../src/kube/addons/local-volumes/volumes.ts'
import { findProgram, realClock, runProgram } from '../../../src/os/index.ts'
import { until } from '../../harness/until.ts'
import { inMountNamespace, scratchDir } from '../../kube/node/volumes/start-volumes.ts'

const MIB = 1 << 20
const skip = ['btrfs', 'restic'].some((one) => !findProgram(one)) && 'needs btrfs and restic'
const sh = (cwd: string, script: string) => runProgram(['sh', '-ec', script], { cwd })
const { signal } = new AbortController()
const LARGEST_PACK = 'ls -S $(find data -type f) | head -n 1'
const sparse = (mebibytes: number) => `dd if=/dev/urandom of=disk bs=1M seek=${mebibytes} count=1`

/** A backup of what `script` makes, and a node whose volume has other files. */
async function setUp(t: Test, volume: string, script: string, afterSums = ':') {
  const dir = scratchDir(t)
  const source = join(dir, 'source')
  mkdirSync(join(source, 'data'), { recursive: true })
  await sh(join(source, 'data'), script)
  await writeSums(source, signal)
  await sh(join(source, 'data'), afterSums)
  const repository = { url: join(dir, 'repository'), password: 'x' }
  await restic(repository, ['init'])
  const tags = [`--tag=volume=${volume}`, '--tag=backup=b']
  await restic(repository, ['backup', ...tags, 'data', 'sums'], { cwd: source })
  const snapshot = (await listSaved(repository))[0]?.id
  if (!volume.startsWith('btrfs_'))
    await sh(dir, 'mkdir driver; mount -t tmpfs -o size=40M x driver')
  const deps = { clock: realClock, log: SILENT_LOG }
  const storage = await openStorage({ nodeName: 'a', dir: join(dir, 'driver'), deps })
  const capacityBytes = 16 * MIB
  await addVolume(storage, volume, { capacityBytes }, (data) => makeEmptyData(storage.pool, data))
  const present = join(storage.volumes.dataDir(volume), 'rows')
  writeFileSync(present, 'present')
  const order = { type: 'restore', id: '1', token: 't', volume, capacityBytes, snapshot } as const
  const restore = (password = 'x') =>
    restoreVolume({ storage, signal } as VolumeBackupTransferDeps, {
      ...order,
      repository: { ...repository, password },
    })
  const fails = async (cause: RegExp, password?: string): Promise<void> => {
    await t.rejects(restore(password), cause)
    t.equal(readFileSync(present, 'utf8'), 'present')
    t.equal(await sh(storage.dir, 'find . -path "*/staged/*" -o -path "*/scratch/*"'), '')
  }
  return { repository, restore, fails, staged: storage.staged.dataDir(volume) }
}

/** Puts a restic on the PATH that lacks `--sparse`, as that of Debian 12 does. */
function useOldRestic(t: Test): void {
  const bin = scratchDir(t)
  const script = `#!/bin/sh
    case "$*" in
      *--sparse*) echo 'unknown flag: --sparse' >&2; exit 1 ;;
      *--help*) exit ;;
    esac
    exec '${findProgram('restic')}' "$@"`
  writeFileSync(join(bin, 'restic'), script, { mode: 0o755 })
  const { PATH } = process.env
  process.env['PATH'] = `${bin}:${PATH}`
  t.teardown(() => void (process.env['PATH'] = PATH))
}

inMountNamespace(() => {
  void test(
    'a restore with a wrong password or damaged repository leaves the volume unchanged',
    { skip },
    async (t) => {
      const { repository, fails } = await setUp(t, 'v', 'head -c 3000000 /dev/urandom >rows')
      await fails(/wrong password/, 'y')
      const pack = join(repository.url, (await sh(repository.url, LARGEST_PACK)).trim())
      const bytes = readFileSync(pack)
      bytes.writeUInt8(bytes.readUInt8(1000) ^ 1, 1000)
      await sh(repository.url, `chmod u+w '${pack}'`)
      writeFileSync(pack, bytes)
      await fails(/^the backup is damaged or partly deleted: .*ciphertext/)
      await sh(repository.url, `rm '${pack}'`)
      await fails(/^the backup is damaged or partly deleted: /)
    },
  )

  void test(
    'a volume restore fails if the files do not match their checksums',
    { skip },
    async (t) => {
      const { fails } = await setUp(t, 'v', 'echo saved >rows', 'echo other >rows')
      await fails(/differ from those that were saved: \/rows has other content/)
    },
  )

  void test(
    'a volume restore fails rather than use the disk space that pods need',
    { skip },
    async (t) => {
      for (const megabytes of [38, 60]) {
        const { fails } = await setUp(t, 'v', `head -c ${megabytes}000000 /dev/urandom >rows`)
        await fails(/the disk of the node a has too little room: the files need more than 3\d MB/)
      }
    },
  )

  void test('a volume restore keeps a sparse file sparse', { skip }, async (t) => {
    const { restore, fails, staged } = await setUp(t, 'btrfs_v', sparse(1023))
    t.match(await restore(), { outcome: 'restored' })
    await t.resolves(sh(staged, 'head -c 8000000 /dev/urandom >more; sync more'), 'and has room')
    useOldRestic(t)
    await fails(/too little room.*writes the holes of sparse files as zeros, so install 0.15/)
  })

  void test(
    'a restored or copied volume with reflinked files keeps its free space',
    { skip },
    async (t) => {
      const dir = scratchDir(t)
      const deps = { clock: realClock, log: SILENT_LOG }
      const storage = await openStorage({ nodeName: 'a', dir: join(dir, 'driver'), deps })
      const volume = 'btrfs_v'
      const capacityBytes = 32 * MIB
      const repository = { url: join(dir, 'repository'), password: 'x' }
      await restic(repository, ['init'])
      await addVolume(storage, volume, { capacityBytes }, (data) =>
        makeEmptyData(storage.pool, data),
      )
      // More than the pool of a claim of this size holds.
      const clones = 'for i in $(seq 60); do cp --reflink=always first clone-$i; done'
      const script = `head -c 8M /dev/urandom >first; sync first; ${clones}; ln first link`
      await sh(storage.volumes.dataDir(volume), script)
      const host = { storage, signal, pods: () => [] } as unknown as VolumeBackupTransferDeps
      const repositoryId = await idOf(repository, signal)
      const save = { type: 'save', id: '1', backup: 'b', volumes: [volume], repositoryId } as const
      t.match(await saveVolumes(host, { ...save, repository }), [{ outcome: 'saved' }])
      const [{ id: snapshot, bytes } = {}] = await listSaved(repository)
      t.equal(bytes, 61 * 8 * MIB, 'a hard link takes no room')
      const takesWritesAsBefore = async (data: string, what: string): Promise<void> => {
        await t.resolves(sh(data, 'head -c 16M /dev/urandom >more; sync more'), what)
        await t.rejects(sh(data, 'head -c 16M /dev/urandom >most; sync most'), /quota exceeded/)
        await sh(data, 'rm more most')
      }
      const order = { type: 'restore', id: '2', volume, capacityBytes, snapshot, bytes } as const
      const result = await restoreVolume(host, { ...order, repository, token: 't' })
      t.ok(result.outcome === 'restored' && (result.limitBytes ?? 0) > 61 * 8 * MIB)
      await adoptStaged(storage, volume, 't', { epoch: 'p/2', past: [] })
      await takesWritesAsBefore(storage.volumes.dataDir(volume), 'in place')

      const to = { volume: 'btrfs_copy', capacityBytes }
      const copy = { type: 'copy', id: '3', point: { kind: 'files', volume }, to } as const
      await storage.pool.commit()
      // The server remembers a copy for minutes, and its timer would keep this process alive.
      const after: Clock['after'] = (ms, run) => realClock.after(Math.min(ms, 5000), run)
      const clock = Object.assign(Object.create(realClock) as Clock, { after })
      const server = new RestorePointServer({ ...storage, deps: { ...deps, clock } }, signal)
      await until('the point is copied', async () => {
        const answer = await server.answer(copy)
        return 'isDone' in answer && answer.isDone
      })
      await takesWritesAsBefore(storage.volumes.dataDir(to.volume), 'as a copy of that volume')
    },
  )

  void test(
    "a volume restore's progress counts only the files being restored",
    { skip },
    async (t) => {
      const { restore, staged } = await setUp(t, 'v', 'echo apples >rows')
      const restoring = restore()
      const seen: number[] = []
      await until('the restore has begun', async () => {
        return (
          (await sh(
            staged.replace(/staged.*/, ''),
            'find . -path "*/scratch/*" -o -path "*/staged/*"',
          )) !== ''
        )
      })
      await sleep(realClock, 200)
      await sh(staged.replace(/staged.*/, ''), 'head -c 8M /dev/urandom >of-a-neighbour')
      for (let isDone = false; !isDone;) {
        seen.push((await restoredBytes('v')) ?? 0)
        isDone = await Promise.race([restoring.then(Boolean), sleep(realClock, 50).then(Boolean)])
      }
      t.ok(seen.length > 3 && Math.max(...seen) < MIB, seen.join())
    },
  )

  void test(
    'with a restic that lacks --sparse, a restore punches the holes afterwards',
    { skip },
    async (t) => {
      const { restore, staged } = await setUp(t, 'btrfs_v', `${sparse(31)}; touch -d @7 disk`)
      useOldRestic(t)
      await restore()
      t.equal(await sh(staged, 'stat -c %Y disk; head -c 8000000 /dev/urandom >more'), '7\n')
    },
  )
})
