import { EVENTS } from '../../api/rbac/default-roles/notation.ts'
import { inUse, type Addon } from '../addon.ts'
import { GROUP, MemberCluster, Placement } from './resources.ts'

/** Makes a cluster a hub, which spreads the objects of Placements over member clusters. */
export const federation: Addon = {
  name: 'federation',
  rules: `${EVENTS};
    update on memberclusters memberclusters/status placements/status in ${GROUP}`,
  objects: async () => (await import('./definitions.ts')).FEDERATION_OBJECTS,
  usedBy: [inUse(MemberCluster), inUse(Placement)],
  load: async () => (await import('./controllers.ts')).federationControllers(),
}
