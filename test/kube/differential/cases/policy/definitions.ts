import { each, SETTLE, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { CA_A } from '../core/anchors.ts'
import { objectOf, widgetDefinition } from './widgets.ts'

const TEXT = { type: 'string' }
const schema = { openAPIV3Schema: objectOf({ spec: objectOf({ size: TEXT }) }) }
const steps = stepsFor(widgetDefinition('$id.example.com', { schema }))
const { merge, update, apply, remove, get } = steps
// kube-apiserver accepts the names and establishes the definition after it has answered.
const create = (edits: Edits = {}) => [steps.create(edits), SETTLE]
const V1 = 'spec.versions.0'
const ROOT = `${V1}.schema.openAPIV3Schema`
const V2 = { name: 'v2', served: true, storage: false, schema }
const COLUMN = { name: 'Size', type: 'string', jsonPath: '.spec.size' }
const converting = (bundle: string): Edits => ({
  'spec.conversion': {
    strategy: 'Webhook',
    webhook: {
      conversionReviewVersions: ['v1'],
      clientConfig: { service: { namespace: 'default', name: 'hook' }, caBundle: btoa(bundle) },
    },
  },
})
const inGroup = (group: string) => ({ 'metadata.name': `widgets.${group}`, 'spec.group': group })

export const suite: Suite = {
  cases: {
    'is created twice': [...create(), steps.create()],
    'is created in a dry run': [steps.create({}, '?dryRun=All'), get()],
    'is applied, again, and with a change': [
      apply(),
      SETTLE,
      apply(),
      apply({ 'spec.versions.1': V2 }),
    ],
    'is listed': [
      ...create(),
      steps.list('?fieldSelector=metadata.name%3Dwidgets.$id.example.com'),
    ],
    'is deleted': [...create(), remove(), SETTLE],
    ...each(create, {
      'is created': {},
      'is cluster-scoped': { 'spec.scope': 'Cluster' },
      'has short names and categories': {
        'spec.names.shortNames': ['wd'],
        'spec.names.categories': ['all'],
      },
      'has a name that is not plural.group': { 'metadata.name': 'widget.$id.example.com' },
      'has a group without a dot': inGroup('$id'),
      'has a protected group': inGroup('$id.k8s.io'),
      'has an approved protected group': {
        ...inGroup('$id.k8s.io'),
        'metadata.annotations': { 'api-approved.kubernetes.io': 'https://example.com/pull/1' },
      },
      'has no scope': { 'spec.scope': undefined },
      'has an unknown scope': { 'spec.scope': 'Namespace' },
      'has no kind': { 'spec.names.kind': undefined },
      'has a singular in upper case': { 'spec.names.singular': 'Widget' },
      'has an invalid short name': { 'spec.names.shortNames': ['W_D'] },
      'has its kind as its list kind': { 'spec.names.listKind': 'Widget' },
      'has no versions': { 'spec.versions': [] },
      'stores no version': { [`${V1}.storage`]: false },
      'stores two versions': { 'spec.versions.1': { ...V2, storage: true } },
      'repeats a version': { 'spec.versions.1': { ...V2, name: 'v1' } },
      'has a version with a dot': { [`${V1}.name`]: 'v1.0' },
      'warns of a version that is not deprecated': { [`${V1}.deprecationWarning`]: 'Use v2.' },
      'has no schema': { [`${V1}.schema`]: undefined },
      'has a schema without a type': { [`${ROOT}.type`]: undefined },
      'preserves unknown fields in the old way': { 'spec.preserveUnknownFields': true },
      'restricts labels': {
        [`${ROOT}.properties.metadata`]: objectOf({ labels: { type: 'object' } }),
      },
      'converts by a webhook that it lacks': { 'spec.conversion.strategy': 'Webhook' },
      'has a blank CA bundle': converting('\n'),
      'has a placeholder for its CA bundle': converting('placeholder'),
      'has a column': { [`${V1}.additionalPrinterColumns`]: [COLUMN] },
      'has a column of an unknown type': {
        [`${V1}.additionalPrinterColumns`]: [{ ...COLUMN, type: 'text' }],
      },
      'has a column path without a dot': {
        [`${V1}.additionalPrinterColumns`]: [{ ...COLUMN, jsonPath: 'spec.size' }],
      },
      'scales by paths outside spec and status': {
        [`${V1}.subresources.scale`]: {
          specReplicasPath: '.size',
          statusReplicasPath: '.spec.size',
        },
      },
      'selects by a missing field': { [`${V1}.selectableFields`]: [{ jsonPath: '.spec.color' }] },
    }),
    ...each((size: Edits) => create({ [`${ROOT}.properties.spec.properties.size`]: size }), {
      'has a field without a type': { description: 'The size.' },
      'has a field of an unknown type': { type: 'int' },
      'has a list without items': { type: 'array' },
      'has a list of unique items': { type: 'array', items: TEXT, uniqueItems: true },
      'has a map list without keys': {
        type: 'array',
        items: objectOf({ a: TEXT }),
        'x-kubernetes-list-type': 'map',
      },
      'has a map list with an optional key': {
        type: 'array',
        items: objectOf({ a: TEXT }),
        'x-kubernetes-list-type': 'map',
        'x-kubernetes-list-map-keys': ['a'],
      },
      'has properties and additionalProperties': {
        ...objectOf({ a: TEXT }),
        additionalProperties: TEXT,
      },
      'has a reference': { $ref: '#/definitions/size' },
      'has an invalid pattern': { ...TEXT, pattern: '(' },
      'has a default of another type': { ...TEXT, default: 1 },
      'has a default outside its enum': { ...TEXT, enum: ['s', 'm'], default: 'l' },
      'has an unknown format': { ...TEXT, format: 'color' },
      'has a type within oneOf': { ...TEXT, oneOf: [TEXT] },
      'has an int-or-string': { 'x-kubernetes-int-or-string': true },
    }),
    ...each((edits: Edits) => [...create(), update(edits), SETTLE], {
      'is updated without a change': {},
      'is labelled': { 'metadata.labels.tier': 'front' },
      'gets a short name': { 'spec.names.shortNames': ['wd'] },
      'stores a new version': {
        [`${V1}.storage`]: false,
        'spec.versions.1': { ...V2, storage: true },
      },
      'drops a stored version': { [`${V1}.name`]: 'v2' },
      'changes its scope': { 'spec.scope': 'Cluster' },
      'changes its kind': { 'spec.names.kind': 'Gadget' },
    }),
    'gets its CA bundle, and loses it': [
      ...create(converting('\n')),
      merge(converting(CA_A)),
      SETTLE,
      get(),
      merge(converting('\n')),
    ],
    'forgets its stored versions': [...create(), merge({ 'status.storedVersions': [] }, '/status')],
    'takes the kind of another': [
      ...create(),
      ...create({ 'metadata.name': 'gadgets.$id.example.com', 'spec.names.plural': 'gadgets' }),
    ],
  },
}
