import type { DaemonSet } from '../../../api/generated/apps.ts'
import type { Node, Pod, PodSpec, Toleration } from '../../../api/generated/core.ts'
import { isTerminal } from '../../../api/objects/pods.ts'
import { isDeleting, oldestFirst, type Draft } from '../../../api/objects/resource.ts'
import { fitsNodeAffinity, NAME_FIELD, targetNodeOf } from '../../../api/objects/selectors.ts'
import { untoleratedTaints } from '../../../api/objects/taints.ts'
import { podFromTemplate } from '../../claim.ts'
import { REVISION_HASH } from '../history.ts'

const TEMPLATE_GENERATION = 'deprecated.daemonset.template.generation'

/** A daemon serves its node also when the node is cordoned, under pressure or out of reach. */
const TOLERATED = [
  tolerating('not-ready', 'NoExecute'),
  tolerating('unreachable', 'NoExecute'),
  tolerating('disk-pressure', 'NoSchedule'),
  tolerating('memory-pressure', 'NoSchedule'),
  tolerating('pid-pressure', 'NoSchedule'),
  tolerating('unschedulable', 'NoSchedule'),
]
const TOLERATED_ON_HOST_NETWORK = [...TOLERATED, tolerating('network-unavailable', 'NoSchedule')]

/** A node with the pods that a DaemonSet has on it or on the way to it. */
export interface DaemonSetNode {
  readonly nodeName: string
  /** Whether the node is to have a pod. */
  readonly shouldRun: boolean
  /** Whether a pod may stay. A `NoSchedule` taint keeps only new pods away. */
  readonly mayStay: boolean
  /** Bound pods first, then by age. Pods that have ended and are being deleted are left out. */
  readonly pods: readonly Pod[]
}

/** One site for each node, and the unbound pods whose node does not exist. */
export function sitesOf(
  { spec: { template } }: DaemonSet,
  nodes: readonly Node[],
  pods: readonly Pod[],
): { readonly sites: readonly DaemonSetNode[]; readonly stranded: readonly Pod[] } {
  const present = pods.filter((one) => !(isDeleting(one) && isTerminal(one)))
  const byNode = Map.groupBy(present, targetNodeOf)
  const tolerations = tolerationsOf(template.spec)
  const sites = nodes.map((node): DaemonSetNode => {
    const { name } = node.metadata
    const fits = (template.spec.nodeName ?? name) === name && fitsNodeAffinity(template.spec, node)
    const taints = untoleratedTaints(node.spec.taints, tolerations, ['NoSchedule', 'NoExecute'])
    return {
      nodeName: name,
      shouldRun: fits && taints.length === 0,
      mayStay: fits && taints.every(({ effect }) => effect === 'NoSchedule'),
      pods: (byNode.get(name) ?? []).toSorted(
        (a, b) => Number(isBound(b)) - Number(isBound(a)) || oldestFirst(a, b),
      ),
    }
  })
  for (const { nodeName } of sites) byNode.delete(nodeName)
  // The pod garbage collector deletes the bound pods of a deleted node.
  const stranded = [...byNode.values()].flat().filter((pod) => !isBound(pod) && !isDeleting(pod))
  return { sites, stranded }
}

/** A new pod that the scheduler can place on this node only. */
export function newDaemon(set: DaemonSet, nodeName: string, hash: string): Draft<Pod> {
  const { template } = set.spec
  const { affinity } = template.spec
  const generation = set.metadata.annotations?.[TEMPLATE_GENERATION]
  const labels = {
    ...template.metadata.labels,
    [REVISION_HASH]: hash,
    ...(generation === undefined ? {} : { 'pod-template-generation': generation }),
  }
  const term = { matchFields: [{ key: NAME_FIELD, operator: 'In', values: [nodeName] }] } as const
  const nodeAffinity = {
    ...affinity?.nodeAffinity,
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [term] },
  }
  return {
    metadata: { ...podFromTemplate(template, set).metadata, labels },
    spec: {
      ...template.spec,
      tolerations: tolerationsOf(template.spec),
      affinity: { ...affinity, nodeAffinity },
    },
  }
}

function isBound({ spec }: Pod): boolean {
  return spec.nodeName !== undefined
}

function tolerationsOf({ tolerations = [], hostNetwork }: PodSpec): readonly Toleration[] {
  const automatic = hostNetwork === true ? TOLERATED_ON_HOST_NETWORK : TOLERATED
  const isReplaced = ({ key, operator, effect }: Toleration): boolean =>
    automatic.some((one) => one.key === key && one.operator === operator && one.effect === effect)
  return [...tolerations.filter((one) => !isReplaced(one)), ...automatic]
}

function tolerating(condition: string, effect: Toleration['effect']): Toleration {
  return { key: `node.kubernetes.io/${condition}`, operator: 'Exists', effect }
}
