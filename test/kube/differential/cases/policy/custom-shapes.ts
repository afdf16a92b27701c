// Custom resources with nulls, embedded resources, alternatives, columns and an unserved version.
import { each, request, SETTLE, stepsFor, withHeaders } from '../../steps.ts'
import type { Edits, Suite } from '../../steps.ts'
import { objectOf, widgetDefinition } from './widgets.ts'

const TEXT = { type: 'string' }
const FREE = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }
const INNER = objectOf({ a: TEXT, b: TEXT })
const POD = { apiVersion: 'v1', kind: 'Pod' }
const KEYED = {
  type: 'array',
  items: { ...objectOf({ name: TEXT }), required: ['name'] },
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': ['name'],
}

const FIELDS = {
  text: TEXT,
  inner: INNER,
  optional: { ...INNER, nullable: true },
  filled: objectOf({ a: { ...TEXT, default: 'a' } }),
  env: { type: 'object', additionalProperties: TEXT, minProperties: 1, maxProperties: 2 },
  keyed: KEYED,
  pod: { ...FREE, 'x-kubernetes-embedded-resource': true },
  some: { ...INNER, anyOf: [{ required: ['a'] }, { required: ['b'] }] },
  one: { ...INNER, oneOf: [{ required: ['a'] }, { required: ['b'] }] },
  all: { ...TEXT, allOf: [{ minLength: 2 }, { pattern: '^a' }] },
  other: { ...TEXT, not: { enum: ['a'] } },
  level: { type: 'integer', enum: [1, 2] },
  free: FREE,
}
const column = (type: string, path: string) => ({
  name: path,
  type,
  jsonPath: `.spec.free.${path}`,
})
const COLUMNS = [
  ...['string', 'integer', 'number', 'boolean', 'date'].map((type) => column(type, 'value')),
  { ...column('integer', 'list[-1].n'), format: 'int64', priority: 2 },
  column('string', 'list[*].name'),
  column('string', 'list[?(@.n==2)].name'),
  column('string', 'list[?(@.n>1)].name'),
  column('string', "list[?(@.name != 'a')].n"),
  column('string', 'list[?(@.on)].name'),
  column('string', 'map.example\\.com/2nd'),
]
const versionOf = (fields: object) => ({
  schema: {
    openAPIV3Schema: objectOf({
      spec: objectOf(fields),
      status: objectOf({ count: { type: 'integer', maximum: 10 } }),
    }),
  },
  subresources: { status: {} },
})
const stepsIn = (group: string) =>
  stepsFor({ apiVersion: `${group}/v1`, kind: 'Widget' }, { plural: 'widgets', isNamespaced: true })

const { create, apply, merge, list, table } = stepsIn('shapes.example.com')
const OTHER = '?fieldManager=other'

/** For the cases that change their definition. */
const own = stepsIn('$id.example.com')
const definition = stepsFor(widgetDefinition('$id.example.com', versionOf({ keyed: KEYED })))
const SPEC = 'spec.versions.0.schema.openAPIV3Schema.properties.spec.properties'
const named = (...names: readonly string[]) => ({ 'spec.keyed': names.map((name) => ({ name })) })

