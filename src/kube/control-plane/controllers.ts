import { availability } from '../apiserver/aggregation/availability.ts'
import { CLAIM_REPAIRS } from '../apiserver/allocation/repair-claims.ts'
import type { KubeComponentDeps } from '../client/cache/informers.ts'
import type { LeaseHolderGoneNotifier } from '../client/leader-election-lease.ts'
import { apiServerControllers, type ClusterCaCertificates } from '../controllers/apiserver/index.ts'
import { deletedNodes } from '../controllers/certificates/deleted-nodes.ts'
import {
  runControllerManager,
  type AddControllers,
  type ControllerManager,
} from '../controllers/manager.ts'

/** The Lease of the controllers that run beside the API server. */
export const OWN_LEASE = 'keelson-controllers'

/**
 * Runs the controllers that upstream runs inside kube-apiserver, whenever this process is their
 * leader, until the signal aborts. `holder` identifies the process in the Lease. The add-ons join
 * them through `onFirstLead`.
 */
export function runControllers(
  deps: KubeComponentDeps,
  holder: string,
  authorities: ClusterCaCertificates,
  onFirstLead?: (add: AddControllers) => void,
  standby?: LeaseHolderGoneNotifier,
): ControllerManager {
  const controllers = [
    ...apiServerControllers(authorities),
    availability,
    ...CLAIM_REPAIRS,
    deletedNodes,
  ]
  return runControllerManager(deps, {
    holder,
    standby,
    controllers,
    lease: OWN_LEASE,
    onFirstLead,
  })
}
