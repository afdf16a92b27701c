import type { JsonObject, JsonValue } from '../../../../src/proto/index.ts'

/** Parts of schemas. */
export const TEXT = { type: 'string', maxLength: 20 }
export const INT = { type: 'integer' }

/** The schema of an object. */
export function object(properties: JsonObject, more: JsonObject = {}): JsonObject {
  return { type: 'object', properties, ...more }
}

/** The schema of a short list. */
export function list(items: JsonObject, more: JsonObject = {}): JsonObject {
  return { type: 'array', maxItems: 10, items, ...more }
}

/** Makes a list one that is keyed by `name`. */
export const BY_NAME = { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] }
/** Makes a schema keep unknown fields. */
export const OPEN = { 'x-kubernetes-preserve-unknown-fields': true }

const EITHER = { 'x-kubernetes-int-or-string': true }
const POINT = object({ x: INT, y: INT })

/** The fields that the rules of rules.txt use, each with its schema and its value, if any. */
export const FIELDS: Readonly<Record<string, readonly [JsonObject, JsonValue?]>> = {
  namespace: [TEXT, 'prod'],
  if: [{ type: 'boolean' }, true],
  in: [INT, 1],
  'x-y': [INT, 1],
  'a.b': [INT, 2],
  'c/d': [INT, 3],
  e__f: [INT, 4],
  missing: [TEXT],
  nothing: [{ ...TEXT, nullable: true }, null],
  point: [POINT, { x: 1, y: 2 }],
  other: [POINT, { x: 1, y: 2 }],
  free: [OPEN, { a: 1 }],
  open: [object({ known: TEXT }, OPEN), { known: 'k', unknown: 1 }],
  embedded: [
    { type: 'object', 'x-kubernetes-embedded-resource': true, ...OPEN },
    { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' } },
  ],
  labels: [
    { type: 'object', maxProperties: 10, additionalProperties: TEXT },
    { constructor: 'c', ['__proto__']: 'p', 'a.b/c-d': 'e' },
  ],
  count: [INT, 3],
  ratio: [{ type: 'number' }, 0.5],
  whole: [{ type: 'number' }, 2],
  port: [EITHER, 80],
  share: [EITHER, '50%'],
  text: [TEXT, 'hello'],
  empty: [TEXT, ''],
  emoji: [TEXT, 'a😀b'],
  choice: [{ type: 'string', enum: ['Small', 'Large'] }, 'Small'],
  data: [{ ...TEXT, format: 'byte' }, 'aGk='],
  wait: [{ type: 'string', format: 'duration' }, '90s'],
  days: [{ type: 'string', format: 'duration' }, '2 days'],
  at: [{ type: 'string', format: 'date-time' }, '2024-02-29T12:30:45.5Z'],
  day: [{ type: 'string', format: 'date' }, '2024-02-29'],
  numbers: [list(INT), [3, 1, 2]],
  none: [list(INT), []],
  words: [list(TEXT), ['b', 'a', 'c']],
  grid: [list(list(INT)), [[1, 2], [3]]],
  tags: [list(TEXT, { 'x-kubernetes-list-type': 'set' }), ['x', 'y']],
  ports: [
    list(object({ name: TEXT, number: INT }, { required: ['name'] }), BY_NAME),
    [
      { name: 'http', number: 80 },
      { name: 'https', number: 443 },
    ],
  ],
  long: [{ type: 'string' }, 'abc'],
  endless: [{ type: 'array', items: { type: 'string' } }, ['x']],
  many: [list(INT, { maxItems: 1000 }), Array.from({ length: 800 }, (_, at) => at)],
}