export const suite: Suite = {
  setup: [
    stepsFor(
      widgetDefinition('shapes.example.com', {
        ...versionOf(FIELDS),
        additionalPrinterColumns: COLUMNS,
      }),
    ).create({ 'spec.names.listKind': 'Catalog' }),
    SETTLE,
  ],
  cases: {
    'is listed by its own list kind': [create(), list()],
    'is created without a namespace': request('POST', '/apis/shapes.example.com/v1/widgets', {}),
    'is deleted in all namespaces': request('DELETE', '/apis/shapes.example.com/v1/widgets'),
    'is discovered in YAML': withHeaders(request('GET', '/apis/shapes.example.com/v1'), {
      accept: 'application/yaml',
    }),
    'is watched in YAML': withHeaders(list('?watch=true&timeoutSeconds=1'), {
      accept: 'application/yaml',
    }),
    'reports too high a count': [create(), merge({ 'status.count': 15 }, '/status')],
    ...each((spec: Edits) => apply({ spec }), {
      'is applied with a null string': { text: null },
      'is applied with a null that has a default': { filled: { a: null } },
      'is applied with a null in a map': { env: { a: null } },
      'is applied with a null in a free field': { free: { a: null } },
    }),
    ...each(
      ([before, after]: readonly Edits[]) => [apply({ spec: before }), apply({ spec: after })],
      {
        'applies null to its object': [{ inner: { a: '1' } }, { inner: null }],
        'applies null to its nullable object': [{ optional: { a: '1' } }, { optional: null }],
        'applies null to its list': [{ keyed: [{ name: 'a' }] }, { keyed: null }],
      },
    ),
    "applies null to another manager's object": [
      apply({ 'spec.optional.a': '1' }),
      apply({ 'spec.optional': null }, OTHER),
    ],
    'is applied with a null status': apply({ status: null }),
    ...each((spec: Edits) => create({ spec }), {
      'has too small a map': { env: {} },
      'has too large a map': { env: { a: '', b: '', c: '' } },
      'meets no alternative': { some: {} },
      'meets none of the exclusive ones': { one: {} },
      'meets two exclusive ones': { one: { a: '', b: '' } },
      'misses one of all': { all: 'bb' },
      'is what it must not be': { other: 'a' },
      'has a number outside the enum': { level: 3 },
    }),
    ...each((pod: Edits) => create({ spec: { pod } }), {
      'embeds a resource': { ...POD, metadata: { name: 'A b', labels: { a: 'b' }, odd: 1 } },
      'embeds one without a type': { spec: {} },
      'embeds one of an invalid type': { apiVersion: 'a/b/c', kind: '%' },
      'embeds one with invalid metadata': {
        ...POD,
        metadata: { name: '..', namespace: 'A', labels: { a: 'x y' }, finalizers: ['a b'] },
      },
      'embeds one with malformed metadata': { ...POD, metadata: { labels: 'a' } },
    }),
    ...each((value: unknown) => [create({ 'spec.free.value': value }), table()], {
      'shows a word': 'many',
      'shows a fraction': 2.5,
      'shows a boolean': true,
      'shows a time': '2020-01-01T00:00:00Z',
      'shows a list': ['a&b', 1],
      'shows a map': { b: 1, a: { c: null } },
      'shows a null': null,
    }),
    'shows parts by paths': create({
      'spec.free.list': [
        { name: 'a', n: 1 },
        { name: 'b', n: 2, on: true },
        { name: 'c', n: 3 },
      ],
      'spec.free.map': { 'example.com/2nd': 'yes' },
    }),
    'reorders a list that a newer schema refuses': [
      definition.create(),
      SETTLE,
      own.create(named('a', 'b')),
      definition.update({ [`${SPEC}.keyed.maxItems`]: 1 }),
      SETTLE,
      own.merge(named('b', 'a')),
      own.merge(named('b', 'c')),
    ],
    'is stored in a version that is not served': [
      definition.create({
        'spec.versions.0.storage': false,
        [`${SPEC}.size`]: TEXT,
        'spec.versions.1': {
          ...versionOf({ size: { ...TEXT, default: 'stored' } }),
          name: 'v2',
          served: false,
          storage: true,
        },
      }),
      SETTLE,
      own.create(named('a')),
    ],
    'gets no defaults in its spec from a write of its status': [
      definition.create({
        'spec.versions.0.storage': false,
        'spec.versions.1': {
          ...versionOf({ size: TEXT }),
          name: 'v2',
          served: true,
          storage: true,
        },
      }),
      SETTLE,
      own.create({ spec: {} }),
      definition.update({ [`${SPEC}.size`]: { ...TEXT, default: 'late' } }),
      SETTLE,
      own.update({ 'status.count': 1 }, '/status'),
    ],
    'gives an applier the undeclared fields that it keeps': [
      definition.create({ 'spec.versions.0.schema.openAPIV3Schema': FREE }),
      SETTLE,
      own.apply({ 'spec.a.b': 1 }),
    ],
  },
  known: {
    'Keelson answers an unknown path with a Status, not with plain text.': [
      'is created without a namespace',
      'is deleted in all namespaces',
    ],
    'Keelson names the part of allOf that fails, and not allOf as well.': ['misses one of all'],
    'Keelson checks embedded metadata with the other fields: 422 for 400.': [
      'embeds one with malformed metadata',
    ],
  },
}
