import { ClusterRole } from '../../api/generated/rbac.ts'
import { defaultObject, type Addon } from '../addon.ts'

/** As with metrics-server, whoever may view the pods of a namespace may see what they use. */
const READER = defaultObject(ClusterRole, {
  metadata: {
    name: 'keelson:metrics-reader',
    labels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' },
  },
  rules: [{ apiGroups: ['metrics.k8s.io'], resources: ['nodes', 'pods'], verbs: ['get', 'list'] }],
})

/** metrics.k8s.io. It has no controllers: the API server asks the agents on each request. */
export const metrics: Addon = {
  name: 'metrics',
  objects: async () => [READER],
  usedBy: [],
  load: async () => [],
}
