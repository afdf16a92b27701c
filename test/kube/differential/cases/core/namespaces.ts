import { each, request, SETTLE, stepsFor, type Suite } from '../../steps.ts'
import { clusterLifeCycle } from './fixtures.ts'

const steps = stepsFor({ apiVersion: 'v1', kind: 'Namespace' })
const { create, update, replace, merge, get, list, remove } = steps
const NAME = 'kubernetes.io/metadata.name'
const finalize = (finalizers: string[]) => replace({ spec: { finalizers } }, '/finalize')

export const suite: Suite = {
  cases: {
    ...clusterLifeCycle(steps, { 'metadata.labels.team': 'a' }),
    ...each(create, {
      'has a finalizer of its own': { 'spec.finalizers': ['example.com/backup'] },
      'has an unqualified finalizer': { 'spec.finalizers': ['backup'] },
      'has an invalid finalizer': { 'spec.finalizers': ['example.com/a b'] },
      'is created as terminating': { 'status.phase': 'Terminating' },
      'has another name in its label': { 'metadata.labels': { [NAME]: 'other' } },
      'is in a namespace': { 'metadata.namespace': 'default' },
    }),
    'loses its name label': [create(), merge({ 'metadata.labels': { [NAME]: null } })],
    'loses its finalizer by an update': [create(), update({ 'spec.finalizers': [] })],
    'is deleted twice': [create(), remove(), remove()],
    'is deleted in a dry run': [create(), remove('?dryRun=All')],
    // A case with a path below its namespace gets that namespace from the harness.
    'is finalized': [remove(), finalize([]), get()],
    'is finalized while active': [finalize([]), remove(), get()],
    'is finalized with an unqualified finalizer': finalize(['backup']),
    'is labelled while terminating': [create(), remove(), merge({ 'metadata.labels.a': 'b' })],
    'reports a condition': [
      remove(),
      update({ 'status.conditions': [{ type: 'ContentRemaining', status: 'True' }] }, '/status'),
      get('/status'),
    ],
    'reports that it terminates': update({ 'status.phase': 'Terminating' }, '/status'),
    'reports that it is active again': [remove(), update({ 'status.phase': 'Active' }, '/status')],
    'is listed by phase': [
      create(),
      list('?fieldSelector=status.phase%3DActive,metadata.name%3D$id'),
    ],
    ...each((name: string) => request('DELETE', `/api/v1/namespaces/${name}?dryRun=All`), {
      'is the default one and deleted': 'default',
      'is kube-system and deleted': 'kube-system',
    }),
    'gets an object while terminating': [
      remove(),
      SETTLE,
      request('POST', '/api/v1/namespaces/$id/configmaps', { metadata: { name: 'a' } }),
    ],
  },
  known: {
    'A namespace without finalizers is removed at once, and never marked.': [
      'is finalized while active',
    ],
    'The creator of a generated namespace owns its name label here.': ['gets a generated name'],
  },
}
