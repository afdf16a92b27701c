// From the scheduler's reasons, which are kube-scheduler's words, to a cause that names things.
import { Node, type Pod } from '../../../api/generated/core.ts'
import { controllerOf } from '../../../api/objects/owners.ts'
import { hostPortsClash } from '../../../api/objects/requests.ts'
import { keyOf } from '../../../api/objects/resource.ts'
import { selectorMatches } from '../../../api/objects/selectors.ts'
import { untoleratedTaints } from '../../../api/objects/taints.ts'
import { claimNamesOf } from '../../../api/objects/volumes.ts'
import type { SchedulerNodeInfo } from '../../../scheduler/core/node-state.ts'
import type { SchedulerPodInfo } from '../../../scheduler/core/pod-info.ts'
import { kubectl, noting, on, sequence, type SuggestedShellCommand } from '../commands.ts'
import { findingOf, labelsText, someOf, suspect, type TracedFinding } from '../finding.ts'
import { fixOf } from '../fixes/kinds.ts'
import { amountText, smallerRequests } from '../fixes/resources.ts'
import { roleFinding } from '../shape/k3s.ts'
import { cordonOf, outageOf, troubleOf } from './node.ts'
import { changeContainers, changeSpec, type PodOwningWorkload } from './origin.ts'

/** The pod that fits nowhere. */
export interface DiagnosedUnschedulablePod {
  readonly info: SchedulerPodInfo
  readonly origin: PodOwningWorkload
}

/** A node with the reasons of the first filter that it fails. */
export interface SchedulerRejectedNode {
  readonly state: SchedulerNodeInfo
  readonly reasons: readonly string[]
}

/** A reason with the nodes that have it, of which `state` is the first. */
interface SchedulingObstacle extends DiagnosedUnschedulablePod {
  readonly reason: string
  readonly state: SchedulerNodeInfo
  readonly states: readonly SchedulerNodeInfo[]
}

const ANY_NODE =
  'This removes the requirement. If the pod needs a particular node, label that node instead.'

/** The later a filter runs, the earlier it stands: its nodes came closest to taking the pod. */
const REASONS: readonly (readonly [RegExp, (obstacle: SchedulingObstacle) => TracedFinding])[] = [
  [/anti-affinity/, antiAffinity],
  [/pod affinity/, affinity],
  [/topology spread/, spread],
  [/[vV]olume/, volumes],
  [/^Insufficient /, shortage],
  [/^Too many pods/, tooManyPods],
  [/free ports/, hostPort],
  [/unschedulable/, ({ state: { node } }) => outageOf(node) ?? cordonOf(node)],
  [/taint/, taint],
]

/** Explains the nodes that pass the most filters. */
export function closestRejection(
  pending: DiagnosedUnschedulablePod,
  rejected: readonly SchedulerRejectedNode[],
): TracedFinding {
  const reasons = rejected.flatMap((one) => one.reasons)
  for (const [pattern, explain] of REASONS) {
    const reason = reasons.find((one) => pattern.test(one))
    const states = rejected
      .filter((one) => reason !== undefined && one.reasons.includes(reason))
      .map(({ state }) => state)
    if (reason && states[0]) return explain({ ...pending, reason, state: states[0], states })
  }
  const message = `No node can take the pod: ${reasons[0]}.`
  return findingOf('Unschedulable', message, { look: on(pending.info.pod, 'describe') })
}

/** A pod whose `nodeSelector` or node affinity leaves no node. */
export function unselected(
  { spec }: Pick<Pod, 'spec'>,
  origin: PodOwningWorkload,
  nodes: readonly Node[],
): TracedFinding {
  const lacking = Object.entries(spec.nodeSelector ?? {}).find(([key, value]) => {
    return nodes.every(({ metadata }) => metadata.labels?.[key] !== value)
  })
  if (lacking === undefined) {
    const [term] =
      spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution
        ?.nodeSelectorTerms ?? []
    const rules = term?.matchExpressions?.map(({ key, operator, values = [] }) =>
      [key, operator, ...values].join(' '),
    )
    const what = rules ? `node affinity: ${rules.join(', ')}` : labelsText(spec.nodeSelector)
    const look = kubectl(undefined, 'get', 'nodes', '--show-labels')
    return findingOf('NoNodeSelected', `No node matches the pod's ${what}.`, { look })
  }
  const ofRole = roleFinding(lacking, origin, nodes)
  if (ofRole !== undefined) return ofRole
  const [key, value] = lacking
  const values = new Set(nodes.flatMap(({ metadata }) => metadata.labels?.[key] ?? []))
  return findingOf(
    'NoNodeSelected',
    `No node has the label ${key}=${value}, which the pod's nodeSelector asks for.`,
    {
      chain: values.size === 0 ? [] : [`the nodes have ${key}=${someOf([...values])}`],
      fix: fixOf(
        'removeNodeSelector',
        noting(changeSpec(origin, { nodeSelector: { [key]: null } }), ANY_NODE),
      ),
    },
  )
}

