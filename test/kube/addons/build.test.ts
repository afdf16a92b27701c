import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { linkSync, mkdirSync, readFileSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { loadArchive } from '../../../src/kube/addons/images/load-archive.ts'
import { removeByName } from '../../../src/kube/addons/images/manage.ts'
import { ensurePauseImage } from '../../../src/kube/addons/images/pause.ts'
import type { ImageStore } from '../../../src/kube/addons/images/image-store.ts'
import { writeImageArchive } from '../../../src/kube/addons/images/write-archive.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { drafts, newStore, serve } from './fixtures.ts'

const LONG_NAME = 'n'.repeat(150)

/** Pulls the layer of an image as a node does. */
async function layerOf(t: Test, store: ImageStore, name: string): Promise<Buffer> {
  const [, host, path, tag] = /^(.*?)\/(.*):(.*)$/.exec(name) ?? []
  const base = `${await serve(t, store, { isReadOnly: true })}/${path}`
  const manifest = await fetch(`${base}/manifests/${tag}?ns=${host}`)
  const { layers } = (await manifest.json()) as { layers: { digest: string }[] }
  const layer = await fetch(`${base}/blobs/${layers[0]?.digest}?ns=${host}`)
  return Buffer.from(await layer.arrayBuffer())
}

void test('building an image from the same tree gives an identical archive, owned by root', async (t) => {
  const dir = temporaryDir(t)
  for (const [at, order] of [
    ['a', LONG_NAME],
    [LONG_NAME, 'a'],
  ].entries()) {
    const rootDir = join(dir, `root${at}`)
    mkdirSync(join(rootDir, 'bin'), { recursive: true })
    for (const name of order) writeFileSync(join(rootDir, 'bin', name), name, { mode: 0o700 })
    linkSync(join(rootDir, 'bin/a'), join(rootDir, 'hard'))
    symlinkSync('bin/a', join(rootDir, 'soft'))
    utimesSync(join(rootDir, 'bin/a'), at + 5, at + 5)
    await writeImageArchive(join(dir, `${at}.tar`), { name: 'app:1', rootDir })
  }
  t.ok(readFileSync(join(dir, '0.tar')).equals(readFileSync(join(dir, '1.tar'))))
  const store = await newStore(t)
  await loadArchive(store, join(dir, '0.tar'))
  const input = await layerOf(t, store, 'docker.io/library/app:1')
  const listing = execFileSync('tar', ['tv', '--numeric-owner'], { input, encoding: 'utf8' })
  t.match(listing, new RegExp(`-rwx------ 0/0 +150 .* bin/${LONG_NAME}\n`))
  t.match(listing, 'hard link to bin/a')
  t.match(listing, 'soft -> bin/a')
})

void test('the pause image is not built if the C compiler fails', async (t) => {
  const dir = temporaryDir(t)
  writeFileSync(join(dir, 'cc'), '#!/bin/sh\nexit 1\n', { mode: 0o755 })
  const { PATH } = process.env
  process.env['PATH'] = dir
  t.teardown(() => void (process.env['PATH'] = PATH))
  const store = await newStore(t)
  t.equal(await ensurePauseImage(store), undefined)
  t.strictSame(drafts(store), [])
})

void test('the pause program is built once, reaps zombies and exits on SIGTERM or SIGINT', async (t) => {
  const store = await newStore(t)
  const name = await ensurePauseImage(store)
  if (name === undefined)
    return void t.pass('pause', { skip: 'NOT TESTED: cc -static does not work' })
  const record = await store.records.find(name)
  t.equal(await ensurePauseImage(store), name)
  t.strictSame(await store.records.find(name), record)
  await t.rejects(removeByName(store, [name]), { code: 'inUse' })
  const dir = temporaryDir(t)
  spawnSync('tar', ['x', '-C', dir], { input: await layerOf(t, store, name) })
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    // The shell leaves its child to the program that replaces it.
    const pause = spawn('sh', ['-c', 'sleep 0.1 & echo $!; exec ./pause'], { cwd: dir })
    t.teardown(() => void pause.kill('SIGKILL'))
    const child = Number(String(await once(pause.stdout, 'data')))
    await until(
      'the child is reaped',
      () => spawnSync('test', ['-e', `/proc/${child}`]).status === 1,
    )
    pause.kill(signal)
    t.strictSame(await once(pause, 'exit'), [0, null])
  }
})
