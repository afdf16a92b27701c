// Joins a survey of all namespaces with the findings that `status` has for the same cluster.
import { errorText } from '../../../base/index.ts'
import type { KubeClient } from '../../client/kube-client.ts'
import { judgeCluster } from '../../health/cluster.ts'
import { isFault, leftToStatus } from '../../health/finding.ts'
import type { HealthCheckTime } from '../../health/nodes.ts'
import { readCluster } from '../../health/read.ts'
import { worstFirst } from './finding.ts'
import { headlineOf, surveyFinding, type WhyReport, type WhyScanFinding } from './report.ts'
import {
  NOT_CHECKED,
  type HealthFinding,
  identityOf,
  notChecked,
} from '../../../base/health/finding.ts'

const WITHOUT_STATUS = [
  leftToStatus("the store's members, API servers, clocks, backups and certificates"),
]

/** What the answer about a whole cluster is made of. */
export interface WhyClusterAnswerInputs {
  readonly survey: () => Promise<WhyReport>
  readonly present: () => HealthCheckTime
  /** Undefined if the members could not be asked. */
  readonly ofStatus: readonly HealthFinding[] | undefined
}

/** If `status` knows why the API does not answer, this reports that cause instead of an error. */
export async function surveyCluster(
  client: KubeClient,
  sources: WhyClusterAnswerInputs,
): Promise<WhyReport> {
  const { survey, present, ofStatus } = sources
  const has = (wanted: string): boolean => ofStatus?.some(({ code }) => code === wanted) === true
  if (has('QuorumLost')) return withoutApi(ofStatus)
  try {
    const [report, ofCluster] = await Promise.all([survey(), clusterFindings(client, present())])
    return withFindings(report, ofCluster, ofStatus)
  } catch (error) {
    if (!['ApiUnreachable', 'ApiServerSilent', 'ApiAddressSilent'].some(has)) throw error
    return withoutApi(ofStatus)
  }
}

/** The findings that need only the API. Never rejects. */
export function clusterFindings(
  client: KubeClient,
  present: HealthCheckTime,
): Promise<readonly HealthFinding[]> {
  return readCluster(client).then(
    (objects) => judgeCluster(objects, present),
    (error: unknown) => [notChecked('nodes', errorText(error))],
  )
}

/**
 * A survey explains one cause for each object, and sees no member. So this adds each fault that it
 * lacks. `ofStatus` is undefined if the members could not be asked.
 */
export function withFindings(
  report: WhyReport,
  ofCluster: readonly HealthFinding[],
  ofStatus: readonly HealthFinding[] = WITHOUT_STATUS,
): WhyReport {
  const { findings: known = [], unchecked: limits = [] } = report
  const faults = [...ofStatus, ...missingFrom(ofStatus, ofCluster)].filter(isFault)

  const findings = [...known, ...missingFrom(known, faults).map(listed)].toSorted(worstFirst)
  const gaps = [...ofStatus, ...ofCluster].filter(({ code }) => code === NOT_CHECKED)
  const unchecked = [...gaps.map(({ check, remedy }) => `${check} (${remedy})`), ...limits]
  const [worst] = findings
  const joined = { ...report, findings, unchecked }
  if (worst !== undefined && worst !== known[0]) return { ...joined, ...headlineOf(worst) }
  if (report.verdict !== 'healthy' || gaps.length === 0) return joined
  // The store of another machine's cluster is out of reach by design, which is no failure.
  if (gaps.every(({ remedy }) => remedy === WITHOUT_STATUS[0]?.remedy)) {
    const rest =
      ofStatus === WITHOUT_STATUS ? 'the store was not checked' : 'keelson status checks more'
    return {
      ...joined,
      summary: `No finding: the Kubernetes objects passed their checks, but ${rest}.`,
    }
  }
  const summary = 'Cannot tell whether the cluster is healthy, because some checks could not run.'
  return { ...joined, verdict: 'undecided', summary }
}

function withoutApi(ofStatus: readonly HealthFinding[] | undefined): WhyReport {
  const summary = 'The API does not answer.'
  const blind: WhyReport = { verdict: 'undecided', summary, chain: [], unread: [] }
  return withFindings(blind, [notChecked('workloads', 'the API does not answer')], ofStatus)
}

function missingFrom(
  known: readonly HealthFinding[],
  findings: readonly HealthFinding[],
): readonly HealthFinding[] {
  const identities = new Set(known.map(identityOf))
  return findings.filter((finding) => !identities.has(identityOf(finding)))
}

/** A finding of `status` as one entry of a survey. */
function listed(finding: HealthFinding): WhyScanFinding {
  const { subject, remedy } = finding
  // The checks read only kinds of the core group.
  const objects = subject && subject.kind !== 'Member' ? [{ apiVersion: 'v1', ...subject }] : []
  return surveyFinding(finding, objects, remedy === undefined ? {} : { remedy })
}