function taint({ info: { pod }, origin, state: { node } }: SchedulingObstacle): TracedFinding {
  const { tolerations = [] } = pod.spec
  const [found] = untoleratedTaints(node.spec.taints, tolerations, ['NoSchedule', 'NoExecute'])
  const { key, value, effect } = found ?? {}
  const trouble = key?.startsWith('node.kubernetes.io/') && (outageOf(node) ?? troubleOf(node))
  if (trouble) return trouble
  const text = `${key}${value ? `=${value}` : ''}:${effect}`

  return findingOf(
    'TaintNotTolerated',
    `The pod does not tolerate the taint ${text} of the node ${node.metadata.name}.`,
    {
      fix: fixOf('tolerateTaints', tolerate(origin, node)),
      suspects: [suspect(Node, node.metadata)],
    },
  )
}

/** Adds tolerations for the taints that keep a workload's pods off a node. */
export function tolerate(
  origin: PodOwningWorkload,
  { spec }: Node,
): SuggestedShellCommand | undefined {
  const { tolerations = [] } = origin.spec ?? {}
  const added = untoleratedTaints(spec.taints, tolerations, ['NoSchedule', 'NoExecute']).map(
    ({ key, value, effect }) => ({ key, value, effect }),
  )
  return noting(
    changeSpec(origin, { tolerations: [...tolerations, ...added] }),
    'The taint may be meant to reserve the node for other workloads.',
  )
}

function shortage({
  info: { requests },
  origin,
  states,
  reason,
}: SchedulingObstacle): TracedFinding {
  const name = reason.slice('Insufficient '.length)
  const wanted = requests.get(name) ?? 0
  const frees = states.map((one) => (one.allocatable.get(name) ?? 0) - (one.used.get(name) ?? 0))
  const free = Math.max(0, ...frees)
  const text = (amount: number): string =>
    name === 'cpu' ? `${amount / 1000}` : amountText(name, amount)
  const unit = name !== 'cpu' ? `of ${name}` : wanted === 1000 ? 'CPU' : 'CPUs'
  const asks = `The pod requests ${text(wanted)} ${unit}`
  if (states.every(({ allocatable }) => !allocatable.get(name))) {
    const look = kubectl(undefined, 'describe', 'nodes')
    return findingOf('NoRoom', `${asks}, which no suitable node offers.`, { look })
  }

  return findingOf('NoRoom', `${asks}, but no suitable node has more than ${text(free)} free.`, {
    fix: fixOf('lowerRequests', smallerRequests(origin, name, wanted, free)),
    look: kubectl(undefined, 'describe', 'nodes'),
  })
}

function tooManyPods({ state: { name, node, allocatable } }: SchedulingObstacle): TracedFinding {
  const message = `The node ${name} already runs its maximum of ${allocatable.get('pods')} pods.`
  return findingOf('NoRoom', message, {
    subject: { kind: node.kind, name },
    look: on(node, 'describe'),
  })
}

function hostPort({ info, origin, state: { name, pods } }: SchedulingObstacle): TracedFinding {
  const holder = [...pods.values()].find((one) => hostPortsClash(info.hostPorts, one.hostPorts))
  const taken = info.hostPorts.find((one) => hostPortsClash([one], holder?.hostPorts ?? []))
  return findingOf(
    'HostPortTaken',
    `The hostPort ${taken?.port ?? 'of the pod'} is taken on every suitable node.`,
    {
      chain: holder ? [`on ${name}, the pod ${keyOf(holder.pod.metadata)} uses that port`] : [],
      fix: fixOf(
        'removeHostPort',
        info.pod.spec.hostNetwork
          ? undefined
          : noting(
              changeContainers(origin, ({ ports }) => ({
                ports: ports
                  ?.filter((one) => one.hostPort)
                  .map(({ containerPort }) => ({ containerPort, hostPort: null })),
              })),
              'This removes the hostPort, so clients must reach the pods through a Service.',
            ),
      ),
    },
  )
}

