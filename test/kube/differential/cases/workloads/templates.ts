import { below, type stepsFor, type Cases, type Edits } from '../../steps.ts'

export const CONTAINER = { name: 'app', image: 'nginx:1.27' }
export const LABELS = { app: 'web' }
export const TEMPLATE = { metadata: { labels: LABELS }, spec: { containers: [CONTAINER] } }
export const SELECTED = { selector: { matchLabels: LABELS }, template: TEMPLATE }

export const DEPLOYMENT = { apiVersion: 'apps/v1', kind: 'Deployment', spec: SELECTED }
export const POD = { apiVersion: 'v1', kind: 'Pod', spec: { containers: [CONTAINER] } }

type Steps = ReturnType<typeof stepsFor>

/** What users do with an object of any kind. `change` is a valid edit of a mutable field. */
export function lifeCycle(steps: Steps, change: Edits): Cases {
  const { create, update, replace, merge, apply, list, table, remove, removeAll } = steps
  return {
    'is created': create(),
    'is created twice': [create(), create()],
    'is created in a dry run': [create({}, '?dryRun=All'), list()],
    'gets a generated name': create({ metadata: { generateName: 'web-' } }),
    'has a name in upper case': create({ 'metadata.name': 'Web' }),
    'has a name with dots': create({ 'metadata.name': 'web.v1' }),
    'has a name of 64 characters': create({ 'metadata.name': 'a'.repeat(64) }),
    'is updated': [create(), update(change)],
    'is updated without a change': [create(), update()],
    'is replaced by its manifest': [create(), replace(change)],
    'is replaced though missing': replace(),
    'is labelled': [create(), merge({ 'metadata.labels.tier': 'front' })],
    'is annotated': [create(), merge({ 'metadata.annotations.note': 'x' })],
    'is applied, again, and with a change': [apply(), apply(), apply(change)],
    'is listed': [create(), create({ 'metadata.name': 'b' }), list(), table()],
    'is deleted': [create(), remove()],
    'is deleted in the foreground': [create(), remove('?propagationPolicy=Foreground')],
    'is deleted with its collection': [create(), removeAll()],
  }
}

/** What can be wrong with the pod template of any workload. */
export function templateCases({ create }: Steps, at: string): Cases {
  const template = (edits: Edits) => create(below(at, edits))
  return {
    'has no template': create({ [at]: undefined }),
    'has no containers': template({ 'spec.containers': [] }),
    'has a container without an image': template({ 'spec.containers.0.image': undefined }),
    'has an invalid template label': template({ 'metadata.labels.tier': 'a b' }),
    'has an invalid template annotation': template({ 'metadata.annotations': { 'a b': 'c' } }),
    'restarts never': template({ 'spec.restartPolicy': 'Never' }),
    'restarts always': template({ 'spec.restartPolicy': 'Always' }),
    'has a pod deadline': template({ 'spec.activeDeadlineSeconds': 60 }),
    'has ephemeral containers': template({
      'spec.ephemeralContainers': [{ name: 'debug', image: 'busybox' }],
    }),
    'has limits without requests': template({ 'spec.containers.0.resources.limits.cpu': '0.5' }),
    'selects nodes by a deprecated label': template({
      'spec.nodeSelector': { 'beta.kubernetes.io/os': 'linux' },
    }),
  }
}

/** The selector of a workload of the group `apps`. */
export function selectorCases({ create, merge }: Steps): Cases {
  const expression = (operator: string, values?: string[]) =>
    create({ 'spec.selector': { matchExpressions: [{ key: 'app', operator, values }] } })
  return {
    'has no spec': create({ spec: undefined }),
    'has no selector': create({ 'spec.selector': undefined }),
    'has an empty selector': create({ 'spec.selector': {} }),
    'has a selector that misses its template': create({ 'spec.selector.matchLabels.app': 'db' }),
    'has a template without labels': create({ 'spec.template.metadata': undefined }),
    'selects by an expression': expression('In', ['web', 'api']),
    'selects by In without values': expression('In'),
    'selects by an unknown operator': expression('Equals', ['web']),
    'changes its selector': [
      create(),
      merge({ 'spec.selector.matchLabels.app': 'b', 'spec.template.metadata.labels.app': 'b' }),
    ],
    'has a negative minReadySeconds': create({ 'spec.minReadySeconds': -1 }),
  }
}

/** The replica count, and the subresources `scale` and `status`. */
export function replicaCases({ create, get, update, merge }: Steps): Cases {
  const status = (fields: object) => [create(), update({ status: fields }, '/status')]
  return {
    'has no replicas': create({ 'spec.replicas': 0 }),
    'has negative replicas': create({ 'spec.replicas': -1 }),
    'is scaled by an update': [create(), get('/scale'), update({ 'spec.replicas': 3 }, '/scale')],
    'is scaled to zero by a patch': [create(), merge({ 'spec.replicas': 0 }, '/scale')],
    'is scaled below zero': [create(), merge({ 'spec.replicas': -2 }, '/scale')],
    'is created with a status': create({ status: { replicas: 3 } }),
    'reports its status': status({ replicas: 2, readyReplicas: 1, observedGeneration: 1 }),
    'reports more ready than existing replicas': status({ replicas: 1, readyReplicas: 2 }),
    'reports more available than ready replicas': status({ replicas: 2, availableReplicas: 2 }),
    'reports negative replicas': status({ replicas: -1 }),
  }
}
