import { test } from 'tap'
import { FIX_KINDS } from '../../../src/kube/insight/why/index.ts'
import { PROXY_STAND_IN } from '../addons/proxy-image.ts'
import { TOOLS_IMAGE } from './images.ts'
import { clusterFor, needsNodes } from '../../harness/nodes.ts'
import { COMMAND, WHEN_CALM } from './why/command.ts'
import { CONTAINERS } from './why/containers.ts'
import { EVIDENCE } from './why/evidence.ts'
import { FIXES } from './why/fixes.ts'
import { FOREIGN_IMAGES } from './why/foreign-images.ts'
import { INSIDE } from './why/inside.ts'
import { K3S_FIXES } from './why/k3s-fixes.ts'
import { MESH } from './why/mesh.ts'
import { NETWORK } from './why/network.ts'
import { NODES, PLACEMENT } from './why/placement.ts'
import { RISKY_FIXES } from './why/risky-fixes.ts'
import { runBreakages } from './why/run-breakages.ts'
import { appliedFixes } from './why/scene.ts'
import { THREADS } from './why/threads.ts'
import { WORKLOADS } from './why/workloads.ts'

/** Those that wait longest come first. */
const ALL = {
  ...NODES,
  ...EVIDENCE,
  ...FIXES,
  ...RISKY_FIXES,
  ...MESH,
  ...NETWORK,
  ...COMMAND,
  ...PLACEMENT,
  ...CONTAINERS,
  ...FOREIGN_IMAGES,
  ...WORKLOADS,
  ...INSIDE,
  ...THREADS,
}

void test('why names the cause of ordinary breakages', await needsNodes('haproxy'), async (t) => {
  const images = [TOOLS_IMAGE, PROXY_STAND_IN]
  const cluster = await clusterFor(t, { agents: 'keelson', nodes: 2, images })
  await runBreakages(t, cluster, ALL)
  await runBreakages(t, cluster, WHEN_CALM)
  if (process.env['SCENARIO']) return
  const untested = FIX_KINDS.filter((kind) => !appliedFixes.has(kind) && !K3S_FIXES.includes(kind))
  t.strictSame(untested, [], 'a test applies every kind of fix that why can print')
})
