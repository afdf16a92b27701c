import type { JsonObject } from '../../../proto/index.ts'
import { autoscalerAsV2 } from '../../api/autoscaling/versions.ts'
import { selectorText } from '../../api/label-selector.ts'
import { isObject, partOf, textIn, textOf } from '../../api/json.ts'
import {
  age,
  at,
  ageOf,
  type TimeDependentCell,
  isTrue,
  labels,
  objectsAt,
  size,
  someOf,
  text,
} from './cells.ts'
import { AGE, column, NAME, integerColumn, type PrinterColumnsByKind } from './columns.ts'
import { containers } from './core-columns.ts'
import { ageText } from '../../../base/time/age-text.ts'

function selector(path: string): (object: JsonObject) => string {
  return (object) => selectorText(at(object, path)) || '<none>'
}

const CONTAINERS = containers('spec.template.spec.containers')
const WORKLOAD = [...CONTAINERS, column('Selector', selector('spec.selector'), 1)]

const READY = column('Ready', (object) => {
  const count = (path: string): number => Number(at(object, path) ?? 0)
  return `${count('status.readyReplicas')}/${count('spec.replicas')}`
})

/** A Job's status is the first of these that holds. */
const JOB_STATES = [
  'Complete',
  'Failed',
  'Terminating',
  'Suspended',
  'FailureTarget',
  'SuccessCriteriaMet',
]

function jobStatus(job: JsonObject): string {
  const isTerminating = at(job, 'metadata.deletionTimestamp') !== undefined
  const found = JOB_STATES.find((one) => (one === 'Terminating' ? isTerminating : isTrue(job, one)))
  return found ?? 'Running'
}

function completions(job: JsonObject): string {
  const done = Number(at(job, 'status.succeeded') ?? 0)
  const wanted = at(job, 'spec.completions')
  if (wanted !== undefined && wanted !== null) return `${done}/${textOf(wanted)}`
  const parallel = Number(at(job, 'spec.parallelism') ?? 0)
  return parallel > 1 ? `${done}/1 of ${parallel}` : `${done}/1`
}

function jobDuration(job: JsonObject): string | TimeDependentCell {
  const started = textOf(at(job, 'status.startTime'))
  if (started === '') return ''
  const ended = textOf(at(job, 'status.completionTime'))
  return ended === '' ? ageOf(started) : ageText(Date.parse(ended) - Date.parse(started))
}

function suspended(job: JsonObject): string {
  const value = at(job, 'spec.suspend')
  return typeof value !== 'boolean' ? '<unset>' : value ? 'True' : 'False'
}

/** The TARGETS cell of an autoscaler: the current and target value of each metric. */
function metrics(scaler: JsonObject): string {
  const current = objectsAt(scaler, 'status.currentMetrics')
  const shown = objectsAt(scaler, 'spec.metrics').map((metric, index) => {
    const type = textIn(metric, 'type')
    const part = type.charAt(0).toLowerCase() + type.slice(1)
    const target = partOf(metric, part)['target']
    if (!isObject(target)) return '<unknown type>'
    const now = partOf(current[index] ?? {}, part)['current']
    return metricText(part, metric, target, isObject(now) ? now : {})
  })
  return someOf(shown, 2, '<none>', ', ')
}

function metricText(part: string, metric: JsonObject, target: JsonObject, now: JsonObject): string {
  const isOfPods = part === 'resource' || part === 'containerResource'
  const known = (name: string): string => textOf(now[name]) || '<unknown>'
  const average = textOf(target['averageValue'])
  if (isOfPods) {
    const what = textOf(partOf(metric, part)['name'])
    if (average !== '') return `${what}: ${known('averageValue')}/${average}`
    const percent = (value: string): string => (/^\d/.test(value) ? `${value}%` : value)
    const wanted = textOf(target['averageUtilization']) || '<auto>'
    return `${what}: ${percent(known('averageUtilization'))}/${percent(wanted)}`
  }
  if (average === '') return `${known('value')}/${textOf(target['value'])}`
  return `${known('averageValue')}/${average}${part === 'pods' ? '' : ' (avg)'}`
}

