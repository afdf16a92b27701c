// Schemas that a definition may not have, and some that it may. Dry runs need no settling.
import { each, stepsFor, type Edits, type Suite } from '../../steps.ts'
import { objectOf, widgetDefinition } from './widgets.ts'

const TEXT = { type: 'string' }
const EITHER = [{ type: 'integer' }, TEXT]
const INT_OR_STRING = 'x-kubernetes-int-or-string'
const KEEPS_UNKNOWN = 'x-kubernetes-preserve-unknown-fields'
const EMBEDDED = 'x-kubernetes-embedded-resource'
const LIST_TYPE = 'x-kubernetes-list-type'
const RESOURCE = { type: 'object', [EMBEDDED]: true, [KEEPS_UNKNOWN]: true }
const POD = { apiVersion: 'v1', kind: 'Pod' }
const ROOT = 'spec.versions.0.schema.openAPIV3Schema'

const schema = { openAPIV3Schema: objectOf({ spec: TEXT }) }
const steps = stepsFor(widgetDefinition('$id.example.com', { schema }))
const tried = (edits: Edits) => steps.create(edits, '?dryRun=All')
const withRoot = (root: Edits) => ({ [ROOT]: { ...schema.openAPIV3Schema, ...root } })
const setOf = (items: object) => ({ type: 'array', items, [LIST_TYPE]: 'set' })

export const suite: Suite = {
  cases: {
    ...each((spec: Edits) => tried({ [`${ROOT}.properties.spec`]: spec }), {
      'has an int-or-string that keeps unknown fields': {
        [INT_OR_STRING]: true,
        [KEEPS_UNKNOWN]: true,
      },
      'has an int-or-string that is a resource': { ...RESOURCE, [INT_OR_STRING]: true },
      'spells out an int-or-string': { [INT_OR_STRING]: true, anyOf: EITHER },
      'spells it out first in allOf': { [INT_OR_STRING]: true, allOf: [{ anyOf: EITHER }] },
      'spells it out later in allOf': { [INT_OR_STRING]: true, allOf: [{}, { anyOf: EITHER }] },
      'spells it out with a bound': {
        [INT_OR_STRING]: true,
        anyOf: [{ type: 'integer', minimum: 1 }, TEXT],
      },
      'says that it keeps no unknown fields': { type: 'object', [KEEPS_UNKNOWN]: false },
      'has a resource without fields': { type: 'object', [EMBEDDED]: true },
      'has a resource that is a map': { ...RESOURCE, additionalProperties: TEXT },
      'has a resource with odd types': {
        ...RESOURCE,
        properties: { kind: { type: 'integer' }, metadata: TEXT },
      },
      'has a resource as metadata': { ...RESOURCE, properties: { metadata: RESOURCE } },
      'has extensions within not': {
        type: 'object',
        not: { [KEEPS_UNKNOWN]: true, [INT_OR_STRING]: true, [EMBEDDED]: true },
      },
      'has metadata within oneOf': { type: 'object', oneOf: [{ properties: { metadata: {} } }] },
      'has an invalid pattern within anyOf': { ...TEXT, anyOf: [{ pattern: '(' }] },
      'has a reference within allOf': { ...TEXT, allOf: [{ $ref: '#/a' }] },
      'has a list of item schemas': { type: 'array', items: [TEXT] },
      'has additional items': { type: 'array', items: TEXT, additionalItems: true },
      'has the type null': { type: 'null' },
      'has a set of granular objects': setOf(objectOf({ a: TEXT })),
      'has a set of atomic objects': setOf({
        ...objectOf({ a: TEXT }),
        'x-kubernetes-map-type': 'atomic',
      }),
      'has a set of sets': setOf(setOf(TEXT)),
      'has a set with nulls': setOf({ ...TEXT, nullable: true }),
      'repeats a key of a map list': {
        type: 'array',
        items: { ...objectOf({ a: TEXT }), required: ['a'] },
        [LIST_TYPE]: 'map',
        'x-kubernetes-list-map-keys': ['a', 'a'],
      },
      'has a default with an unknown field': { ...objectOf({ a: TEXT }), default: { b: '' } },
      'has a default with unknown metadata': {
        ...RESOURCE,
        default: { ...POD, metadata: { odd: 'x' } },
      },
      'has a default with unknown fields in what is no metadata': {
        ...objectOf({ metadata: objectOf({ a: TEXT }) }),
        default: { metadata: { odd: 'x' } },
      },
      'has a default resource without a kind': { ...RESOURCE, default: { apiVersion: 'v1' } },
    }),
    ...each((root: Edits) => tried(withRoot(root)), {
      'is nullable': { nullable: true },
      'is a map': { properties: undefined, additionalProperties: TEXT },
      'restricts an undeclared field': { anyOf: [{ properties: { other: { minLength: 1 } } }] },
      'restricts a declared field': { anyOf: [{ properties: { spec: { minLength: 1 } } }] },
      'has a default kind': { properties: { kind: { ...TEXT, default: 'Widget' } } },
      'has a numeric apiVersion': { properties: { apiVersion: { type: 'integer' } } },
      'describes its metadata': {
        properties: { metadata: { type: 'object', description: 'Mine.' } },
      },
      'restricts its name': {
        properties: { metadata: objectOf({ name: { ...TEXT, maxLength: 9 } }) },
      },
    }),
    'has alternatives at the root and a status': tried({
      ...withRoot({ oneOf: [{ required: ['spec'] }] }),
      'spec.versions.0.subresources.status': {},
    }),
  },
  known: {
    'Keelson drops the field from each object, and not from the default.': [
      'has a default with unknown metadata',
    ],
  },
}
