// 0.5.0 restores a deleted claim into a new volume, and records nothing of where its files are
// from. After an upgrade the claim still counts on its backups, and keeps its files under an older
// store.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { siteObstacle } from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { NODE_FLAGS, startHosts } from '../../harness/machines.ts'
import { eventually } from '../../harness/until.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { inPod, statefulSet } from '../restores/shop.ts'
import { writeImage } from '../../harness/contents.ts'
import { mainOf, needsRelease } from './releases.ts'

const CLAIM = 'shop/data-db-0'

const skip =
  needsRelease('0.5.0').skip || (await siteObstacle()) || (await needsNodes('restic')).skip

void test(
  'a claim that 0.5.0 restored keeps its files and backups after an upgrade',
  { skip },
  async (t) => {
    const host = await (await startHosts(t))('first')
    const { kubectl, keelson } = host
    const old = (...args: readonly string[]) => host.keelsonOf(mainOf('0.5.0'), ...args)
    const dir = temporaryDir(t)
    const password = join(dir, 'password')
    writeFileSync(password, 'correct horse\n')
    const schedule = [
      `--backup-to=${join(dir, 'backups')}`,
      '--backup-volumes',
      `--backup-password-file=${password}`,
    ]
    await old('init', '--install', ...NODE_FLAGS, ...schedule)
    await old('image', 'load', await writeImage(dir, 'plain'))
    await kubectl('create namespace shop')
    await kubectl('create -f -', statefulSet('db', 'standard'))
    await inPod(host, 'shop/db-0', 'echo saved >rows')
    const { location } = JSON.parse(await old('backup', '--output=json'))
    await kubectl('scale statefulset/db --replicas=0')
    await kubectl('delete pvc data-db-0')
    await old('restore', 'claim', CLAIM, '--yes')
    await kubectl('scale statefulset/db --replicas=1')
    await inPod(host, 'shop/db-0', 'echo later >>rows')
    await keelson('upgrade')

    await t.test(
      "status reports the backup of a claim's earlier volume, and its files extract",
      async (t) => {
        await eventually('status reports the backup', async () => {
          return (await host.keelsonOutput('status')).includes(`The claim ${CLAIM} was backed up`)
        })
        await keelson('volume', 'extract', CLAIM, 'rows', `--into=${join(dir, 'files')}`)
        t.equal(await host.shell(`cat ${join(dir, 'files/rows')}`), 'saved')
      },
    )

    await t.test(
      "restoring a 0.5.0 backup with --keep-volumes keeps the newer volume's files",
      async (t) => {
        await host.shell(`PATH=${host.bin}:$PATH systemctl disable --now keelson`)
        await keelson('restore', 'machine', location, '--keep-volumes')
        t.equal(
          await eventually('the pod runs', () => inPod(host, 'shop/db-0', 'xargs <rows')),
          'saved later',
        )
      },
    )
  },
)
