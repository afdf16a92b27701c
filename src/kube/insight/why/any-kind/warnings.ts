import { durationText } from '../../../../base/index.ts'
import { timeOfEvent } from '../../../api/objects/events.ts'
import type { KubeObject } from '../../../api/objects/resource.ts'
import { on } from '../commands.ts'
import { eventsOf, type DiagnosisClusterView } from '../evidence.ts'
import { findingOf, nameOf, type TracedFinding } from '../finding.ts'

/** The warning of a CronJob after `kubectl create job --from`. */
export const MANUAL_RUN = 'UnexpectedJob'

const RECENT_MS = 600_000
/** Other checks judge by the present whether an object exists, and whether a probe passes. */
const JUDGED = /not found|does not exist|^(Readiness|Startup) probe/i
/** `kube/health` decides for how long these Events of a node count. */
const OF_HEALTH = ['NetworkRestored', 'NodeSilent']

/** An Event outlives its cause. So a warning counts only while it is the object's last news. */
export function warningFinding(
  object: KubeObject,
  evidence: DiagnosisClusterView,
  hasOwnChecks: boolean,
): TracedFinding | undefined {
  const last = eventsOf(evidence, object).find(({ reason }) => reason !== MANUAL_RUN)
  if (last?.type !== 'Warning' || (hasOwnChecks && JUDGED.test(last.message ?? '')))
    return undefined
  if (object.kind === 'Node' && OF_HEALTH.includes(last.reason ?? '')) return undefined
  const second = Math.floor(timeOfEvent(last) / 1000) * 1000
  // Within one second, a warning follows the edit that causes it, and precedes a good status.
  const isOutdated = object.metadata.managedFields?.some(({ time, subresource }) => {
    return Date.parse(time ?? '') + Number(subresource === 'status' && hasOwnChecks) > second
  })
  const ageMs = Math.max(0, Math.round((evidence.now - second) / 1000) * 1000)
  if (isOutdated || ageMs > RECENT_MS) return undefined
  return findingOf(
    'Warning',
    `The ${object.kind} ${object.metadata.name} has a warning: ${last.message}`,
    {
      chain: [`${nameOf(object)} got the Event ${last.reason} ${durationText(ageMs)} ago`],
      look: on(object, 'describe'),
    },
  )
}
