// A node has the repository's key, so the files that it adds can say anything.
import { chmodSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { backupName, openPlace } from '../../../src/store/backup/archive/index.ts'
import { SILENT_LOG } from '../../../src/base/index.ts'
import {
  listSaved,
  restic,
  tagsFor,
} from '../../../src/kube/addons/local-volumes/backups/restic.ts'
import { restoreVolume } from '../../../src/kube/addons/local-volumes/restores/from-backup.ts'
import { openStorage } from '../../../src/kube/addons/local-volumes/storage.ts'
import { findProgram, realClock, runProgram } from '../../../src/os/index.ts'
import { changeLedger, readLedger } from '../../../src/store/backup/verify/ledger-file.ts'
import { proveVolume } from '../../../src/machines/backups/repository/volume.ts'
import { pruneVolumes } from '../../../src/machines/backups/volumes/prune.ts'
import { extractFiles } from '../../../src/machines/restores/claims/extract.ts'
import { filesOfBackup } from '../../../src/machines/restores/claims/point-files.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { falseFiles, hashOf, type TreeNode } from './false-files.ts'
import { at, NEVER as signal } from '../../store/snapshot/snapshot-files.ts'
import { verifyPlace } from '../../../src/machines/backups/verify/verify-place.ts'

const skip = findProgram('restic') === undefined && 'NOT TRIED: there is no restic'
const folder = (name: string, ...children: TreeNode[]) => ({ name, type: 'dir', children })
const link = (name: string, linktarget: string) => ({ name, type: 'symlink', linktarget })

async function setUp(t: Test) {
  const dir = temporaryDir(t)
  const location = { url: join(dir, 'place'), s3Endpoint: '', s3Region: '' }
  const repository = { url: join(location.url, 'volumes'), password: 'x' }
  await restic(repository, ['init'])
  const bench = { repository, scratch: join(dir, 'scratch'), signal }
  return { dir, location, repository, bench, add: await falseFiles(repository) }
}

void test(
  'a forged restic snapshot cannot change files outside the restore folder',
  { skip },
  async (t) => {
    const { dir, repository, bench, add } = await setUp(t)
    const outside = join(dir, 'outside')
    mkdirSync(outside)
    const state = () => runProgram(['find', outside, '-printf', '%P %y %m %s %C@\n'])
    const reset = (): Promise<string> => {
      writeFileSync(join(outside, 'file'), 'rows')
      chmodSync(join(outside, 'file'), 0o644)
      return state()
    }
    const deps = { clock: realClock, log: SILENT_LOG }
    const storage = await openStorage({ nodeName: 'a', dir: join(dir, 'driver'), deps })
    const restore = (snapshot: string) => {
      const order = { type: 'restore', id: 'j', volume: snapshot.slice(0, 8), snapshot } as const
      return restoreVolume({ storage, signal } as never, { ...order, repository, capacityBytes: 1 })
    }
    const prove = (id: string) => proveVolume(bench, { id } as never, 0)
    const file = join(outside, 'file')
    const trees = {
      'a snapshot whose root is a symlink is refused': [link('data', outside)],
      'a snapshot whose checksum file is a symlink is refused': [
        folder('data'),
        link('sums', file),
      ],
      'a snapshot with a symlink beside its root is refused': [
        folder('data'),
        link('volume.json.new', file),
      ],
      'a snapshot with a symlink and a folder of the same name is refused': [
        folder('data', link('a', outside), folder('a', link('new', '/'))),
      ],
      'a snapshot with a symlink and a file of the same name is refused': [
        folder('data', link('\ufffd', file), { name: '\ufffd', type: 'file' }),
      ],
    }
    for (const [title, top] of Object.entries(trees)) {
      await t.test(title, async (t) => {
        const before = await reset()
        const id = await add.snapshot(top)
        t.match(await prove(id), { outcome: 'damaged', message: /is not a snapshot of a volume/ })
        await t.rejects(restore(id), /is not a snapshot of a volume/)
        const files = filesOfBackup(repository, id, signal)
        await t.rejects(extractFiles(files, [''], join(dir, id)), /not a snapshot of a|malformed/)
        t.equal(await state(), before)
      })
    }

    const mayMount = await runProgram(['unshare', '-m', 'true']).catch(() => undefined)
    const lacks = mayMount === undefined && 'NOT TRIED: it needs the right to mount'
    await t.test(
      "a trial restore does not apply a symlink's xattrs to the symlink's target",
      { skip: lacks },
      async (t) => {
        const before = await reset()
        const extended_attributes = [{ name: 'user.note', value: btoa('text') }]
        await prove(
          await add.snapshot([folder('data', { ...link('a', file), extended_attributes })]),
        )
        t.equal(await state(), before)
      },
    )

    await t.test('a trial restore distinguishes file names that are not valid UTF-8', async (t) => {
      const script = String.raw`mkdir data; ln -s a "data/$(printf '\376')"; :>"data/$(printf '\377')"`
      await runProgram(['sh', '-ec', script], { cwd: dir })
      await restic(repository, ['backup', '--tag=volume=v', '--tag=backup=b', 'data'], { cwd: dir })
      const saved = (await listSaved(repository)).find(({ volume }) => volume === 'v')
      t.match(await prove(saved?.id ?? ''), { outcome: 'proven' })
    })
  },
)

void test(
  'a prune keeps the intact copy of a blob that also has a forged duplicate',
  { skip },
  async (t) => {
    const { dir, location, repository, bench, add } = await setUp(t)
    const place = openPlace(location, {})
    const rows = Buffer.from('rows')
    const blob = { id: hashOf(rows), type: 'data', bytes: rows } as const
    const rules = { owner: at(0), backups: [backupName(at(9))], claims: [] }
    const save = (minute: number) => {
      const saved = { backup: backupName(at(minute)), volume: 'db', claim: '', group: [], time: 1 }
      return restic(repository, ['backup', '--force', ...tagsFor(saved), 'data'], { cwd: dir })
    }
    const prune = async (minute: number, change = {}): Promise<void> => {
      await save(minute)
      await changeLedger(place, () => change)
      await pruneVolumes(bench, rules)
    }
    const verify = () => verifyPlace({ ...bench, location, passwordFile: '', tell: () => {} })
    const copies = async () =>
      (await restic(repository, ['list', 'blobs'])).split(blob.id).length - 1
    mkdirSync(join(dir, 'data'))
    writeFileSync(join(dir, 'data/table'), rows)
    const own = Buffer.from('more')
    writeFileSync(join(dir, 'data/log'), own)
    // restic prefers the copy in a pack that has other blobs in use.
    await add.pack([blob, { id: hashOf(Buffer.of(1)), type: 'data', bytes: Buffer.of(1) }])
    const untrue = { ...blob, bytes: Buffer.from('junk') }
    const pack = await add.pack([untrue, { id: hashOf(own), type: 'data', bytes: own }])
    await save(9)

    await t.rejects(prune(0), /no space was freed.* duplicate data/)
    t.equal(await restic(repository, ['cat', 'blob', blob.id]).catch(String), 'rows')
    t.match(await listSaved(repository), { length: 1 }, 'the expired snapshot is forgotten')
    t.match((await verify()).damage.at(-1), { text: /no space was freed/ })

    await restic(repository, ['repair', 'packs', pack], { cwd: dir }).catch(async () => {
      await runProgram(['rm', join(repository.url, 'data', pack.slice(0, 2), pack)])
      await add.pack([{ id: hashOf(own), type: 'data', bytes: own }])
      await restic(repository, ['rebuild-index'])
    })
    t.same((await verify()).damage, [], 'until the false pack is gone')

    await add.pack([blob])
    await prune(1, { prunedAt: 0, readAt: realClock.wallTime() })
    t.ok((await copies()) > 1, 'true copies wait for the next time that all is read')
    await prune(2, { prunedAt: 0, readAt: 0 })
    t.equal(await copies(), 1)
    t.equal(await restic(repository, ['cat', 'blob', blob.id]), 'rows')

    const index = () => readdirSync(join(repository.url, 'index'))
    const { prunedAt } = await readLedger(place)
    const before = index()
    writeFileSync(join(dir, 'data/log'), readFileSync(join(dir, 'data/table')))
    await prune(3)
    t.equal((await readLedger(place)).prunedAt, prunedAt, 'a prune comes once a day')
    t.ok(before.every((name) => index().includes(name)))
  },
)
