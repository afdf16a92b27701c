import { objectsOf, partOf } from '../../api/json.ts'
import { isWriteOf, type AdmissionPlugin } from './plugin.ts'

const NOT_READY = { key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' }

/** Taints a new node, so that no pod is scheduled before the node controller has seen it ready. */
export const taintNodesByCondition: AdmissionPlugin = {
  name: 'TaintNodesByCondition',
  handles: (attributes) => isWriteOf(attributes, '/nodes', 'CREATE'),

  async mutate({ object: node }) {
    const spec = partOf(node, 'spec')
    const taints = objectsOf(spec['taints'])
    const isTainted = taints.some(
      ({ key, effect }) => key === NOT_READY.key && effect === NOT_READY.effect,
    )
    return isTainted ? node : { ...node, spec: { ...spec, taints: [...taints, NOT_READY] } }
  },
}
