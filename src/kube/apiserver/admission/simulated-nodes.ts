import { partOf } from '../../api/json.ts'
import { metadataOf } from '../../api/metadata.ts'
import { FALLBACK_LABEL, NOTHING_RUNS, SIMULATED_LABEL } from '../../api/objects/simulated.ts'
import { resourceName } from '../api-error.ts'
import type { AdmissionPlugin } from './plugin.ts'
import { TEMPLATES } from './pod-security/pod-security.ts'

const POLICIES = 'networkpolicies.networking.k8s.io'
/** The write of a pod must not cost a look at every node of a large cluster. */
const FIRST_NODE_OF_UP = 'minions/sim-1'

/** Warns of what simulated nodes do not do. kube-apiserver has no such plugin. */
export const simulatedNodes: AdmissionPlugin = {
  name: 'SimulatedNodes',
  handles({ kind, operation, subresource }) {
    if (subresource !== '' || operation === 'DELETE') return false
    const resource = resourceName(kind)
    if (TEMPLATES.has(resource)) return true
    return operation === 'CREATE' && (resource === 'pods' || resource === POLICIES)
  },

  async validate({ kind, notes }, lookup) {
    // A user that has asked for simulated nodes knows that no pod runs.
    const [prefix, label, warning] =
      resourceName(kind) === POLICIES
        ? ['minions/', SIMULATED_LABEL, 'NetworkPolicy is not enforced on simulated nodes']
        : [FIRST_NODE_OF_UP, FALLBACK_LABEL, NOTHING_RUNS]
    const hasLabel = lookup
      .list(prefix)
      .some((node) => partOf(metadataOf(node), 'labels')[label] === 'true')
    if (hasLabel) notes.warn(warning)
  },
}
