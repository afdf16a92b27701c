import { each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { CONTAINER, LABELS, lifeCycle, templateCases } from './templates.ts'

const template = { spec: { restartPolicy: 'Never', containers: [CONTAINER] } }
const steps = stepsFor({ apiVersion: 'batch/v1', kind: 'Job', spec: { template } })
const { create, update, merge, remove, list } = steps
const INDEXED = { 'spec.completionMode': 'Indexed', 'spec.completions': 5 }
const SELECTED = { 'spec.selector.matchLabels': LABELS, 'spec.template.metadata.labels': LABELS }
const START = '2025-01-01T00:00:00Z'
const END = '2025-01-01T00:05:00Z'
const DONE = { startTime: START, completionTime: END, succeeded: 1 }
const conditions = (...types: string[]) => types.map((type) => ({ type, status: 'True' }))
const codes = (operator: string, values: number[]) => ({ onExitCodes: { operator, values } })

export const suite: Suite = {
  cases: {
    ...lifeCycle(steps, { 'spec.parallelism': 2 }),
    ...templateCases(steps, 'spec.template'),
    ...each(create, {
      'has no restart policy': { 'spec.template.spec.restartPolicy': undefined },
      'restarts on failure': { 'spec.template.spec.restartPolicy': 'OnFailure' },
      'is a work queue': { 'spec.parallelism': 3 },
      'has completions': { 'spec.completions': 4 },
      'has negative counts': { 'spec.parallelism': -1, 'spec.backoffLimit': -1 },
      'has a deadline and a TTL': {
        'spec.activeDeadlineSeconds': 60,
        'spec.ttlSecondsAfterFinished': 0,
      },
      'has template labels': { 'spec.template.metadata.labels': LABELS },
      'has a selector without manualSelector': SELECTED,
      'has a manual selector': { ...SELECTED, 'spec.manualSelector': true },
      'lacks its manual selector': { 'spec.manualSelector': true },
      'has a manual selector that misses its template': {
        'spec.selector.matchLabels': LABELS,
        'spec.manualSelector': true,
      },
      'is copied with the labels of another Job': {
        'spec.template.metadata.labels': { 'controller-uid': 'b', 'job-name': 'b' },
      },
      'is indexed': INDEXED,
      'is indexed without completions': { 'spec.completionMode': 'Indexed', 'spec.parallelism': 2 },
      'is indexed with too long a name': { ...INDEXED, 'metadata.name': 'a'.repeat(62) },
      'has an unknown completion mode': { 'spec.completionMode': 'Ordered' },
      'limits retries per index': { ...INDEXED, 'spec.backoffLimitPerIndex': 1 },
      'limits retries per index without indexes': { 'spec.backoffLimitPerIndex': 1 },
      'limits failed indexes alone': { ...INDEXED, 'spec.maxFailedIndexes': 1 },
      'has a success policy': {
        ...INDEXED,
        'spec.successPolicy.rules.0.succeededIndexes': '0,2-3',
      },
      'succeeds by a missing index': {
        ...INDEXED,
        'spec.successPolicy.rules.0.succeededIndexes': '7',
      },
      'has a success policy without indexes': { 'spec.successPolicy.rules.0.succeededCount': 1 },
      'replaces only failed pods': { 'spec.podReplacementPolicy': 'Failed' },
      'has an unknown replacement policy': { 'spec.podReplacementPolicy': 'Never' },
      'is managed by another controller': { 'spec.managedBy': 'example.com/queue' },
      'is managed by a name without a domain': { 'spec.managedBy': 'queue' },
    }),
    ...each((rule: Edits) => create({ 'spec.podFailurePolicy.rules': [rule] }), {
      'fails on an exit code': { action: 'FailJob', ...codes('In', [42]) },
      'fails on exit code 0': { action: 'FailJob', ...codes('In', [0]) },
      'fails on unordered exit codes': { action: 'FailJob', ...codes('NotIn', [2, 1]) },
      'has an unknown failure action': { action: 'Retry', ...codes('In', [1]) },
      'ignores disruptions': { action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget' }] },
      'has a failure rule without a cause': { action: 'Count' },
    }),
    'has a failure policy and replaces terminating pods': create({
      'spec.podFailurePolicy.rules': [{ action: 'FailJob', ...codes('In', [42]) }],
      'spec.podReplacementPolicy': 'TerminatingOrFailed',
    }),
    ...each((edits: Edits) => [create(), update(edits)], {
      'changes its image': { 'spec.template.spec.containers.0.image': 'b' },
      'changes its completions': { 'spec.completions': 3 },
      'changes its completion mode': { 'spec.completionMode': 'Indexed' },
      'is suspended': { 'spec.suspend': true },
      'changes its node selector while running': { 'spec.template.spec.nodeSelector.a': 'b' },
    }),
    'changes its node selector while suspended': [
      create({ 'spec.suspend': true }),
      merge({ 'spec.template.spec.nodeSelector.a': 'b' }),
    ],
    'is scaled elastically': [
      create(INDEXED),
      merge({ 'spec.completions': 8, 'spec.parallelism': 8 }),
    ],
    'changes only its indexed completions': [create(INDEXED), merge({ 'spec.completions': 8 })],
    ...each((status: Edits) => [create(), merge({ status }, '/status')], {
      completes: { ...DONE, conditions: conditions('SuccessCriteriaMet', 'Complete') },
      'completes without meeting its criteria': { ...DONE, conditions: conditions('Complete') },
      'has a completion time while running': DONE,
      'reports a negative count': { active: -1 },
      'reports more ready than active pods': { active: 1, ready: 2 },
      'reports indexes without having any': { completedIndexes: '0' },
    }),
    'is selected by its successes': [create(), list('?fieldSelector=status.successful=0')],
    'is deleted in the background': [create(), remove('', { propagationPolicy: 'Background' })],
  },
  known: {
    "kube-apiserver defaults a Job's labels on reading it, and Keelson on storing it.": [
      'has a name of 64 characters',
      'is updated without a change',
      'is applied, again, and with a change',
    ],
  },
}
