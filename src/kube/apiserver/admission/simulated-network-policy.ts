import { partOf } from '../../api/json.ts'
import { metadataOf } from '../../api/metadata.ts'
import { SIMULATED_LABEL } from '../../api/objects/simulated.ts'
import { isWriteOf, type AdmissionPlugin } from './plugin.ts'

/** Warns that simulated nodes enforce no NetworkPolicy. kube-apiserver has no such plugin. */
export const simulatedNetworkPolicy: AdmissionPlugin = {
  name: 'SimulatedNetworkPolicy',
  handles: (attributes) => isWriteOf(attributes, 'networking.k8s.io/networkpolicies', 'CREATE'),

  async validate({ notes }, lookup) {
    const hasSimulated = lookup
      .list('minions/')
      .some((node) => partOf(metadataOf(node), 'labels')[SIMULATED_LABEL] === 'true')
    if (hasSimulated) notes.warn('NetworkPolicy is not enforced on simulated nodes')
  },
}
