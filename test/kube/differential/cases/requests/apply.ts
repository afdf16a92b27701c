import { edited, request, withHeaders, type Edits, type Suite } from '../../steps.ts'
import { configMap, deployment } from './objects.ts'
import { NOT_A_SERVER_ERROR } from './reasons.ts'

const { create, update, merge, apply, applyOnly } = deployment
const APP = 'spec.template.spec.containers.0'
const OTHER = '?fieldManager=other'
const KUBECTL = '?fieldManager=kubectl'
const TWO = { 'spec.replicas': 2 }
const THREE = { 'spec.replicas': 3 }
const yaml = (text: string, query = OTHER) =>
  request('PATCH', configMap.path + query, text, 'application/apply-patch+yaml')
const HEAD = 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\n'

/** Creates the object as a client-side `kubectl apply` does. */
function savingConfig(edits: Edits, manager = 'kubectl-client-side-apply') {
  const manifest = edited(deployment.base, { ...edits, 'metadata.namespace': '$id' })
  const annotations = {
    'kubectl.kubernetes.io/last-applied-configuration': `${JSON.stringify(manifest)}\n`,
  }
  return create({ ...edits, 'metadata.annotations': annotations }, `?fieldManager=${manager}`)
}

export const suite: Suite = {
  cases: {
    'in YAML': yaml(`${HEAD}data:\n  a: |\n    text\n`),
    'in malformed YAML': yaml('a: [b'),
    'with a repeated key': yaml(`${HEAD}data:\n  a: b\n  a: c\n`),
    'without a manager': yaml(HEAD, ''),
    'without a kind': configMap.apply({ kind: undefined }),
    'without a version': configMap.apply({ apiVersion: undefined }),
    'without a name': configMap.apply({ metadata: undefined }),
    'under another name': configMap.apply({ 'metadata.name': 'b' }),
    'with an unknown field': apply({ 'spec.replica': 2 }),
    'with a wrong type': apply({ 'spec.replicas': 'two' }),
    'with managedFields': apply({ 'metadata.managedFields': [{ manager: 'a' }] }),
    'with a uid for a missing object': apply({ 'metadata.uid': '1' }),
    'with a stale version': [
      apply(),
      apply(TWO),
      apply({ 'metadata.resourceVersion': '$firstVersion' }),
    ],
    'with a status': apply({ status: { replicas: 3 } }),
    'with nulls and empty objects': apply({
      'metadata.creationTimestamp': null,
      'spec.strategy': {},
      [`${APP}.resources`]: {},
      status: {},
    }),
    'with a repeated variable': apply({ [`${APP}.env`]: [{ name: 'A' }, { name: 'A' }] }),
    'with a container without a name': apply({ [`${APP}.name`]: undefined }),
    'with a port without its protocol': [
      apply({ [`${APP}.ports`]: [{ containerPort: 80 }] }),
      apply({ [`${APP}.ports`]: [{ containerPort: 81 }] }),
    ],
    'with an invalid result': applyOnly(TWO),
    'with a quantity in another form': [
      apply({ [`${APP}.resources.limits.cpu`]: 0.5 }),
      apply({ [`${APP}.resources.limits.cpu`]: '500m' }),
    ],
    'in a dry run': [apply({}, '?dryRun=All'), deployment.get()],
    'drops a field': [apply({ ...TWO, 'metadata.labels.a': 'b' }), apply()],
    'drops a container': [
      apply({ 'spec.template.spec.containers.1': { name: 'b', image: 'b' } }),
      apply(),
    ],
    'drops all its fields': [configMap.apply(), configMap.applyOnly({})],
    'shares a field, then drops it': [apply(TWO), applyOnly(TWO, OTHER), apply()],
    'conflicts with an applier': [apply(TWO), applyOnly(THREE, OTHER)],
    'conflicts with an updater': [create(TWO), apply(THREE)],
    'conflicts with two managers': [
      create(TWO),
      merge({ 'spec.minReadySeconds': 1, 'spec.paused': true }, OTHER),
      apply({ ...THREE, 'spec.minReadySeconds': 2, 'spec.paused': false }),
    ],
    'conflicts over an atomic list': [
      apply({ [`${APP}.args`]: ['a'] }),
      apply({ [`${APP}.args`]: ['a', 'b'] }, OTHER),
    ],
    'conflicts with a scaler': [apply(TWO), merge(THREE, '/scale'), apply(TWO)],
    'takes a field by force': [apply(TWO), applyOnly(THREE, `${OTHER}&force=true`)],
    'adds to a keyed list': [
      apply(),
      applyOnly({ 'spec.template.spec.containers': [{ name: 'b', image: 'b' }] }, OTHER),
      apply(),
    ],
    'adds to a set': [
      configMap.apply({ 'metadata.finalizers': ['example.com/a'] }),
      configMap.applyOnly({ 'metadata.finalizers': ['example.com/b'] }, OTHER),
      configMap.apply(),
    ],
    'loses a field to an update': [apply(TWO), update(THREE), apply()],
    'to the status': [apply(), applyOnly({ 'status.replicas': 1, ...THREE }, '/status')],
    'to the status of a missing object': applyOnly({ 'status.replicas': 1 }, '/status'),
    'to the scale': [
      apply(),
      applyOnly({ apiVersion: 'autoscaling/v1', kind: 'Scale', ...THREE }, `/scale${OTHER}`),
    ],
    'after the managers were reset': [
      create(TWO),
      merge({ 'metadata.managedFields': [{}] }),
      update({ 'spec.paused': true }),
      apply(THREE),
    ],
    'managers are set to an empty list': [create(), merge({ 'metadata.managedFields': [] })],
    'manager is renamed': [create(), update({ 'metadata.managedFields.0.manager': 'b' })],
    'manager comes from the user agent': withHeaders(configMap.create(), {
      'user-agent': 'My Operator/v1.2 (linux/amd64)',
    }),
    'after client-side apply, by kubectl': [savingConfig(TWO), apply(THREE, KUBECTL)],
    'after create with a saved config': [
      savingConfig(TWO, 'kubectl-create'),
      apply(THREE, KUBECTL),
    ],
    'after client-side apply, by another manager': [savingConfig(TWO), apply(THREE)],
    'after client-side apply and an edit': [
      savingConfig(TWO),
      merge({ 'spec.replicas': 5 }, OTHER),
      apply(THREE, KUBECTL),
    ],
    'by kubectl without a saved config': [create(TWO), apply(THREE, KUBECTL)],
  },
  known: {
    'Keelson takes what a configuration omits from the URL, as its release 0.1.0 did.': [
      'without a kind',
      'without a version',
      'without a name',
    ],
    [NOT_A_SERVER_ERROR]: [
      'with an unknown field',
      'with a wrong type',
      'with a repeated variable',
    ],
    "Keelson's warning names the field's path, and kube-apiserver's the line.": [
      'with a repeated key',
    ],
    'kube-apiserver invents an owner for a replica count that has none, and reports a conflict.': [
      'to the scale',
    ],
  },
}
