// Integers beyond the 53 bits of a JavaScript number, on each way through the API server.
import { integerOf } from '../../../../../src/kube/api/numbers/wide-integer.ts'
import { each, request, SETTLE, stepsFor, withHeaders } from '../../steps.ts'
import type { Edits, Suite } from '../../steps.ts'
import { objectOf, widgetDefinition } from '../policy/widgets.ts'
import { POD } from '../workloads/templates.ts'

const ID = integerOf(1_234_567_890_123_456_789n)
/** The nearest number is that of `ID`. */
const NEXT = integerOf(1_234_567_890_123_456_790n)
const MAX = integerOf(2n ** 63n - 1n)
const MIN = integerOf(-(2n ** 63n))
const COUNT = { type: 'integer' }

const SPEC = objectOf({
  id: { ...COUNT, format: 'int64' },
  ratio: { type: 'number' },
  name: { type: 'string' },
  port: { 'x-kubernetes-int-or-string': true },
  bounded: { ...COUNT, maximum: 2 ** 53 },
  even: { ...COUNT, multipleOf: 2 },
  chosen: { ...COUNT, enum: [ID] },
  ruled: { ...COUNT, 'x-kubernetes-validations': [{ rule: 'self == 1234567890123456789' }] },
  fixed: { ...COUNT, 'x-kubernetes-validations': [{ rule: 'self == oldSelf' }] },
  filled: objectOf({ id: { ...COUNT, default: ID } }),
  set: { type: 'array', items: COUNT, 'x-kubernetes-list-type': 'set' },
  keyed: {
    type: 'array',
    items: { ...objectOf({ id: COUNT, name: { type: 'string' } }), required: ['id'] },
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': ['id'],
  },
  free: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
})
const definition = stepsFor(
  widgetDefinition('wide.example.com', {
    schema: { openAPIV3Schema: objectOf({ spec: SPEC }) },
    additionalPrinterColumns: [{ name: 'Id', type: 'integer', jsonPath: '.spec.id' }],
    selectableFields: [{ jsonPath: '.spec.id' }],
  }),
)
const widget = stepsFor(
  { apiVersion: 'wide.example.com/v1', kind: 'Widget', spec: { id: ID } },
  { plural: 'widgets', isNamespaced: true },
)
const { create, merge, update, apply, jsonPatch } = widget
const pod = stepsFor(POD)
const HEAD = '"apiVersion":"wide.example.com/v1","kind":"Widget","metadata":{"name":"a"}'
const YAML = 'application/yaml'
const patient = (seconds: number): Edits => ({ 'spec.terminationGracePeriodSeconds': seconds })

export const suite: Suite = {
  setup: [definition.create(), SETTLE],
  cases: {
    ...each((spec: Edits) => create({ spec }), {
      'has the extremes': { id: MAX, port: MIN, free: { max: MAX, list: [MIN, ID] } },
      'has one as a number': { ratio: ID },
      'has one for a string': { name: ID },
      'has one for a free object': { free: ID },
      'is one above a maximum': { bounded: integerOf(2n ** 53n + 1n) },
      'is even': { even: NEXT },
      'is odd': { even: ID },
      'is in an enum': { chosen: ID },
      'is next to an enum': { chosen: NEXT },
      'keeps a rule': { ruled: ID },
      'misses a rule by one': { ruled: NEXT },
      'gets a default': { filled: {} },
      'has neighbours in lists': { set: [ID, NEXT], keyed: [{ id: ID }, { id: NEXT }] },
      'repeats one in a set': { set: [ID, ID] },
    }),
    ...each((spec: string) => request('POST', widget.collection, `{${HEAD},"spec":${spec}}`), {
      'is beyond 64 bits': '{"id":9223372036854775808}',
      'is beyond 64 bits in a free field': '{"free":{"n":18446744073709551616}}',
      'has an exponent': '{"free":{"n":1e18,"m":1.5e300}}',
      'is infinite': '{"free":{"n":1e999}}',
    }),
    'is made infinite by a patch': [
      create(),
      request('PATCH', widget.path, '{"spec":{"ratio":-1e999}}', 'application/merge-patch+json'),
    ],
    'is updated without a change': [create(), update()],
    'is changed by one': [create(), merge({ 'spec.id': NEXT })],
    'is immutable': [create({ 'spec.fixed': ID }), merge({ 'spec.fixed': NEXT })],
    'is copied and tested': [
      create(),
      jsonPatch([
        { op: 'test', path: '/spec/id', value: ID },
        { op: 'copy', from: '/spec/id', path: '/spec/port' },
      ]),
    ],
    'fails a test by one': [create(), jsonPatch([{ op: 'test', path: '/spec/id', value: NEXT }])],
    'is applied with a conflict': [apply(), apply({ 'spec.id': NEXT }, '?fieldManager=other')],
    'keys the items of two appliers': [
      apply({ 'spec.keyed': [{ id: ID }], 'spec.set': [ID] }),
      apply({ 'spec.keyed': [{ id: NEXT }], 'spec.set': [NEXT] }, '?fieldManager=other'),
      apply(),
    ],
    'is selected': [
      create(),
      widget.list(`?fieldSelector=spec.id%3D${ID}`),
      widget.list(`?fieldSelector=spec.id%3D${NEXT}`),
    ],
    'is indented': [create(), widget.get('?pretty=true'), widget.list('?pretty=true')],
    'is sent and read as YAML': withHeaders(
      request('POST', widget.collection, `--- {${HEAD}, spec: {id: ${MAX}}}`, YAML),
      { accept: YAML },
    ),
    'is in a pod': [pod.create(patient(MAX)), pod.strategic({ 'metadata.labels.a': 'b' })],
    'changes in a pod by one': [pod.create(patient(ID)), pod.update(patient(NEXT))],
    'is in a field of 32 bits': pod.create({ 'spec.priority': ID }),
    'is in a definition that is updated without a change': definition.update(),
  },
  known: {
    'kube-apiserver rounds the keys of list items to floats, and so takes two for one.': [
      'keys the items of two appliers',
    ],
  },
}
