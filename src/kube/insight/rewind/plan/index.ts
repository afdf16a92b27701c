import { checked } from '../../../client/manifests/parse.ts'
import type { KubeTransport } from '../../../client/transport.ts'
import { makePlan, type ChangeImpactPlan, type MakePlanOptions } from '../../plan/index.ts'
import type { PreparedRewind } from '../rewind.ts'

/** What would follow from the writes of a rewind that the API accepts. The diff has its steps. */
export async function planRewind(
  transport: KubeTransport,
  { steps, report: { changes } }: PreparedRewind,
  options?: MakePlanOptions,
): Promise<ChangeImpactPlan> {
  const accepted = steps.filter((_, at) => changes[at]?.error === undefined)
  const apply = accepted.flatMap(({ wanted }) =>
    wanted ? checked({ value: wanted, origin: '' }) : [],
  )
  const remove = accepted.filter(({ wanted }) => wanted === undefined)
  const namespace = steps.find((step) => step.namespace !== undefined)?.namespace
  const change = { apply, areWhole: true, remove, namespace }
  return { ...(await makePlan(transport, change, options)), steps: [] }
}

/** Why a rewind with this plan must not be written; undefined if it deletes no volume's data. */
export function obstacleIn({ data }: ChangeImpactPlan): string | undefined {
  // A plan lists every deleted namespace, and its claims by themselves.
  const lost = data.filter(({ kind, fate }) => fate === 'deleted' && kind !== 'Namespace')
  if (lost.length === 0) return undefined
  const volumes = lost.map(({ name, volume = name }) => volume)
  return `the rewind would delete the data of the volume ${volumes.join(', ')}`
}
