import { Node, Service } from '../../api/generated/core.ts'
import { wantsBalancer, wantsProvider } from '../../api/objects/cloud.ts'
import { EVENTS } from '../../api/rbac/default-roles/notation.ts'
import { inUse, type Addon } from '../addon.ts'

/** Gives Services of type LoadBalancer their addresses, and describes nodes that ask for it. */
export const cloudProviderAddon: Addon = {
  name: 'cloud-provider',
  rules: `${EVENTS}; patch on nodes; update on nodes/status services/status`,
  usedBy: [inUse(Service, wantsBalancer), inUse(Node, wantsProvider)],
  load: async () => {
    const [{ BUILT_IN_PROVIDER }, { nodeController }, { serviceController }] = await Promise.all([
      import('./built-in.ts'),
      import('./nodes.ts'),
      import('./services.ts'),
    ])
    return [nodeController(BUILT_IN_PROVIDER), serviceController(BUILT_IN_PROVIDER)]
  },
}
