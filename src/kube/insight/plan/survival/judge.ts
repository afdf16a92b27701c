// The report of `plan --lose` for each machine, at the moment of its loss. Pure.
import { listText } from '../../../../base/index.ts'
import { Node, PersistentVolume, Pod, Service } from '../../../api/generated/core.ts'
import { VOLUME_MARKS } from '../../../api/objects/local-volumes.ts'
import { controllerOf } from '../../../api/objects/owners.ts'
import { isActive, isReady, isTerminal } from '../../../api/objects/pods.ts'
import { keyOf, type KubeObject } from '../../../api/objects/resource.ts'
import { hasLabels, nodeSelectorMatches } from '../../../api/objects/selectors.ts'
import { refText } from '../model/index.ts'
import {
  allOf,
  workloadOf,
  type PlanSandboxChangeHistory,
  type SettledPlanSandboxState,
} from '../report/course.ts'
import { strandedClaims } from '../report/losses.ts'
import { outagesOf, workloadEffects } from '../report/pods.ts'
import { obstacleToRestart, type RunningNodesAndPods } from './restart.ts'

/** A voting member of the store. It is on the machine of the Node that has its name. */
export interface MachineLossVoterStatus {
  readonly name: string
  readonly isUp: boolean
}

/** What the objects do not tell. */
export interface MachineLossCheckFacts {
  /** Empty if the store is not known. */
  readonly votes: readonly MachineLossVoterStatus[]
  /** Nodes that have stopped reporting, although they may still be Ready. */
  readonly silent?: readonly string[]
}

/** A machine whose loss would stop something. */
export interface CriticalMachine {
  readonly name: string
  readonly reasons: readonly string[]
  /** False if the outage would end by itself, once its pods have started on other nodes. */
  readonly isLasting: boolean
}

/** What the cluster would survive now. It is plain JSON. */
export interface MachineLossSurvival {
  readonly anyOneMachine: boolean
  /** The running machines that it cannot lose, each with sentences that say why. */
  readonly needed: readonly CriticalMachine[]
  /** The nodes that are down already. Their pods count as lost, whatever their status says. */
  readonly down: readonly { readonly name: string; readonly pods: number }[]
}

export function survivalOf(
  objects: readonly KubeObject[],
  { votes, silent = [] }: MachineLossCheckFacts,
): MachineLossSurvival {
  const all = momentOf(objects)
  const gone = new Set([...silent, ...votes.filter(({ isUp }) => !isUp).map(({ name }) => name)])
  const isUp = (node: Node): boolean => isReady(node) && !gone.has(nameOf(node))
  const nodes = allOf(all, Node).filter(isUp)
  const podsOn = Map.groupBy(
    allOf(all, Pod).filter((pod) => !isTerminal(pod)),
    nodeOf,
  )
  const serving = nodes
    .flatMap((node) => podsOn.get(nameOf(node)) ?? [])
    .filter((pod) => isActive(pod) && isReady(pod))
  const finders = [
    quorumNeeds(votes),
    onlyCopies(all, nodes),
    onlyPods(all, serving, { nodes, podsOn }),
  ]
  const needed = [...new Set([...nodes.map(nameOf), ...votes.map(({ name }) => name)])]
    .toSorted()
    .map((name): CriticalMachine => {
      const found = finders.flatMap((find) => find(name) ?? [])
      const isLasting = found.some((one) => one.isLasting)
      return { name, reasons: found.map(({ text }) => text), isLasting }
    })
    .filter(({ reasons }) => reasons.length > 0)
  const down = allOf(all, Node)
    .filter((node) => !isUp(node))
    .map((node) => ({ name: nameOf(node), pods: podsOn.get(nameOf(node))?.length ?? 0 }))
  return { anyOneMachine: needed.length === 0, needed, down }
}

/** One kind of reason why the machine of a name is needed. */
type MachineLossImpactCheck = (
  name: string,
) => { readonly text: string; readonly isLasting: boolean } | undefined

