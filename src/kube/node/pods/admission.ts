import type { Node, Pod } from '../../api/generated/core.ts'
import {
  addAmounts,
  allocatableOf,
  hostPortsClash,
  hostPortsOf,
  lackingResources,
  podRequests,
} from '../../api/objects/requests.ts'
import { fitsNodeAffinity } from '../../api/objects/selectors.ts'
import { untoleratedTaints } from '../../api/objects/taints.ts'
import type { Cause } from './model.ts'

/** Why a node that runs `others` refuses a pod, in the kubelet's words. Undefined if it fits. */
export function rejectionOf(pod: Pod, node: Node, others: readonly Pod[]): Cause | undefined {
  const { spec } = pod
  const shortage = shortageOf(pod, node, others)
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

function shortageOf({ spec }: Pod, node: Node, others: readonly Pod[]): Cause | undefined {
  const requests = podRequests(spec)
  const allocatable = allocatableOf(node)
  const used = new Map<string, number>()
  for (const other of others) addAmounts(used, podRequests(other.spec))
  const [name] = lackingResources(requests, used, allocatable)
  if (name === undefined) return undefined
  const amounts = `requested: ${requests.get(name)}, used: ${used.get(name) ?? 0}, capacity: ${allocatable.get(name) ?? 0}`
  return {
    reason: `OutOf${name}`,
    message: `Node didn't have enough resource: ${name}, ${amounts}`,
  }
}

function failed(reason: string, problem: string): Cause {
  return { reason, message: `Predicate ${reason} failed: node(s) ${problem}` }
}
