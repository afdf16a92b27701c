import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { assertNoOtherNetwork, claimRootDir } from '../../src/machines/agent/host.ts'
import { temporaryDir } from '../harness/processes.ts'

void test("the node agent reuses its own root directory, and refuses a kubelet's", async (t) => {
  const own = join(temporaryDir(t), 'new')
  const foreign = temporaryDir(t)
  await claimRootDir(own)
  for (const dir of [own, foreign]) mkdirSync(join(dir, 'pods', 'uid'), { recursive: true })
  await t.resolves(claimRootDir(own))
  await t.rejects(claimRootDir(foreign), /holds the pods of another program/)
})

void test('the node agent refuses a foreign CNI configuration that containerd would prefer', async (t) => {
  const dir = temporaryDir(t)
  for (const name of ['10-keelson.conflist', '99-loopback.conf']) writeFileSync(join(dir, name), '')
  await t.resolves(assertNoOtherNetwork(dir))
  writeFileSync(join(dir, '10-flannel.conflist'), '')
  await t.rejects(assertNoOtherNetwork(dir), /10-flannel\.conflist; remove it/)
})
