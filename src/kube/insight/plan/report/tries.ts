// Where pods compete for room, the order in which the scheduler sees them decides which ones fit.
import { seededRandom } from '../../../../base/index.ts'
import { Node, Pod } from '../../../api/generated/core.ts'
import { isActive } from '../../../api/objects/pods.ts'
import { fitsNodeAffinity } from '../../../api/objects/selectors.ts'
import { untoleratedTaints } from '../../../api/objects/taints.ts'
import {
  HAZARDS,
  refText,
  type ChangeImpactPlan,
  type FreeCapacity,
  type SchedulerDependentOutcome,
} from '../model/index.ts'
import { allOf, byRef, workloadOf, type PlanSandboxChangeHistory } from './course.ts'
import { sizeOf } from './room.ts'

/** Longer than a pod takes to end, and shorter than one takes to start. */
const SPREAD_MS = 4000
const AMOUNTS = ['cpu', 'memory', 'pods'] as const

/** Delays by workload for further tries: small pods first, large ones first, and at random. */
export function otherOrders(
  plan: ChangeImpactPlan,
  { before, after, everything }: PlanSandboxChangeHistory,
): readonly ReadonlyMap<string, number>[] {
  const fresh = allOf(after, Pod).filter(
    (pod) => isActive(pod) && !before.objects.has(pod.metadata.uid),
  )
  const rooms = new Map(plan.nodes.map((node) => [node.name, node.after]))
  const nodes = allOf(after, Node)
  const groups = Map.groupBy(fresh, (pod) => refText(workloadOf(pod, everything)))
  const workloads = [...groups].flatMap(([name, pods]) => {
    const [pod] = pods
    if (pod === undefined) return []
    const size = sizeOf(pod)
    const places = nodes
      .filter((node) => admits(node, pod))
      .flatMap(({ metadata }) => rooms.get(metadata.name) ?? [])
      .map((room) => placesIn(room, size))
    // Another placement wastes less than one place on each node, and about one for each rival.
    const atRisk = Math.min(places.length, fresh.length - pods.length)
    const needsOwnNode =
      pod.spec.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution
    const waits = pods.some(({ spec }) => spec.nodeName === undefined)
    const isTight = waits || sum(places) < atRisk || (needsOwnNode && places.includes(0))
    return { name, size, isOpen: atRisk > 0 && isTight }
  })
  if (plan.loop !== undefined || !workloads.some(({ isOpen }) => isOpen)) return []
  const totals = AMOUNTS.map((name) => sum(workloads.map(({ size }) => size[name])))
  const shareOf = (size: FreeCapacity): number =>
    sum(AMOUNTS.map((name, at) => size[name] / (totals[at] || 1)))
  const names = workloads
    .toSorted((a, b) => shareOf(a.size) - shareOf(b.size))
    .map(({ name }) => name)
  const random = seededRandom(1)
  const step = SPREAD_MS / names.length
  return [
    new Map(names.map((name, at) => [name, at * step])),
    new Map(names.toReversed().map((name, at) => [name, at * step])),
    new Map(names.map((name) => [name, random.below(SPREAD_MS)])),
  ]
}

/** The try in which most pods wait, with the outages and refusals of all tries. */
export function worstOf(
  first: ChangeImpactPlan,
  others: readonly ChangeImpactPlan[],
): ChangeImpactPlan {
  if (others.length === 0) return first
  const waiting = ({ unschedulable }: ChangeImpactPlan): number =>
    sum(unschedulable.map(({ pods }) => pods))
  const plans = [first, ...others].toSorted(
    (a, b) => waiting(b) - waiting(a) || b.hazards.length - a.hazards.length,
  )
  const [worst = first] = plans
  const marked = <Item extends SchedulerDependentOutcome>(
    items: readonly Item[],
    listOf: (plan: ChangeImpactPlan) => readonly Item[],
    degreeOf: (item: Item) => unknown,
  ): readonly Item[] =>
    items.toSorted(byRef).map((item) => {
      const isSame = (other: Item): boolean =>
        refText(other) === refText(item) && degreeOf(other) === degreeOf(item)
      return plans.every((plan) => listOf(plan).some(isSame)) ? item : { ...item, isPossible: true }
    })
  const outages = plans
    .flatMap((plan) => plan.outages)
    .toSorted((a, b) => a.ready.after - b.ready.after)
  const blocks = distinct(
    plans.flatMap((plan) => plan.blocks),
    (one) => `${refText(one)} ${one.by}`,
  )
  const note =
    'Pods compete for room, so the scheduler decides which ones fit. ' +
    `This is the worst of ${plans.length} simulations, and a worse outcome is not ruled out.`
  return {
    ...worst,
    hazards: HAZARDS.filter((hazard) => plans.some(({ hazards }) => hazards.includes(hazard))),
    findings: [worst, ...plans].find(({ findings }) => findings.length > 0)?.findings ?? [],
    outages: marked(
      distinct(outages, refText),
      (plan) => plan.outages,
      ({ ready }) => ready.after > 0,
    ),
    unschedulable: marked(
      worst.unschedulable,
      (plan) => plan.unschedulable,
      ({ pods }) => pods,
    ),
    blocks: marked(
      blocks,
      (plan) => plan.blocks,
      ({ by }) => by,
    ),
    unknowns: [note, ...worst.unknowns],
  }
}

function admits(node: Node, { spec }: Pod): boolean {
  const taints = untoleratedTaints(node.spec.taints, spec.tolerations, ['NoSchedule', 'NoExecute'])
  return fitsNodeAffinity(spec, node) && taints.length === 0
}

function placesIn(room: FreeCapacity, size: FreeCapacity): number {
  const counts = AMOUNTS.filter((name) => size[name] > 0).map((name) => room[name] / size[name])
  return Math.max(0, Math.floor(Math.min(...counts)))
}

function distinct<Item>(items: readonly Item[], keyOf: (item: Item) => string): readonly Item[] {
  return [...Map.groupBy(items, keyOf).values()].flatMap((same) => same.slice(0, 1))
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((all, one) => all + one, 0)
}
