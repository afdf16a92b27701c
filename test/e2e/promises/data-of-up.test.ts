// What a release's `keelson up` wrote opens whole with today's.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { freePorts, runProgram } from '../../../src/os/index.ts'
import {
  checkMove,
  checkObjects,
  checkRestore,
  checkToken,
  checkVolume,
  kubectlWith,
  writeImage,
} from '../../harness/contents.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { MAIN, temporaryDir } from '../../harness/processes.ts'
import { startUp } from '../../harness/up.ts'
import { SMALL_IMAGE, unpack } from './old-data.ts'

const keelson = (...args: readonly string[]) => runProgram([process.execPath, MAIN, ...args])

void test('a snapshot of 0.1.0 restores', async (t) => {
  const { dir, facts } = await unpack(t, '0.1.0-snapshot')
  await checkRestore(t, join(dir, 'backup.db'), facts)
})

void test('the backups of keelson up of 0.2.0 restore with their keys', async (t) => {
  const { dir, facts } = await unpack(t, '0.2.0-up')
  await checkToken(t, await checkRestore(t, join(dir, 'backups'), facts), facts)
})

void test('keelson up keeps the image and volume of 0.2.0', await needsNodes(), async (t) => {
  const { dir, facts } = await unpack(t, '0.2.0-up')
  const data = join(dir, 'data')
  const ports = [...(await freePorts(8))]
  const cluster = readFileSync(join(data, 'cluster.json'), 'utf8')
  const moved = cluster.replaceAll(/127\.0\.0\.1:\d+/g, () => `127.0.0.1:${ports.pop()}`)
  writeFileSync(join(data, 'cluster.json'), moved)
  await keelson('image', 'load', `--data-dir=${data}`, await writeImage(temporaryDir(t)))

  const flags = ['--members=1', '--runtime=containerd', '--nodes=2']
  const { kubeconfig, endpoints } = await startUp(t, data, flags)
  const kubectl = kubectlWith(t, [`--kubeconfig=${kubeconfig}`])
  t.equal(await keelson('get', 'plain', `--endpoints=${endpoints[0]}`), 'plain\nvalue\n')
  t.match(await keelson('image', 'list', `--data-dir=${data}`), SMALL_IMAGE)
  await checkObjects(t, kubectl, facts)
  await checkToken(t, kubectl, facts)
  await checkVolume(t, kubectl)
  await checkMove(t, kubectl, kubeconfig)
})