function quorumNeeds(votes: readonly MachineLossVoterStatus[]): MachineLossImpactCheck {
  const up = votes.filter(({ isUp }) => isUp).map(({ name }) => name)
  const hasSpare = up.length - 1 > votes.length / 2
  const text =
    votes.length === 1 ? 'it is the only member of the store' : 'the store would lose its quorum'
  return (name) => (!hasSpare && up.includes(name) ? { text, isLasting: true } : undefined)
}

function onlyCopies(all: SettledPlanSandboxState, nodes: readonly Node[]): MachineLossImpactCheck {
  const single = allOf(all, PersistentVolume).filter(({ metadata: { annotations } }) =>
    nodes.every((node) => nameOf(node) !== annotations?.[VOLUME_MARKS.copy]),
  )
  const volumesOn = Map.groupBy(single, ({ spec }) => {
    const required = spec.nodeAffinity?.required
    return required && nodes.find((node) => nodeSelectorMatches(required, node))?.metadata.name
  })
  return (name) => {
    const volumes = volumesOn.get(name)
    const claims = volumes ? strandedClaims(lossOf(name, [...nodes, ...volumes])) : []
    const names = claims.map((claim) => `${claim.namespace}/${claim.name}`)
    if (names.length === 0) return undefined
    return { text: `it has the only copy of ${listText(names)}`, isLasting: true }
  }
}

/** Only a pod without a twin elsewhere can be missed, so most nodes need no report. */
function onlyPods(
  all: SettledPlanSandboxState,
  serving: readonly Pod[],
  running: RunningNodesAndPods,
): MachineLossImpactCheck {
  const twins = Map.groupBy(serving, (pod) =>
    JSON.stringify([controllerOf(pod)?.uid ?? pod.metadata.uid, pod.metadata.labels]),
  )
  const together = [...twins.values()].filter((pods) => new Set(pods.map(nodeOf)).size === 1)
  const loneOn = Map.groupBy(together.flat(), nodeOf)
  const others = [...all.objects.values()].filter(({ kind }) => kind !== Pod.kind)
  const inNamespace = Map.groupBy([...others, ...serving], ({ metadata }) => metadata.namespace)
  return (name) => {
    const lone = loneOn.get(name) ?? []
    const matters = (one: KubeObject): boolean =>
      one.kind !== Service.kind ||
      lone.some(({ metadata }) => hasLabels(metadata.labels, (one as Service).spec.selector))
    const namespaces = new Set(lone.map(({ metadata }) => metadata.namespace))
    const course = lossOf(
      name,
      [...namespaces].flatMap((one) => inNamespace.get(one) ?? []).filter(matters),
    )
    const out = outagesOf(course, workloadEffects(course)).map(refText)
    if (out.length === 0) return undefined
    const text = `it has every ready pod of ${listText(out)}`
    const isMissed = (pod: Pod): boolean => out.includes(refText(workloadOf(pod, all.objects)))
    // Only a Service is out if the pods belong to a workload of a custom kind.
    const missed = lone.some(isMissed) ? lone.filter(isMissed) : lone
    const obstacle = obstacleToRestart(all, running, name, missed)
    if (obstacle === undefined) return { text, isLasting: false }
    const { pod, why } = obstacle
    return { text: `${text}; ${keyOf(pod.metadata)} would stay down: ${why}`, isLasting: true }
  }
}

/** The course of a plan up to the loss, before any controller has acted. */
function lossOf(node: string, objects: readonly KubeObject[]): PlanSandboxChangeHistory {
  const now = momentOf(objects)
  return { before: now, after: now, podChanges: [], everything: now.objects, lost: new Set([node]) }
}

function momentOf(objects: readonly KubeObject[]): SettledPlanSandboxState {
  return { objects: new Map(objects.map((one) => [one.metadata.uid, one])), refusals: [] }
}

function nameOf({ metadata }: Node): string {
  return metadata.name
}

function nodeOf({ spec }: Pod): string {
  return spec.nodeName ?? ''
}
