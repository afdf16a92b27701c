import { below, each, request, type Edits, type Suite } from '../../steps.ts'
import { configMap } from './objects.ts'
import { NOT_A_SERVER_ERROR } from './reasons.ts'

const { base, create, update, replace, merge, remove, get } = configMap
const OWNER = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'a', uid: '1' }
const HELD = { 'metadata.finalizers': ['example.com/hold'] }
const TIME = '2025-01-01T00:00:00Z'

export const suite: Suite = {
  cases: {
    ...each((edits: Edits) => create(below('metadata', edits)), {
      'no name': { name: undefined },
      'name with a slash': { name: 'a/b' },
      'name of 254 characters': { name: 'a'.repeat(254) },
      'name and prefix': { generateName: 'b-' },
      'prefix in upper case': { name: undefined, generateName: 'Web-' },
      'prefix of 70 characters': { name: undefined, generateName: 'a'.repeat(70) },
      'another namespace': { namespace: 'default' },
      'a resourceVersion': { resourceVersion: '5' },
      'fields of the server': { uid: '1', creationTimestamp: TIME, deletionTimestamp: TIME },
      'a generation': { generation: 7 },
      'a null creation time': { creationTimestamp: null },
      'labels with a prefix and without a value': { labels: { 'example.com/a': 'B_1.c', b: '' } },
      'label with a number': { 'labels.a': 1 },
      'label with null': { 'labels.a': null },
      'label key with a space': { labels: { 'a b': 'c' } },
      'label key with two slashes': { labels: { 'a/b/c': 'd' } },
      'label key with an upper-case prefix': { labels: { 'Example.com/a': 'b' } },
      'label key without a name': { labels: { 'example.com/': 'b' } },
      'label value of 64 characters': { 'labels.a': 'b'.repeat(64) },
      'label value that is a long URL': { 'labels.a': `https://example.com/${'b'.repeat(60)}` },
      'annotation with a boolean': { 'annotations.a': true },
      'annotation with any text': { annotations: { 'Example.com/a': 'ü <&>\n' } },
      'annotations over 256 KiB': { 'annotations.a': 'b'.repeat(270_000) },
      'finalizer without a domain': { finalizers: ['hold'] },
      'finalizer with a space': { finalizers: ['example.com/a b'] },
      'finalizers that contradict': { finalizers: ['orphan', 'foregroundDeletion'] },
      'an owner': { ownerReferences: [{ ...OWNER, controller: true, blockOwnerDeletion: true }] },
      'owner without a uid': { ownerReferences: [{ ...OWNER, uid: undefined }] },
      'owner without a version': { ownerReferences: [{ ...OWNER, apiVersion: undefined }] },
      'the same owner twice': { ownerReferences: [OWNER, OWNER] },
      'two controllers': {
        ownerReferences: ['1', '2'].map((uid) => ({ ...OWNER, uid, controller: true })),
      },
    }),
    'missing namespace': request('POST', '/api/v1/namespaces/missing/configmaps', base),
    ...each((edits: Edits) => [create(), update(below('metadata', edits))], {
      'update of the name': { name: 'b' },
      'update of the namespace': { namespace: 'default' },
      'update of the uid': { uid: '1' },
      'update of the creation time': { creationTimestamp: TIME },
      'update of the deletion time': { deletionTimestamp: TIME },
      'update of the generation': { generation: 7 },
      'update with a version that is no number': { resourceVersion: 'x' },
      'update with version 0': { resourceVersion: '0' },
    }),
    'update with a stale version': [
      create(),
      merge({ 'data.a': '2' }),
      replace({ 'metadata.resourceVersion': '$firstVersion' }),
    ],
    'patch with a stale version': [
      create(),
      merge({ 'data.a': '2' }),
      merge({ 'metadata.resourceVersion': '$firstVersion', 'data.a': '3' }),
    ],
    'patch of the name': [create(), merge({ 'metadata.name': 'b' })],
    'patch of the uid': [create(), merge({ 'metadata.uid': '1' })],
    'finalizer delays deletion': [create(HELD), remove(), remove(), get()],
    'last finalizer is removed': [create(HELD), remove(), merge({ 'metadata.finalizers': null })],
    'finalizer is added too late': [
      create(HELD),
      remove(),
      update({ 'metadata.finalizers.1': 'example.com/late' }),
    ],
    'deletion is undone': [create(HELD), remove(), merge({ 'metadata.deletionTimestamp': null })],
    'create during deletion': [create(HELD), remove(), create()],
  },
  known: {
    [NOT_A_SERVER_ERROR]: ['a resourceVersion', 'update with a version that is no number'],
    'Kubernetes 1.37 reports these as required, with the index of the reference.': [
      'owner without a uid',
      'owner without a version',
    ],
  },
}
