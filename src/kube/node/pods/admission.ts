import type { Node, Pod, PodSpec, Taint } from '../../api/generated/core.ts'
import { isTrue } from '../../api/objects/conditions.ts'
import { nodeRequests } from '../../api/objects/devices.ts'
import { CRITICAL_PRIORITY } from '../../api/objects/pods.ts'
import {
  addAmounts,
  allocatableOf,
  hostPortsClash,
  hostPortsOf,
  lackingResources,
  podRequests,
  type ResourceAmounts,
} from '../../api/objects/requests.ts'
import { fitsNodeAffinity } from '../../api/objects/selectors.ts'
import { untoleratedTaints } from '../../api/objects/taints.ts'
import { sysctlRefusal } from '../config/sysctls.ts'
import { EVICTED } from './ending.ts'
import type { ReasonAndMessage } from './model.ts'

const MEMORY_PRESSURE: Taint = { key: 'node.kubernetes.io/memory-pressure', effect: 'NoSchedule' }

/** Each admission sums the requests of all pods of the node. */
const parsed = new WeakMap<PodSpec, ResourceAmounts>()

/** Whether a pod is admitted under pressure and never evicted. */
export function isCritical({ spec }: Pod): boolean {
  return (spec.priority ?? 0) >= CRITICAL_PRIORITY
}

/** Why a node that runs `others` refuses a pod, in the kubelet's words. Undefined if it fits. */
export function rejectionOf(
  pod: Pod,
  node: Node,
  others: readonly Pod[],
  allowedSysctls?: readonly string[],
): ReasonAndMessage | undefined {
  const { spec } = pod
  const sysctls = sysctlRefusal(spec, allowedSysctls)
  if (sysctls !== undefined) return { reason: 'SysctlForbidden', message: sysctls }
  const shortage = pressureOn(pod, node) ?? shortageOf(pod, node, others)
  if (shortage !== undefined) return shortage
  if (!fitsNodeAffinity(spec, node)) {
    return failed('NodeAffinity', "didn't match Pod's node affinity/selector")
  }
  const ports = hostPortsOf(spec)
  if (ports.length > 0 && others.some((other) => hostPortsClash(ports, hostPortsOf(other.spec)))) {
    return failed('NodePorts', "didn't have free ports for the requested pod ports")
  }
  if (untoleratedTaints(node.spec.taints, spec.tolerations, ['NoExecute']).length > 0) {
    return failed('TaintToleration', "had taints that the pod didn't tolerate")
  }
  return undefined
}

/** Why a resize must wait: `Infeasible` if it could not fit on the empty node, else `Deferred`. */
export function resizeProblemOf(
  pod: Pod,
  node: Node,
  others: readonly Pod[],
): ReasonAndMessage | undefined {
  const alone = shortageOf(pod, node, [])
  const message = (alone ?? shortageOf(pod, node, others))?.message
  return message === undefined ? undefined : { reason: alone ? 'Infeasible' : 'Deferred', message }
}

/** Memory pressure alone keeps out only pods of the class BestEffort. */
function pressureOn(pod: Pod, { status }: Node): ReasonAndMessage | undefined {
  const types = ['MemoryPressure', 'DiskPressure'].filter((type) => isTrue(status.conditions, type))
  if (types.length === 0 || isCritical(pod)) return undefined
  const isTolerant =
    untoleratedTaints([MEMORY_PRESSURE], pod.spec.tolerations, ['NoSchedule']).length === 0
  const bearsMemoryPressure = isTolerant || pod.status.qosClass !== 'BestEffort'
  if (bearsMemoryPressure && !types.includes('DiskPressure')) return undefined
  return { reason: EVICTED, message: `The node had condition: [${types.join(' ')}]. ` }
}

function requestsOf(pod: Pod): ResourceAmounts {
  const { spec, status } = pod
  if (status.extendedResourceClaimStatus !== undefined) return nodeRequests(pod)
  return parsed.getOrInsertComputed(spec, () => podRequests(spec))
}

function shortageOf(pod: Pod, node: Node, others: readonly Pod[]): ReasonAndMessage | undefined {
  const requests = requestsOf(pod)
  const allocatable = allocatableOf(node)
  const used = new Map<string, number>()
  for (const other of others) addAmounts(used, requestsOf(other))
  const [name] = lackingResources(requests, used, allocatable)
  if (name === undefined) return undefined
  const amounts = `requested: ${requests.get(name)}, used: ${used.get(name) ?? 0}, capacity: ${allocatable.get(name) ?? 0}`
  return {
    reason: `OutOf${name}`,
    message: `Node didn't have enough resource: ${name}, ${amounts}`,
  }
}

function failed(reason: string, problem: string): ReasonAndMessage {
  return { reason, message: `Predicate ${reason} failed: node(s) ${problem}` }
}
