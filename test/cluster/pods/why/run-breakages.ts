import type { Test } from 'tap'
import { Node } from '../../../../src/kube/api/generated/core.ts'
import type { PodCluster } from '../../../bench/index.ts'
import { openBox } from '../run-scenarios.ts'
import { SPARE } from './placement.ts'
import { Scene, type Breakages } from './scene.ts'

const AT_ONCE = 16

/** Runs each in its own namespace, on two nodes. SCENARIO=PATTERN chooses some by their title. */
export async function runBreakages(t: Test, cluster: PodCluster, all: Breakages): Promise<void> {
  await cluster.world.client.patch(Node, SPARE, { spec: { taints: [SPARE.taint] } })
  const pattern = new RegExp(process.env['SCENARIO'] ?? '')
  const chosen = Object.entries(all).filter(([title]) => pattern.test(title))
  t.jobs = AT_ONCE
  await Promise.all(
    chosen.map(([title, breakage], at) =>
      t.test(title, async (t) => {
        await breakage(new Scene(t, await openBox(t, `case-${at}`, cluster), cluster))
      }),
    ),
  )
}
