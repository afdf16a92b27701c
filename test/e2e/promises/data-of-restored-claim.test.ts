// 0.5.0 restores a deleted claim into a new volume, and records nothing of where its files are
// from. After an upgrade the claim still counts on its backups, and keeps its files under an older
// store.
import { join } from 'node:path'
import { test } from 'tap'
import { siteObstacle } from '../../../src/verify/chaos/machines/chaos-machine-cluster.ts'
import { startHosts } from '../../harness/machines.ts'
import { eventually } from '../../harness/until.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { inPod } from '../restores/shop.ts'
import { writeImage } from '../../harness/contents.ts'
import { becomeMachine, CLAIM, unpack } from './old-data.ts'

const skip = (await siteObstacle()) || (await needsNodes('restic')).skip

void test(
  'a claim that 0.5.0 restored keeps its files and backups after an upgrade',
  { skip },
  async (t) => {
    const host = await (await startHosts(t))('first')
    const { keelson } = host
    const { dir, facts } = await unpack(t, '0.5.0-restored-claim')
    await becomeMachine(host, dir)
    // A compaction, which is due in an old archive, would erase the claim's earlier volume.
    await keelson('init', '--install', '--server-flag=--auto-compaction-retention=0')
    await keelson('image', 'load', await writeImage(temporaryDir(t)))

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
        await keelson('restore', 'machine', facts.backup, '--keep-volumes')
        t.equal(
          await eventually('the pod runs', () => inPod(host, 'shop/db-0', 'xargs <rows')),
          'saved later',
        )
      },
    )
  },
)
