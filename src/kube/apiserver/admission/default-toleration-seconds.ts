import type { JsonObject } from '../../../proto/index.ts'
import { objectsOf, partOf, withFields } from '../../api/json.ts'
import { isWriteOf, type AdmissionPlugin } from './plugin.ts'

const TOLERATIONS = ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable'].map(
  (key) => ({ key, operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 300 }),
)

/** Lets a pod stay five minutes on a failed node, unless it has a toleration of its own. */
export const defaultTolerationSeconds: AdmissionPlugin = {
  name: 'DefaultTolerationSeconds',
  handles: (attributes) => isWriteOf(attributes, '/pods', 'CREATE', 'UPDATE'),

  async mutate({ object: pod }) {
    const spec = partOf(pod, 'spec')
    const own = objectsOf(spec['tolerations'])
    const missing = TOLERATIONS.filter(({ key }) => !own.some((one) => covers(one, key)))
    if (missing.length === 0) return pod
    return { ...pod, spec: withFields(spec, { tolerations: [...own, ...missing] }) }
  },
}

/** A toleration without a key or an effect matches all. */
function covers({ key, effect = 'NoExecute' }: JsonObject, taint: string): boolean {
  return (key ?? taint) === taint && effect === 'NoExecute'
}
