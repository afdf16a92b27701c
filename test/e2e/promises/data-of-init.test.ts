// A machine that a release's `keelson init` set up goes on with today's. 0.1.0 had no `init`.
import { join } from 'node:path'
import { test } from 'tap'
import {
  checkObjects,
  checkRestore,
  checkToken,
  checkVolume,
  IMAGE,
} from '../../harness/contents.ts'
import { startHosts } from '../../harness/machines.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { BACKUPS, becomeMachine, importImage, INIT_FLAGS, unpack } from './old-data.ts'

void test(
  "a machine set up by 0.2.0's init keeps its node, volume and backups",
  await needsNodes(),
  async (t) => {
    const { dir, facts } = await unpack(t, '0.2.0-init')
    const host = await (await startHosts(t, { sandboxImage: IMAGE }))('first')
    const { kubectl } = host
    await becomeMachine(host, dir)
    await importImage(host)

    await host.keelson('init', '--install', ...INIT_FLAGS)
    await checkObjects(t, kubectl, facts)
    await checkToken(t, kubectl, facts)
    await checkVolume(t, kubectl)
    const uids = await kubectl('get nodes -o=jsonpath={.items[*].metadata.uid}')
    t.equal(uids, facts.nodeUid, 'the same node')
    t.match(await host.keelson('token', 'create'), /^keelson join https:/)
    await host.cutPower()
    await checkToken(t, await checkRestore(t, join(dir, BACKUPS), facts), facts)
  },
)
