// The power cut of `--failover` on Kubernetes' own control plane, kubelet and kube-proxy.
import { setTimeout as wait } from 'node:timers/promises'
import { Deployment } from '../../../src/kube/api/generated/apps.ts'
import { Namespace, Service } from '../../../src/kube/api/generated/core.ts'
import type { NamespaceLan } from '../../../src/local/up/lan/namespace-lan.ts'
import type { LanMachine } from '../../../src/local/up/lan/lan-machine.ts'
import { CALL_MS, httpGet } from '../../../src/verify/chaos/machines/http-get.ts'
import { IMAGES, LOAD_IMAGE } from '../../../src/verify/chaos/machines/images.ts'
import { NAMESPACE, SHOP, shop } from '../../../src/verify/chaos/machines/workloads.ts'
import type { Progress } from '../compare.ts'
import type { Contender } from '../../harness/store/contender.ts'
import { startPodCluster } from '../../harness/pods/pod-cluster.ts'
import { watchUntil } from '../../harness/control-plane/watch-until.ts'

const EVERY_MS = 100
const QUIET_MS = 6000
const OUTAGE_MS_MAX = 400_000

/** The seconds from each cut until the last failed connection to a Service began. */
export async function cutUpstreamNodes(
  etcd: Contender,
  rounds: number,
  progress: Progress,
): Promise<readonly number[]> {
  const images = [{ ...LOAD_IMAGE, name: IMAGES[0] ?? '' }]
  const cluster = await startPodCluster({
    upstreamApiOn: etcd,
    agents: 'upstream',
    nodes: 3,
    images,
  })
  try {
    const { world } = cluster
    const lan = cluster.lan as NamespaceLan
    await world.client.create(Namespace, { metadata: { name: NAMESPACE } })
    for (const [resource, object] of shop(3, '/run')) {
      if (resource === Deployment || resource === Service)
        await world.client.create(resource, object)
    }
    const times: number[] = []
    while (times.length < rounds) {
      await watchUntil(world, Deployment, (one) => one?.status.availableReplicas === 3)
      await untilQuiet(lan, lan.machines)
      const dead = lan.machines[times.length % 3] as LanMachine
      const others = lan.machines.filter((one) => one !== dead)
      const cut = dead.isolate().then(() => dead.kill())
      times.push(await untilQuiet(lan, others))
      progress(`power cut of ${dead.name}: Service ${times.at(-1)?.toFixed(2)} s`)
      await cut.then(() => dead.start())
    }
    return times
  } finally {
    await cluster.stop()
  }
}

/** Calls until no call has failed for a while. Resolves with the second at which the last began. */
async function untilQuiet(lan: NamespaceLan, machines: readonly LanMachine[]): Promise<number> {
  const began = performance.now()
  let last = began
  while (performance.now() - last < QUIET_MS) {
    if (last - began > OUTAGE_MS_MAX) throw new Error('the Service does not recover')
    for (const { ip } of machines) {
      const at = performance.now()
      httpGet(lan.connect(ip, SHOP.nodePort), '/', CALL_MS).catch(() => (last = Math.max(last, at)))
      await wait(EVERY_MS)
    }
  }
  return (last - began) / 1000
}
