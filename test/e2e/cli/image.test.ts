import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'
import { test } from 'tap'
import { ImageStore } from '../../../src/kube/addons/images/image-store.ts'
import { writeImageArchive } from '../../../src/kube/addons/images/write-archive.ts'
import { writePublishedArchive } from '../../../src/verify/workloads/published-image.ts'
import { MAIN, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { archiveOf, drafts } from '../../kube/addons/fixtures.ts'
import { keelson } from '../../harness/run-keelson.ts'

void test('keelson image loads, lists and removes images', async (t) => {
  const cwd = temporaryDir(t)
  const image = (...args: string[]) => keelson(t, ['image', ...args], { cwd })
  t.strictSame(await image('list'), { code: 0, out: '', err: 'there are no images in data\n' })
  t.notOk(existsSync(join(cwd, 'data')))
  const { file, digest } = await archiveOf(t, 'nginx:1.27')
  t.equal((await image('load', file)).out, `loaded docker.io/library/nginx:1.27 (${digest})\n`)
  const args = [MAIN, 'image', 'load', '-', '--name', 'a.io/web']
  t.equal(spawnSync(process.execPath, args, { cwd, input: gzipSync(readFileSync(file)) }).status, 0)
  t.match(JSON.parse((await image('list', '-w', 'json')).out), {
    images: [
      { name: 'a.io/web:latest', digest, size: Number, source: 'loaded' },
      { name: 'docker.io/library/nginx:1.27' },
    ],
  })
  t.match(await image('remove', 'nginx'), {
    code: 1,
    err: /no image docker.io\/library\/nginx:latest/,
  })
  t.match(await image('load', 'absent'), { code: 1, err: /absent does not exist/ })
  t.match(await image('load', file, '--name', 'Web'), { code: 2, err: /lowercase/ })
  t.match(await image('remove', 'nginx:1.27', 'a.io/web'), { code: 0, out: /freed [1-9]/ })
})

void test('keelson image load names an archive for another platform', async (t) => {
  const cwd = temporaryDir(t)
  const image = (...args: string[]) => keelson(t, ['image', ...args], { cwd })
  const file = join(cwd, 'image.tar')
  const spec = { name: 'app:1', rootDir: t.testdir({ file: '' }) }
  const advice = 'only for linux/s390x, .* with --platform linux/'

  await writePublishedArchive(file, { ...spec, arch: 's390x' })
  t.match(await image('load', file), { code: 1, err: new RegExp(advice) })
  t.equal((await image('list')).out, '', 'nothing is loaded')

  // Without an index the platform may only be mislabelled.
  await writeImageArchive(file, { ...spec, arch: 's390x' })
  const err = new RegExp(`^warning: .*${advice}`)
  t.match(await image('load', file), { code: 0, out: /^loaded /, err })

  await writePublishedArchive(file, spec)
  t.has(await image('load', file), { code: 0, err: '' })
})

void test('a killed image load leaves no image, and its temporary files are cleaned up', async (t) => {
  const dir = temporaryDir(t)
  const store = await ImageStore.open(join(dir, 'registry'))
  const { file } = await archiveOf(t, 'app:1')
  const child = spawn(process.execPath, [MAIN, 'image', 'load', '-', '--data-dir', dir])
  t.teardown(() => void child.kill('SIGKILL'))
  child.stdin.write(readFileSync(file).subarray(0, -2048))
  await until('every file is begun', () => drafts(store).length === 6)
  child.kill('SIGKILL')
  await once(child, 'exit')
  for (const name of drafts(store)) utimesSync(join(store.temporaryDir, name), 1, 1)
  await ImageStore.open(join(dir, 'registry'))
  t.strictSame([await store.records.list(), await store.blobs.list(), drafts(store)], [[], [], []])
})

void test('image garbage collection never deletes blobs that another process is loading', async (t) => {
  const dir = temporaryDir(t)
  const store = await ImageStore.open(join(dir, 'registry'))
  const archives = await Promise.all(['a:1', 'b:1', 'c:1'].map((name) => archiveOf(t, name)))
  let isDone = false
  const loads = Promise.all(
    archives.map(({ file }) => keelson(t, ['image', 'load', file, '--data-dir', dir])),
  ).finally(() => (isDone = true))
  let freed = 0
  while (!isDone) {
    freed += await store.removeImages([])
    await wait(5)
  }
  t.match(await loads, [{ code: 0 }, { code: 0 }, { code: 0 }])
  t.strictSame([freed, (await store.blobs.list()).length], [0, 9])
})
