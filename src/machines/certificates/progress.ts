// Which machines a rotation waits for, and why.
import type { Node } from '../../kube/api/generated/core.ts'
import { isReady } from '../../kube/api/objects/pods.ts'
import { SIMULATED_LABEL } from '../../kube/api/objects/simulated.ts'
import { isAfter, REPORT, type CaRotationOrder, type CaRotationReport } from './order.ts'

/** The machines of a cluster. */
export interface CaRotationMachines {
  readonly nodes: readonly Node[]
  /** The names of the store's members. */
  readonly members: readonly string[]
  /** The reports of vote-only members, which have no Node. */
  readonly voters?: ReadonlyMap<string, CaRotationReport>
  /** Nodes that the operator has left out. */
  readonly without: readonly string[]
}

/** Undefined if the machine has made none. */
export function reportOf(node: Node | undefined): CaRotationReport | undefined {
  try {
    return JSON.parse(node?.metadata.annotations?.[REPORT] ?? '') as CaRotationReport
  } catch {
    return undefined
  }
}

/** A line for each machine that has not carried out `order`, or without one cannot take part. */
export function obstaclesOf(
  { nodes, members, voters, without }: CaRotationMachines,
  order?: CaRotationOrder,
): string[] {
  const real = nodes.filter(({ metadata }) => metadata.labels?.[SIMULATED_LABEL] !== 'true')
  const others = order?.phase === 'sign' ? [] : real.map(({ metadata }) => metadata.name)
  const names = new Set([...members, ...others.filter((name) => !without.includes(name))])
  return [...names].toSorted().flatMap((name) => {
    const node = real.find(({ metadata }) => metadata.name === name)
    const obstacle = obstacleOf(node, order, voters?.get(name))
    return obstacle === undefined ? [] : [`${name}: ${obstacle}`]
  })
}

function obstacleOf(
  node: Node | undefined,
  order: CaRotationOrder | undefined,
  ofVoter?: CaRotationReport,
): string | undefined {
  const report = ofVoter ?? reportOf(node)
  if (order && report?.done?.id === order.id && !isAfter(order, report.done)) return undefined
  if (!ofVoter && (node === undefined || !isReady(node))) {
    return 'it is not ready; start it, or run keelson machine remove'
  }
  if (!report) return 'it was not started by keelson join; skip it with --without'
  return order && (report.problem ?? 'it has not answered; it may be down')
}
