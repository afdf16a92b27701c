import { CONFIG_HASH } from '../../api/objects/pods.ts'
import { keyOf } from '../../api/objects/resource.ts'
import type { CriClient } from '../cri/cri-client.ts'
import { OWNED } from '../cri/labels.ts'
import type { ContainerRuntime } from '../runtime/runtime.ts'
import type { StaticPods } from './static-pods.ts'

/** Their own grace period is gone with their manifest, and the agent's start waits for this. */
const GRACE_MS = 10_000

/** Stops the static pods whose files changed while no agent ran, before their successors start. */
export async function stopPredecessors(
  cri: Pick<CriClient, 'call'>,
  runtime: ContainerRuntime,
  pods: StaticPods,
): Promise<void> {
  const { items = [] } = await cri.call('ListPodSandbox', { filter: { labelSelector: OWNED } })
  const stops = items.map(
    async ({ id = '', annotations, metadata: { namespace, name = '', uid = '' } = {} }) => {
      const successor = pods.get(keyOf({ namespace, name }))
      if (annotations?.[CONFIG_HASH] !== uid || (successor?.metadata.uid ?? uid) === uid) return
      const running = (await runtime.podState(uid)).runs.filter(({ state }) => state === 'running')
      await Promise.all(running.map((run) => runtime.stopContainer(run.id, GRACE_MS)))
      await runtime.stopSandbox(id)
    },
  )
  await Promise.all(stops)
}
