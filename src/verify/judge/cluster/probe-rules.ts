import { Pod } from '../../../kube/api/generated/core.ts'
import { isReady, isTerminal } from '../../../kube/api/objects/pods.ts'
import type { KubeInvariantCheck } from './check.ts'
import type { KubeObjectHistory } from './kube-object-history.ts'

/** In the end, each pod with probes on a simulated node is as its annotations make them answer. */
export function settledProbes(history: KubeObjectHistory): readonly KubeInvariantCheck[] {
  return history.list(Pod).flatMap((pod): KubeInvariantCheck[] => {
    const { annotations = {} } = pod.metadata
    const { readinessProbe, livenessProbe } = pod.spec.containers[0] ?? {}
    const isSimulated = 'simulated.keelson.io/start-delay' in annotations
    if (!isSimulated || !readinessProbe || !livenessProbe) return []
    const passes = (probe: string): boolean =>
      annotations[`simulated.keelson.io/${probe}`] !== 'false'
    const holds = isTerminal(pod) || (passes('live') && isReady(pod) === passes('ready'))
    const text = `a running pod ignores its probes: live ${passes('live')}, ready ${passes('ready')}`
    return [{ rule: 'probe', holds, text, objects: [pod] }]
  })
}