function volumes({ info: { pod }, reason }: SchedulingObstacle): TracedFinding {
  const claims = claimNamesOf(pod)
  return findingOf(
    'VolumeUnusable',
    `No suitable node can use the claim ${claims.join(', ')}: ${reason}.`,
    { look: kubectl(pod.metadata.namespace, 'describe', 'pvc', ...claims) },
  )
}

function spread({ info: { pod }, origin, state: { node } }: SchedulingObstacle): TracedFinding {
  const all = pod.spec.topologySpreadConstraints ?? []
  const strict = all.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule')
  const unlabelled = strict.find(({ topologyKey }) => !node.metadata.labels?.[topologyKey])
  const keys = strict.map(({ topologyKey }) => topologyKey)
  const relaxed = keys.map((topologyKey) => ({ topologyKey, whenUnsatisfiable: 'ScheduleAnyway' }))
  return findingOf(
    'SpreadUnsatisfiable',
    unlabelled
      ? `The pod must spread over ${unlabelled.topologyKey}, but the nodes lack that label.`
      : `Each node with room would exceed the pod's maxSkew over ${keys.join(', ')}.`,
    { fix: fixOf('relaxSpread', changeSpec(origin, { topologySpreadConstraints: relaxed })) },
  )
}

function affinity({ info: { pod }, states }: SchedulingObstacle): TracedFinding {
  const { namespace } = pod.metadata
  const [term] =
    pod.spec.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []
  const match = states
    .flatMap(({ pods }) => [...pods.values()].map((one) => one.pod.metadata))
    .find(({ labels }) => selectorMatches(term?.labelSelector, labels))
  const isElsewhere =
    match && match.namespace !== namespace && !term?.namespaces && !term?.namespaceSelector
  const wanted = labelsText(term?.labelSelector?.matchLabels) || 'its selector'
  const detail = isElsewhere
    ? `the rule names no namespaces, and the pod with ${wanted} is in ${match.namespace}`
    : `no pod with ${wanted} runs in the same ${term?.topologyKey}`
  return findingOf(
    'AffinityUnsatisfiable',
    `No suitable node satisfies the pod's required pod affinity: ${detail}.`,
  )
}

function antiAffinity({
  info: { pod },
  origin,
  states,
  reason,
}: SchedulingObstacle): TracedFinding {
  const names = someOf(states.map(({ name }) => name))
  if (reason.includes('existing')) {
    const message = `The anti-affinity of other pods keeps the pod off ${names}.`
    return findingOf('AntiAffinity', message)
  }
  const command = sequence(changeSpec(origin, preferring(pod)), removeOldPods(pod, origin))
  const note = 'Replicas can then share a node, and fail together with that node.'
  return findingOf(
    'AntiAffinity',
    `The pod's required anti-affinity rules out every suitable node: ${names}.`,
    {
      fix:
        origin.kind === 'Deployment'
          ? fixOf('preferAntiAffinity', noting(command, note))
          : undefined,
    },
  )
}

/** The change that makes preferences of the required terms of an anti-affinity. */
function preferring({ spec }: Pod): object {
  const {
    requiredDuringSchedulingIgnoredDuringExecution: required = [],
    preferredDuringSchedulingIgnoredDuringExecution: preferred = [],
  } = spec.affinity?.podAntiAffinity ?? {}
  const added = required.map((podAffinityTerm) => ({ weight: 100, podAffinityTerm }))
  const terms = {
    requiredDuringSchedulingIgnoredDuringExecution: null,
    preferredDuringSchedulingIgnoredDuringExecution: [...preferred, ...added],
  }
  return { affinity: { podAntiAffinity: terms } }
}

/** The anti-affinity of the running pods would keep their replacements off the nodes too. */
function removeOldPods(pod: Pod, origin: PodOwningWorkload): SuggestedShellCommand {
  const { namespace } = pod.metadata
  // kube-scheduler does not soon retry a pod that met the old ones, so the restart makes new pods.
  const command = sequence(
    kubectl(namespace, 'delete', `replicaset/${controllerOf(pod)?.name}`, '--cascade=foreground'),
    on(origin, 'rollout restart'),
  )
  return noting(
    command,
    `This stops the running pods, because their rule would block the new pods. Expect a short outage.`,
  )
}
