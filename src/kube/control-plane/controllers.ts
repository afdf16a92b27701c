import { runApiServers } from '../controllers/apiserver-identity.ts'
import { Availability } from '../apiserver/aggregation/availability.ts'
import { runCustomResources } from '../controllers/crd-finalizer.ts'
import { runRootCaPublisher, type Authorities } from '../controllers/root-ca-publisher.ts'
import { GarbageCollector } from '../controllers/garbage-collector.ts'
import type { InformerWorld } from '../client/informer.ts'
import { whileLeading } from '../client/leader-election.ts'
import { runNamespaces } from '../controllers/namespace.ts'
import { ServiceClaims } from '../apiserver/allocation/repair-claims.ts'
import { ServiceNetworks } from '../apiserver/allocation/service-cidrs.ts'
import { runUnscheduled } from '../controllers/unscheduled.ts'

/**
 * Runs the controllers of the API itself wherever the lease is held, until the signal. `holder`
 * tells this program from its equals; others trust the API by the `authorities`.
 */
export async function runControllers(
  world: InformerWorld,
  holder: string,
  authorities: Authorities,
): Promise<void> {
  await whileLeading(world, { name: 'keelson-controllers', holder }, async (signal) => {
    const leading = { ...world, signal }
    await Promise.all([
      runNamespaces(leading),
      runCustomResources(leading),
      runRootCaPublisher(leading, authorities),
      new Availability(leading).run(),
      runUnscheduled(leading),
      runApiServers(leading),
      new ServiceClaims(leading).run(),
      new ServiceNetworks(leading).run(),
      new GarbageCollector(leading).run(),
    ])
  })
}
