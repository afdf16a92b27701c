import { each, request, SETTLE, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { NOT_A_SERVER_ERROR } from '../requests/reasons.ts'
import { lifeCycle } from '../workloads/templates.ts'
import { objectOf, widgetDefinition } from './widgets.ts'

const TEXT = { type: 'string' }
const COUNT = { type: 'integer' }
const FORMATS = ['date-time', 'duration', 'email', 'hostname', 'uri', 'mac', 'ipv4', 'uuid']

const SPEC = objectOf({
  size: { ...TEXT, enum: ['small', 'large'] },
  replicas: { ...COUNT, minimum: 0, maximum: 10, default: 1 },
  code: { ...TEXT, pattern: '^[a-z]+$', minLength: 2, maxLength: 5 },
  note: { ...TEXT, nullable: true },
  port: { 'x-kubernetes-int-or-string': true },
  tags: { type: 'array', items: TEXT, maxItems: 2, 'x-kubernetes-list-type': 'set' },
  parts: {
    type: 'array',
    items: { ...objectOf({ name: TEXT, count: COUNT }), required: ['name'] },
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': ['name'],
  },
  env: { type: 'object', additionalProperties: TEXT },
  config: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  formats: objectOf(Object.fromEntries(FORMATS.map((format) => [format, { ...TEXT, format }]))),
})
const VERSION = {
  schema: {
    openAPIV3Schema: objectOf({
      spec: { ...SPEC, required: ['size'] },
      status: objectOf({ replicas: COUNT, phase: TEXT }),
    }),
  },
  subresources: {
    status: {},
    scale: { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' },
  },
  additionalPrinterColumns: [
    { name: 'Replicas', type: 'integer', jsonPath: '.spec.replicas' },
    { name: 'Phase', type: 'string', jsonPath: '.status.phase', priority: 1 },
  ],
  selectableFields: [{ jsonPath: '.spec.size' }],
}
const OLD = { ...VERSION, served: true, storage: false, deprecated: true }

const widgets = (version: string) =>
  stepsFor(
    { apiVersion: `shop.example.com/${version}`, kind: 'Widget', spec: { size: 'small' } },
    { plural: 'widgets', isNamespaced: true },
  )
const steps = widgets('v1')
const { create, get, list, merge, update, apply, strategic } = steps

export const suite: Suite = {
  setup: [
    stepsFor(widgetDefinition('shop.example.com', VERSION)).create({
      'spec.versions.1': { ...OLD, name: 'v1beta1' },
      'spec.versions.2': { ...OLD, name: 'v1alpha1', deprecationWarning: 'Use v1.' },
    }),
    SETTLE,
  ],
  cases: {
    ...lifeCycle(steps, { 'spec.size': 'large' }),
    ...each((spec: Edits) => create({ spec: { size: 'small', ...spec } }), {
      'lacks a required field': { size: undefined },
      'has a value outside the enum': { size: 'huge' },
      'has a number above the maximum': { replicas: 11 },
      'has a number below the minimum': { replicas: -1 },
      'has a quoted number': { replicas: '3' },
      'has a fraction for an integer': { replicas: 1.5 },
      'has nulls': { replicas: null, note: null, code: null },
      'misses the pattern': { code: 'AB' },
      'has too short a string': { code: 'a' },
      'has too long a string': { code: 'abcdef' },
      'has a named port': { port: 'http' },
      'has a boolean port': { port: true },
      'has too many items': { tags: ['a', 'b', 'c'] },
      'repeats an item of a set': { tags: ['a', 'a'] },
      'has a string for a list': { tags: 'a' },
      'repeats a key of a map list': { parts: [{ name: 'a' }, { name: 'a' }] },
      'has a number in a map of strings': { env: { PORT: 80 } },
      'has unknown fields': { color: 'red', config: { any: { thing: [1] } } },
    }),
    'has invalid formats': create({
      'spec.formats': Object.fromEntries(FORMATS.map((format) => [format, 'a b'])),
    }),
    'has valid formats': create({
      'spec.formats': {
        'date-time': '2025-01-01T00:00:00Z',
        duration: '1h30m',
        email: 'jane@example.com',
        hostname: 'example.com',
        uri: 'https://example.com/a',
        mac: '00:00:5e:00:53:01',
        ipv4: '203.0.113.1',
      },
    }),
    'has an unknown field under strict validation': create(
      { 'spec.color': 'red' },
      '?fieldValidation=Strict',
    ),
    'has another kind': create({ kind: 'Gadget' }),
    'has an unqualified finalizer': create({ 'metadata.finalizers': ['cleanup'] }),
    'is created with a status': create({ 'status.phase': 'Ready' }),
    'reports its status': [
      create(),
      update({ status: { phase: 'Ready', replicas: 1 } }, '/status'),
    ],
    'reports an invalid status': [create(), merge({ 'status.phase': 1 }, '/status')],
    'changes its spec through status': [create(), merge({ 'spec.size': 'large' }, '/status')],
    'is scaled': [create(), get('/scale'), merge({ 'spec.replicas': 3 }, '/scale')],
    'is scaled above the maximum': [create(), merge({ 'spec.replicas': 11 }, '/scale')],
    'gets a strategic merge patch': [create(), strategic({ 'spec.size': 'large' })],
    'shares a map list between appliers': [
      apply({ 'spec.parts': [{ name: 'a' }] }),
      apply({ 'spec.parts': [{ name: 'b' }] }, '?fieldManager=other'),
    ],
    'is applied with a conflict': [apply(), apply({ 'spec.size': 'large' }, '?fieldManager=other')],
    'is applied with an unknown field': apply({ 'spec.color': 'red' }),
    'is selected by a field': [create(), list('?fieldSelector=spec.size%3Dlarge')],
    'is selected by a field that is not selectable': list('?fieldSelector=spec.code%3Da'),
    'is read in a deprecated version': [create(), widgets('v1beta1').get()],
    'is created in a version with a warning': widgets('v1alpha1').create(),
    'is listed in an unknown version': widgets('v2').list(),
    'is discovered': request('GET', '/apis/shop.example.com/v1'),
  },
  known: {
    'Keelson refuses an object of the wrong shape while it reads it: 400 for 422.': [
      'has a string for a list',
    ],
    [NOT_A_SERVER_ERROR]: ['is applied with an unknown field'],
    'Keelson answers an unknown path with a Status, not with plain text.': [
      'is listed in an unknown version',
    ],
  },
}
