import { each, request, type Edits, type Suite } from '../../steps.ts'
import { configMap, deployment } from './objects.ts'
import { NOT_A_SERVER_ERROR } from './reasons.ts'

const { path, merge, strategic, jsonPatch } = deployment
const POD = 'spec.template.spec'
const APP = '/spec/template/spec/containers/0'
const env = (...names: string[]) => names.map((name) => ({ name, value: name }))
const created = deployment.create({
  'metadata.finalizers': ['example.com/a', 'example.com/b'],
  [`${POD}.containers.0.env`]: env('A', 'B'),
  [`${POD}.containers.1`]: { name: 'proxy', image: 'envoy:1' },
  [`${POD}.volumes`]: [{ name: 'v', emptyDir: {} }],
  [`${POD}.tolerations`]: [{ key: 'a', operator: 'Exists' }],
})
const inApp = (fields: object): Edits => ({ [`${POD}.containers`]: [{ name: 'app', ...fields }] })
const raw = (type: string, body: string) => [created, request('PATCH', path, body, type)]

export const suite: Suite = {
  cases: {
    ...each((operations: unknown) => [created, jsonPatch(operations)], {
      'JSON: replace': [{ op: 'replace', path: `${APP}/image`, value: 'b' }],
      'JSON: replace of an unset field': [{ op: 'replace', path: `${APP}/args`, value: ['a'] }],
      'JSON: replace below an unset field': [{ op: 'replace', path: '/spec/a/b', value: 1 }],
      'JSON: append': [{ op: 'add', path: `${APP}/env/-`, value: { name: 'C' } }],
      'JSON: append to an unset list': [{ op: 'add', path: `${APP}/args/-`, value: 'a' }],
      'JSON: insert past the end': [{ op: 'add', path: `${APP}/env/5`, value: { name: 'C' } }],
      'JSON: escaped key': [
        { op: 'add', path: '/metadata/labels', value: {} },
        { op: 'add', path: '/metadata/labels/example.com~1a', value: 'b' },
      ],
      'JSON: remove': [{ op: 'remove', path: '/metadata/finalizers/0' }],
      'JSON: remove of the last item': [{ op: 'remove', path: `${APP}/env/-1` }],
      'JSON: remove of an unset field': [{ op: 'remove', path: '/spec/paused' }],
      'JSON: move and copy': [
        { op: 'move', from: `${APP}/env/0`, path: `${APP}/env/1` },
        { op: 'copy', from: '/spec/selector/matchLabels', path: '/metadata/labels' },
      ],
      'JSON: test that holds': [{ op: 'test', path: '/spec/replicas', value: 1 }],
      'JSON: test that fails': [{ op: 'test', path: '/spec/replicas', value: 2 }],
      'JSON: test that a field is unset': [{ op: 'test', path: '/spec/paused', value: null }],
      'JSON: unknown operation': [{ op: 'set', path: '/spec/replicas', value: 2 }],
      'JSON: wrong type': [{ op: 'replace', path: '/spec/replicas', value: '2' }],
      'JSON: no operations': [],
      'JSON: object for a list': { spec: { replicas: 2 } },
    }),
    ...each((edits: Edits) => [created, merge(edits)], {
      'merge: nothing': {},
      'merge: list is replaced': inApp({ image: 'b' }),
      'merge: list loses a required field': inApp({ args: ['a'] }),
      'merge: null restores a default': { 'spec.revisionHistoryLimit': null },
      'merge: wrong type': { 'spec.replicas': 'two' },
      'merge: another kind': { kind: 'StatefulSet' },
    }),
    ...each((edits: Edits) => [created, strategic(edits)], {
      'strategic: item is merged': inApp({ image: 'b', env: env('C', 'A') }),
      'strategic: item is added': { [`${POD}.containers`]: [{ name: 'log', image: 'b' }] },
      'strategic: item is deleted': inApp({ $patch: 'delete' }),
      'strategic: item without its key': { [`${POD}.containers`]: [{ image: 'b' }] },
      'strategic: list is replaced': inApp({ env: [...env('C'), { $patch: 'replace' }] }),
      'strategic: list is ordered': inApp({
        '$setElementOrder/env': [{ name: 'B' }, { name: 'A' }],
      }),
      'strategic: list is removed': inApp({ env: null }),
      'strategic: atomic list': { [`${POD}.tolerations`]: [{ key: 'b', operator: 'Exists' }] },
      'strategic: strings are merged': { 'metadata.finalizers': ['example.com/c'] },
      'strategic: string is deleted': {
        'metadata.$deleteFromPrimitiveList/finalizers': ['example.com/a'],
      },
      'strategic: object is replaced': { 'spec.strategy': { $patch: 'replace', type: 'Recreate' } },
      'strategic: volume gains a second source': {
        [`${POD}.volumes`]: [{ name: 'v', configMap: { name: 'a' } }],
      },
      'strategic: volume retains its keys': {
        [`${POD}.volumes`]: [
          { $retainKeys: ['name', 'secret'], name: 'v', secret: { secretName: 'a' } },
        ],
      },
      'strategic: unknown directive': { 'spec.strategy.$patch': 'drop' },
      'strategic: wrong type': { 'spec.replicas': 'two' },
      'strategic: unknown field': { 'spec.replica': 2 },
    }),
    'merge: malformed': raw('application/merge-patch+json', '{"spec":'),
    'merge: list for an object': raw('application/merge-patch+json', '[]'),
    'strategic: malformed': raw('application/strategic-merge-patch+json', 'spec: {}'),
    'plain JSON': raw('application/json', '{}'),
    'missing object': configMap.merge({ 'data.a': '2' }),
  },
  known: {
    [NOT_A_SERVER_ERROR]: ['strategic: item without its key', 'strategic: unknown directive'],
  },
}
