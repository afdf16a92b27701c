import { Node, Pod } from '../../../api/generated/core.ts'
import { isReady, isTerminal } from '../../../api/objects/pods.ts'
import { addAmounts, allocatableOf, podRequests } from '../../../api/objects/requests.ts'
import type { NodeFreeCapacity, FreeCapacity } from '../model/index.ts'
import { allOf, type PlanSandboxChangeHistory, type SettledPlanSandboxState } from './course.ts'

/** What no pod has requested of each node, before and after. */
export function roomOnNodes(course: PlanSandboxChangeHistory): readonly NodeFreeCapacity[] {
  const before = roomAt(course.before)
  const after = roomAt(course.after)
  const names = [...new Set([...before.keys(), ...after.keys()])].toSorted()
  return names.map((name) => ({ name, before: before.get(name), after: after.get(name) }))
}

function roomAt(moment: SettledPlanSandboxState): ReadonlyMap<string, FreeCapacity> {
  const running = allOf(moment, Pod).filter((pod) => !isTerminal(pod))
  const pods = Map.groupBy(running, ({ spec }) => spec.nodeName)
  const roomOn = (node: Node): FreeCapacity => {
    const free = new Map(allocatableOf(node))
    for (const { spec } of pods.get(node.metadata.name) ?? [])
      addAmounts(free, podRequests(spec), -1)
    const left = (name: string): number => Math.max(0, free.get(name) ?? 0)
    return { cpu: left('cpu'), memory: left('memory'), pods: left('pods') }
  }
  const open = allOf(moment, Node).filter((node) => isReady(node) && !node.spec.unschedulable)
  return new Map(open.map((node) => [node.metadata.name, roomOn(node)]))
}

/** The room that a pod takes. */
export function sizeOf({ spec }: Pod): FreeCapacity {
  const requests = podRequests(spec)
  return { cpu: requests.get('cpu') ?? 0, memory: requests.get('memory') ?? 0, pods: 1 }
}