function controller(object: JsonObject): string {
  const owner = objectsAt(object, 'metadata.ownerReferences').find(
    (one) => one['controller'] === true,
  )
  if (owner === undefined) return '<none>'
  const group = textIn(owner, 'apiVersion').split('/').slice(0, -1).join()
  const kind = `${textIn(owner, 'kind')}${group === '' ? '' : `.${group}`}`
  return `${kind.toLowerCase()}/${textIn(owner, 'name')}`
}

/** The columns of workloads, autoscalers and disruption budgets. */
export const workloadColumns: PrinterColumnsByKind = {
  'apps/ControllerRevision': [
    NAME,
    column('Controller', controller),
    { ...integerColumn('Revision', 'revision'), type: 'string' },
    AGE,
  ],
  'apps/DaemonSet': [
    NAME,
    integerColumn('Desired', 'status.desiredNumberScheduled'),
    integerColumn('Current', 'status.currentNumberScheduled'),
    integerColumn('Ready', 'status.numberReady'),
    integerColumn('Up-to-date', 'status.updatedNumberScheduled'),
    integerColumn('Available', 'status.numberAvailable'),
    column('Node Selector', labels('spec.template.spec.nodeSelector')),
    AGE,
    ...WORKLOAD,
  ],
  'apps/Deployment': [
    NAME,
    READY,
    { ...integerColumn('Up-to-date', 'status.updatedReplicas'), type: 'string' },
    { ...integerColumn('Available', 'status.availableReplicas'), type: 'string' },
    AGE,
    ...WORKLOAD,
  ],
  'apps/ReplicaSet': [
    NAME,
    integerColumn('Desired', 'spec.replicas'),
    integerColumn('Current', 'status.replicas'),
    integerColumn('Ready', 'status.readyReplicas'),
    AGE,
    ...WORKLOAD,
  ],
  'apps/StatefulSet': [NAME, READY, AGE, ...CONTAINERS],
  'autoscaling/HorizontalPodAutoscaler': [
    NAME,
    column('Reference', (object) => {
      const { kind, name } = (at(object, 'spec.scaleTargetRef') ?? {}) as JsonObject
      return `${textOf(kind)}/${textOf(name)}`
    }),
    column('Targets', (object) => metrics(autoscalerAsV2(object))),
    column('MinPods', text('spec.minReplicas', '<unset>')),
    column('MaxPods', (object) => Number(at(object, 'spec.maxReplicas') ?? 0)),
    column('Replicas', (object) => Number(at(object, 'status.currentReplicas') ?? 0)),
    AGE,
  ],
  'autoscaling/Scale': [
    column('Name', text('metadata.name')),
    integerColumn('Desired', 'spec.replicas'),
    integerColumn('Available', 'status.replicas'),
    AGE,
  ],
  'batch/CronJob': [
    NAME,
    column('Schedule', text('spec.schedule')),
    column('Timezone', text('spec.timeZone', '<none>')),
    { ...column('Suspend', suspended), type: 'boolean' },
    integerColumn('Active', size('status.active')),
    column('Last Schedule', age('status.lastScheduleTime', '<none>')),
    AGE,
    ...containers('spec.jobTemplate.spec.template.spec.containers'),
    column('Selector', selector('spec.jobTemplate.spec.selector'), 1),
  ],
  'batch/Job': [
    NAME,
    column('Status', jobStatus),
    column('Completions', completions),
    column('Duration', jobDuration),
    AGE,
    ...WORKLOAD,
  ],
  'policy/PodDisruptionBudget': [
    NAME,
    column('Min Available', text('spec.minAvailable', 'N/A')),
    column('Max Unavailable', text('spec.maxUnavailable', 'N/A')),
    integerColumn('Allowed Disruptions', 'status.disruptionsAllowed'),
    AGE,
  ],
}
