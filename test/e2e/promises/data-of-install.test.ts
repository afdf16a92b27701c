// A machine that a release's `keelson init --install` set up goes on with today's, and what it has
// saved restores. 0.2.0 had no `--install`.
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { KEELSON_VERSION } from '../../../src/os/program/version.ts'
import { NODE_FLAGS, startHosts } from '../../harness/machines.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import {
  checkObjects,
  checkToken,
  PATIENCE_MS,
  writeImage,
  writeObjects,
  writeVolume,
} from '../../harness/contents.ts'
import { mainOf, needsRelease } from './releases.ts'

const CONFIG = '/etc/keelson/config.yaml'
const VOLUME_SAVED = /-r(\d+)\.db","volumes":1,"msg":"saved the local volumes"/g
const PASSWORD_SENT = 'warning: the nodes receive the backup password itself'
const skip = needsRelease('0.3.0').skip || (await needsNodes('restic')).skip

void test(
  'a machine installed by 0.3.0 upgrades, and its volume backup restores',
  { skip },
  async (t) => {
    const host = await (await startHosts(t))('first')
    const { kubectl } = host
    const old = (...args: readonly string[]) => host.keelsonOf(mainOf('0.3.0'), ...args)
    const dir = temporaryDir(t)
    const place = join(dir, 'backups')
    const password = join(dir, 'password')
    writeFileSync(password, 'correct horse\n')
    const image = await writeImage(dir, 'plain')
    const withPassword = `--backup-password-file=${password}`
    const backups = [`--backup-to=${place}`, '--backup-keys', '--backup-volumes', withPassword]
    const fileReads = (text: string): Promise<unknown> => {
      const read = () => kubectl('exec old -- cat /data/file').catch(() => '')
      return until(`the volume has ${text}`, async () => (await read()) === text, PATIENCE_MS)
    }
    // A backup has a low priority, so one that ends now may have begun before the last writes.
    const awaitBackup = async (mark: string): Promise<void> => {
      const now = await kubectl(`create configmap ${mark} -o=jsonpath={.metadata.resourceVersion}`)
      const isSaved = (): boolean =>
        [...host.log().matchAll(VOLUME_SAVED)].some(
          ([, revision]) => Number(revision) >= Number(now),
        )
      await until('a backup has the volume', isSaved, PATIENCE_MS)
    }

    await old(
      'init',
      '--install',
      ...NODE_FLAGS,
      ...backups,
      '--backup-schedule=8s',
      '--label=shelf=top',
    )
    await old('image', 'load', image)
    const written = await writeObjects(kubectl)
    await writeVolume(kubectl)
    await awaitBackup('old')
    const oldPlace = join(dir, 'old-backups')
    await host.shell(`${host.bin}/systemctl stop keelson`)
    cpSync(place, oldPlace, { recursive: true })
    const config = await host.shell(`cat ${CONFIG}`)

    await host.keelson('init', '--install')
    t.equal(await host.shell(`cat ${CONFIG}`), config, 'the config file stays as it is')
    await checkObjects(t, kubectl, written)
    await checkToken(t, kubectl, written)
    await t.resolves(fileReads('old'), 'the pod has kept running on its volume')
    t.equal(await kubectl('get nodes -l=shelf=top -o=name'), 'node/first')
    const listed = async () => JSON.parse(await host.keelson('machine', 'list', '--output=json'))
    const isUpgraded = async () => (await listed()).machines[0].keelsonVersion === KEELSON_VERSION
    await until('machine list shows the new version', isUpgraded, PATIENCE_MS)
    t.match((await listed()).machines, [{ version: /^v1\.[\d.]+\+keelson$/ }])
    await t.resolves(
      awaitBackup('new'),
      "backups go on by the file's keys, into the old repository",
    )

    /** Resolves with all that `volume restore` prints. */
    const restoreFrom = async (t: Test, from: string): Promise<string> => {
      await host.keelson('reset', '--yes')
      await host.keelson('init', '--install', ...NODE_FLAGS, `--restore=${from}`, withPassword)
      await host.keelson('image', 'load', image)
      const restore = ['volume', 'restore', from, `--password-file=${password}`, '--output=json']
      const said = await host.keelsonWithErrors(...restore)
      const json = said.split('\n').find((line) => line.startsWith('{'))
      t.match(JSON.parse(json ?? '{}'), { volumes: [{ outcome: 'restored' }] }, said)
      await checkObjects(t, kubectl, written)
      await t.resolves(fileReads('old\nold'), 'the pod starts again on the saved volume')
      return said
    }

    // First, because a restore from a writable repository adds the key for nodes.
    await t.test('a read-only repository of 0.3.0 restores, with a warning', async (t) => {
      const readOnly = join(dir, 'read-only')
      await host.shell(`mkdir ${readOnly}; mount --bind -o ro ${oldPlace} ${readOnly}`)
      t.match(await restoreFrom(t, readOnly), PASSWORD_SENT)
    })

    await t.test('a writable repository of 0.3.0 restores without that warning', async (t) => {
      t.notMatch(await restoreFrom(t, oldPlace), PASSWORD_SENT)
    })
  },
)
