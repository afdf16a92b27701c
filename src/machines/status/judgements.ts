// What `keelson status` makes of the facts that it has gathered. Pure.
import type { MachineLossSurvival } from '../../kube/insight/plan/survival/index.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

/** The longest list of names in a finding. */
const NAMES_MAX = 5
const FINDINGS_MAX = 10
const SPREAD =
  'if a member or node is down, start it; otherwise add machines, replicas or replicated ' +
  'volumes; keelson plan --lose MACHINE shows what would stop'

/** A Node. `renewedAt` is the time in its Lease, if that could be read. */
export interface NodeReadinessFacts {
  readonly name: string
  readonly isReady: boolean
  readonly renewedAt?: number | undefined
}

/** A cluster with one member is not meant to survive a loss, so it gets no warning for that. */
export function judgeSurvival(
  { needed, down }: MachineLossSurvival,
  hasOneMember: boolean,
): HealthFinding[] {
  const { ok, warning } = verdictsOf('survives')
  const lost = down
    .filter(({ pods }) => pods > 0)
    .slice(0, NAMES_MAX)
    .map(({ name, pods }) =>
      verdictsOf('pods').warning(
        'PodsOnDeadNode',
        `The node ${name} is down, so its pods (${pods}) count as stopped, even if kubectl still shows them as Running.`,
        `start the node again; if you want to remove it instead, first check its volumes with keelson volume list`,
      ),
    )
  if (needed.length === 0)
    return [...lost, ok('The cluster would survive the loss of any one machine.')]
  const sorted = needed.toSorted((a, b) => Number(b.isLasting) - Number(a.isLasting))
  const judged = (line: string, isLasting = false): HealthFinding => {
    if (!isLasting) return ok(line)
    if (hasOneMember) return ok(`${line} This is expected in a cluster with one member.`)
    return warning('MachineIndispensable', line, SPREAD)
  }
  const lines = sorted.slice(0, NAMES_MAX).map(({ name, reasons, isLasting }) => {
    const outage = isLasting ? 'a lasting outage' : 'an outage until its pods have moved'
    return judged(
      `Losing the machine ${name} would cause ${outage}: ${reasons.join('; ')}.`,
      isLasting,
    )
  })
  if (needed.length > NAMES_MAX) {
    const rest = `The cluster also depends on ${needed.length - NAMES_MAX} more of its machines, which --output json lists.`
    lines.push(judged(rest, sorted[NAMES_MAX]?.isLasting))
  }
  return [...lost, ...lines]
}

/** Counts the nodes. Those that are `down` have findings of their own. */
export function judgeNodeCount(all: number, down: number): HealthFinding {
  const { ok, warning, failure } = verdictsOf('nodes')
  const count = `${all - down} of ${all} nodes are ready.`
  if (down === 0) return ok(all === 0 ? 'The cluster has no nodes.' : count)
  return down < all
    ? warning('NodesDown', count, 'start the nodes that are down, or remove them from the cluster')
    : failure('NoNodeReady', count, 'start Keelson on each node, and run keelson doctor there')
}

/** Keeps the first few findings of each check, since one broken node shows on all of its peers. */
export function abridged(findings: readonly HealthFinding[]): HealthFinding[] {
  return [...Map.groupBy(findings, ({ check }) => check)].flatMap(([check, all]) => {
    const sorted = all.toSorted(
      (a, b) => Number(b.level === 'failure') - Number(a.level === 'failure'),
    )
    const [next, ...rest] = sorted.slice(FINDINGS_MAX)
    if (next === undefined) return sorted
    const message = `This list leaves out ${rest.length + 1} more of the findings about ${check}.`
    const remedy = 'run keelson why -A'
    const more = { ...verdictsOf(check).hint('MoreFindings', message, remedy), level: next.level }
    return [...sorted.slice(0, FINDINGS_MAX), more]
  })
}
