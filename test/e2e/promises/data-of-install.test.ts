// A machine that a release's `keelson init --install` set up goes on with today's, and what it has
// saved restores. 0.2.0 had no `--install`.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { quote } from '../../../src/base/index.ts'
import { KEELSON_VERSION } from '../../../src/os/program/version.ts'
import {
  checkObjects,
  checkToken,
  checkVolume,
  PATIENCE_MS,
  writeImage,
} from '../../harness/contents.ts'
import { NODE_FLAGS, startHosts } from '../../harness/machines.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { MAIN, temporaryDir } from '../../harness/processes.ts'
import { eventually, until } from '../../harness/until.ts'
import { awaitVolumeBackup, BACKUPS, becomeMachine, PASSWORD_FILE, unpack } from './old-data.ts'

const CONFIG = '/etc/keelson/config.yaml'
const CREDENTIALS = ['AWS_ACCESS_KEY_ID=tester', 'AWS_SECRET_ACCESS_KEY=secret']
const PASSWORD_SENT = 'warning: the nodes receive the backup password itself'
const needs = await needsNodes('restic', 'rclone', 'curl')

async function setUp(t: Test) {
  const { dir, facts } = await unpack(t, '0.3.0-install')
  const host = await (await startHosts(t))('first')
  const image = await writeImage(temporaryDir(t))
  /** Resolves with all that it prints. restic retries a refused write for a quarter of an hour. */
  const restore = async (...from: readonly string[]): Promise<string> => {
    const flags = [`--password-file=${join(dir, PASSWORD_FILE)}`, '--install', ...NODE_FLAGS]
    const command = [process.execPath, MAIN, 'restore', 'machine', ...from, ...flags]
    const line = quote(...CREDENTIALS, 'timeout', '240', ...command)
    const said = await host.shell(`PATH=${host.bin}:$PATH env ${line} >/run/said 2>&1 ||
      { cat /run/said >&2; exit 1; }; cat /run/said`)
    await host.keelson('image', 'load', image)
    await checkObjects(t, host.kubectl, facts)
    await checkVolume(t, host.kubectl)
    return said
  }
  return { dir, facts, host, image, restore, place: join(dir, BACKUPS) }
}

void test('a machine installed by 0.3.0 upgrades, and its backups go on', needs, async (t) => {
  const { dir, facts, host, image } = await setUp(t)
  const { kubectl } = host
  await becomeMachine(host, dir)
  await host.keelson('init', '--install')
  await host.keelson('image', 'load', image)
  const config = readFileSync(join(dir, CONFIG), 'utf8').trim()
  t.equal(await host.shell(`cat ${CONFIG}`), config, 'the config file stays as it is')
  await checkObjects(t, kubectl, facts)
  await checkToken(t, kubectl, facts)
  await checkVolume(t, kubectl)
  t.equal(await kubectl('get nodes -l=shelf=top -o=name'), 'node/first')
  const listed = async () => JSON.parse(await host.keelson('machine', 'list', '--output=json'))
  const isUpgraded = async () => (await listed()).machines[0].keelsonVersion === KEELSON_VERSION
  await until('machine list shows the new version', isUpgraded, PATIENCE_MS)
  await t.resolves(awaitVolumeBackup(host, 'new'), 'backups go on into the old repository')
})

void test('a writable folder with backups of 0.3.0 restores', needs, async (t) => {
  const { place, restore } = await setUp(t)
  t.notMatch(await restore(place), PASSWORD_SENT)
})

void test('a read-only folder with them restores, with a warning', needs, async (t) => {
  const { host, place, restore } = await setUp(t)
  await host.shell(`mount --bind -o ro ${place} ${place}`)
  t.match(await restore(place), PASSWORD_SENT)
})

void test('a read-only bucket with them restores, with a warning', needs, async (t) => {
  const { host, place, restore } = await setUp(t)
  const address = '127.0.0.1:9000'
  await host.shell(`mkdir -p /run/s3/bucket; cp -a ${place} /run/s3/bucket/prod
    setsid rclone serve s3 /run/s3 --addr=${address} --auth-key=tester,secret --read-only \\
      </dev/null >/dev/null 2>&1 &`)
  await eventually('S3 answers', () => host.shell(`curl -s --noproxy '*' http://${address}`))
  t.match(await restore('s3://bucket/prod', `--s3-endpoint=http://${address}`), PASSWORD_SENT)
})
