import { runApiServers } from '../controllers/apiserver-identity.ts'
import { Availability } from '../apiserver/aggregation/availability.ts'
import { runCustomResources } from '../controllers/crd-finalizer.ts'
import { runRootCaPublisher, type Authorities } from '../controllers/root-ca-publisher.ts'
import { GarbageCollector } from '../controllers/garbage-collector.ts'
import type { InformerWorld } from '../client/informer.ts'
import { realRandom } from '../../member/real-world/index.ts'
import { withInformers } from '../client/cache/informers.ts'
import { KubeClient } from '../client/kube-client.ts'
import { whileLeading } from '../client/leader-election.ts'
import { runNamespaces } from '../controllers/namespace.ts'
import { ServiceClaims } from '../apiserver/allocation/repair-claims.ts'
import { ServiceNetworks } from '../apiserver/allocation/service-cidrs.ts'

/**
 * Runs the built-in controllers whenever this process is their leader, until the signal aborts.
 * `holder` identifies the process in the Lease. `authorities` are published to the cluster.
 */
export async function runControllers(
  world: InformerWorld,
  holder: string,
  authorities: Authorities,
): Promise<void> {
  const kube = withInformers({ ...world, client: new KubeClient(world.api), random: realRandom() })
  await whileLeading(kube, { name: 'keelson-controllers', holder }, async (signal) => {
    const leading = { ...world, signal }
    await Promise.all([
      runNamespaces(leading),
      runCustomResources(leading),
      runRootCaPublisher(leading, authorities),
      new Availability(leading).run(),
      runApiServers(leading),
      new ServiceClaims(leading).run(),
      new ServiceNetworks(leading).run(),
      new GarbageCollector(leading).run(),
    ])
  })
}
