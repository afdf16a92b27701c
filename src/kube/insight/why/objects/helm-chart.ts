import { HelmChart, JOB_NAMESPACE, type HelmChartConfig } from '../../../addons/helm/resources.ts'
import { Job } from '../../../api/generated/batch.ts'
import { conditionOf } from '../../../api/objects/conditions.ts'
import { kubectl, on } from '../commands.ts'
import { isAbsent, type DiagnosisClusterView } from '../evidence.ts'
import { findingOf, IN_PROGRESS, nameOf, via, type TracedFinding } from '../finding.ts'
import { jobFinding } from './jobs.ts'

/** Why the release of a HelmChart is not as the HelmChart asks. */
export function helmChartFinding(
  chart: HelmChart,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { jobName: name, conditions } = chart.status ?? {}
  const ready = conditionOf(conditions, 'Ready')
  if (ready === undefined || ready.status === 'True') return undefined
  const at = { namespace: JOB_NAMESPACE, name: name ?? '' }
  const job = name === undefined ? undefined : evidence.ifAllowed(() => evidence.get(Job, at))
  if (ready.reason === 'Progressing') {
    const ofJob = job && evidence.ifAllowed(() => jobFinding(job, evidence))
    const message = `The HelmChart ${chart.metadata.name} is not ready yet: ${ready.message}.`
    return via(`${nameOf(chart)} waits for its Job`, ofJob) ?? findingOf(IN_PROGRESS, message)
  }
  const hasLog = job !== undefined && ready.reason === 'HelmFailed'
  return findingOf(
    'HelmChartFails',
    `The HelmChart ${chart.metadata.name} fails: ${ready.message}`,
    {
      chain: [`${nameOf(chart)} has Ready=False, with the reason ${ready.reason}`],
      look: hasLog ? kubectl(JOB_NAMESPACE, 'logs', nameOf(job)) : on(chart, 'describe'),
      ...remedyFor(ready.reason, at.name),
    },
  )
}

/** Says that a HelmChartConfig has no HelmChart to add to. */
export function helmConfigFinding(
  config: HelmChartConfig,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const { namespace, name } = config.metadata
  if (!isAbsent(evidence, HelmChart, config.metadata)) return undefined
  return findingOf(
    'SettingIgnored',
    `The HelmChartConfig ${name} has no effect, because there is no HelmChart ${namespace}/${name}.`,
    {
      remedy: 'Give it the namespace and the name of a HelmChart, or create that HelmChart.',
      look: kubectl(undefined, 'get', 'helmcharts', '--all-namespaces'),
    },
  )
}

function remedyFor(reason: string | undefined, job: string): Pick<TracedFinding, 'remedy'> {
  if (reason === 'ImageMissing') {
    return {
      remedy: `Load the image on the nodes, or name another image that has helm and sh in the key image of the ConfigMap ${JOB_NAMESPACE}/keelson-helm.`,
    }
  }
  if (reason !== 'JobFailed') return {}
  return {
    remedy: `Correct the HelmChart. To try it again unchanged, delete the Job ${JOB_NAMESPACE}/${job}.`,
  }
}
