import { readFileSync } from 'node:fs'
import { propertyName } from '../../../../src/kube/apiserver/cel/schema/names.ts'
import type { JsonObject, JsonValue } from '../../../../src/proto/index.ts'
import { BY_NAME, FIELDS, INT, list, object, OPEN, TEXT } from './fields.ts'

/** A schema for one field of a custom resource, and a value to write to it. */
export interface Probe {
  readonly name: string
  readonly schema: JsonObject
  readonly value?: JsonValue
  /** If set, the value is written as an update of this one. */
  readonly old?: JsonValue
  /** Whether the schema has one rule, on itself, whose estimated cost is recorded. */
  readonly isPriced?: boolean
}

const RULES = 'test/kube/apiserver/cel/rules.txt'

/** Adds rules to a schema. */
export function ruled(schema: JsonObject, ...rules: readonly (string | JsonObject)[]): JsonObject {
  const all = rules.map((rule) => (typeof rule === 'string' ? { rule } : rule))
  return { ...schema, 'x-kubernetes-validations': all }
}

function ruleProbe(rule: string): Probe {
  const words = new Set(rule.match(/\w+/g)?.map(propertyName))
  const used = Object.entries(FIELDS).filter(([name]) => words.has(name))
  const schema = object(Object.fromEntries(used.map(([name, [one]]) => [name, one])))
  const values = used.flatMap(([name, [, value]]) => (value === undefined ? [] : [[name, value]]))
  const value = Object.fromEntries(values) as JsonObject
  return { name: rule, schema: ruled(schema, { rule, message: 'no' }), value, isPriced: true }
}

const MAP = { type: 'object', additionalProperties: INT }
const PAIR = object({ a: INT, 'b.c': INT, map: MAP, list: list(INT) })
const NAMED = object({ name: TEXT, n: INT }, { required: ['name'] })
const UNBOUNDED = { type: 'string' }

/** A rule that is always false, with more fields. */
function failing(more: JsonObject): Probe {
  const schema = ruled(PAIR, { rule: 'self.a < 0', ...more })
  return { name: `a false rule with ${JSON.stringify(more)}`, schema, value: { a: 1 } }
}

const MESSAGES: readonly JsonObject[] = [
  {},
  { message: ' padded ' },
  { message: ' ' },
  { message: 'two\nlines' },
  { rule: 'self.a\n< 0' },
  { rule: 'self.a\n< nothing', message: 'm' },
  { rule: ' ' },
  { messageExpression: "'a is %d'.format([self.a])" },
  { messageExpression: "'a is ' + string(self.a)" },
  { messageExpression: 'self.a' },
  { messageExpression: 'self.b' },
  { messageExpression: ' ' },
  { messageExpression: "''", message: 'fallback' },
  { messageExpression: "'a\\nb'" },
  { messageExpression: 'string(self.map.x)', message: 'fallback' },
  { reason: 'FieldValueForbidden' },
  { reason: 'FieldValueRequired' },
  { reason: 'FieldValueDuplicate' },
  { reason: 'Other' },
  { fieldPath: '.a' },
  { fieldPath: "['b.c']" },
  { fieldPath: '.map.key' },
  { fieldPath: '.list[0]' },
  { fieldPath: '.other' },
  { fieldPath: 'a' },
  { optionalOldSelf: true },
  { optionalOldSelf: false },
]

const OPTIONAL = { rule: 'oldSelf.orValue(5) <= self', optionalOldSelf: true }
const GROWING = ruled(NAMED, 'self.n >= oldSelf.n')
const SET = list(TEXT, { 'x-kubernetes-list-type': 'set' })
const POSITIVE = ruled(INT, 'self > 0')
const COSTLY = ruled(list(INT, { maxItems: 300 }), 'self.all(a, self.all(b, a == b))')

function items(...counts: readonly number[]): JsonValue {
  return counts.map((n, at) => ({ name: `item${at}`, n }))
}

const SCHEMAS: Readonly<Record<string, Omit<Probe, 'name'>>> = {
  'a transition rule on create': { schema: ruled(INT, 'self == oldSelf'), value: 1 },
  'a transition rule on update': { schema: ruled(INT, 'self == oldSelf'), old: 1, value: 2 },
  'a transition rule on an unchanged value': {
    schema: ruled(INT, 'self > oldSelf'),
    old: 1,
    value: 1,
  },
  'oldSelf in a string is no transition': { schema: ruled(TEXT, "self == 'oldSelf'"), value: 'a' },
  'an optional oldSelf on create': { schema: ruled(INT, OPTIONAL), value: 1 },
  'an optional oldSelf on update': { schema: ruled(INT, OPTIONAL), old: 7, value: 6 },
  'an optional oldSelf used as a plain one': {
    schema: ruled(INT, { ...OPTIONAL, rule: 'self == oldSelf' }),
  },
  'oldSelf of a keyed item': {
    schema: list(GROWING, BY_NAME),
    old: items(1, 2),
    value: items(1, 1, 0),
  },
  'oldSelf of an item without keys': { schema: list(GROWING) },
  'oldSelf of a map value': {
    schema: { ...MAP, maxProperties: 5, additionalProperties: ruled(INT, 'self == oldSelf') },
    old: { a: 1 },
    value: { a: 2, b: 1 },
  },
  'a reordered set is unchanged': {
    schema: ruled(SET, 'self == oldSelf'),
    old: ['a', 'b'],
    value: ['b', 'a'],
  },
  'a reordered list is changed': {
    schema: ruled(list(INT), 'self == oldSelf'),
    old: [1, 2],
    value: [2, 1],
  },
  'unknown fields are compared': {
    schema: ruled(object({ a: INT }, OPEN), 'self == oldSelf'),
    old: { b: 1 },
    value: { b: 2 },
  },
  'a rule on each item': { schema: list(POSITIVE), value: [1, 0, -1] },
  'a rule on a null': {
    schema: object({ a: { ...POSITIVE, nullable: true } }),
    value: { a: null },
  },
  'a rule beside a wrong type': {
    schema: object({ a: POSITIVE, b: INT }),
    value: { a: 0, b: 'x' },
  },
  'a rule beside a wrong format': {
    schema: object({ a: POSITIVE, b: { ...TEXT, format: 'date' } }),
    value: { a: 0, b: 'x' },
  },
  'a rule beside a broken minimum': { schema: ruled({ ...INT, minimum: 1 }, 'self > 0'), value: 0 },
  'a rule on an int or string': {
    schema: ruled({ 'x-kubernetes-int-or-string': true }, 'self == 1'),
    value: 2,
  },
  'a rule on a value without a type': { schema: ruled(OPEN, 'true') },
  'a rule within allOf': { schema: { ...INT, allOf: [ruled({}, 'self > 0')] } },
  'a default that breaks a rule': { schema: object({ a: { ...POSITIVE, default: 0 } }) },
  'a cheap rule on endless items': { schema: { type: 'array', items: POSITIVE }, value: [1] },
  'a scan of endless items': {
    schema: { type: 'array', items: ruled(UNBOUNDED, "self.contains('a')") },
  },
  'a scan of thirty items': {
    schema: list(ruled(UNBOUNDED, "self.contains('a')"), { maxItems: 30 }),
  },
  'a scan of forty items': {
    schema: list(ruled(UNBOUNDED, "self.contains('a')"), { maxItems: 40 }),
  },
  'rules that are too expensive together': {
    schema: list(
      ruled(
        UNBOUNDED,
        ...Array.from(
          { length: 11 },
          (_, at) => `self.contains('${'a'.repeat(10)}')${' && self.size() > 0'.repeat(at)}`,
        ),
      ),
      { maxItems: 30 },
    ),
  },
  'an object that exhausts the budget': {
    schema: object(
      Object.fromEntries(['a', 'b', 'c'].map((name) => [name, list(COSTLY, { maxItems: 15 })])),
    ),
    value: { a: Array(15).fill(Array(300).fill(1)), b: Array(15).fill(Array(300).fill(1)) },
  },
  'a null item with a default': { schema: list({ ...INT, default: 7 }), value: [1, null] },
  'a null map value with a default': {
    schema: { ...MAP, additionalProperties: { ...INT, default: 7 } },
    value: { a: null },
  },
  'a nullable item with a default': {
    schema: list({ ...INT, default: 7, nullable: true }),
    value: [null],
  },
}

/** Strings for each format, of which some are valid. */
const FORMATS: Readonly<Record<string, readonly string[]>> = {
  bsonobjectid: ['507f1f77bcf86cd799439011', '507f'],
  byte: ['aGk=', 'aGk', ''],
  cidr: ['203.0.113.0/24', '203.0.113.00/24', '::/129', '203.0.113.0'],
  creditcard: ['4111 1111 1111 1111', '4111111111111112'],
  date: ['2024-02-29', '2023-02-29'],
  'date-time': ['2024-02-29T12:00:00+01:00', '2024-02-29t12:00:00z', '2024-02-29T12:00:00'],
  datetime: ['2024-02-29T12:00:00Z', 'noon'],
  duration: ['1h30m', '3 days', '1w', 'P1D', '10', 'soon', '5 parsecs', '0'],
  email: [
    'a@example.com',
    'A B <a@example.com>',
    'a@b',
    'a',
    'a b@example.com',
    'a..b@example.com',
  ],
  hexcolor: ['#fff', 'A0B1C2', '#ffff'],
  hostname: ['example.com', 'localhost', 'a-b', 'my-host', 'a_b.com', 'example.com.', 'a.b1'],
  ipv4: ['203.0.113.1', '203.0.113.01', '203.0.113', '::1'],
  ipv6: ['::1', '::ffff:1.2.3.4', 'fe80::1%eth0', '203.0.113.1'],
  isbn: ['0321751043', '978-0321751041', '0321751044'],
  mac: ['00:00:5e:00:53:01', '00-00-5E-00-53-01', '0000.5e00.5301', '00:00:5e:00:53'],
  password: ['anything'],
  rgbcolor: ['rgb(0, 128,255)', 'rgb(0,0,256)'],
  ssn: ['123-45-6789', '123456789'],
  unknown: ['anything'],
  uri: ['https://example.com/a?b', '/path', 'example.com', 'mailto:a@example.com', ''],
  uuid: ['123e4567-e89b-12d3-a456-426614174000', '123e4567'],
  uuid4: ['123e4567-e89b-42d3-a456-426614174000', '123e4567-e89b-12d3-a456-426614174000'],
}

/** All probes. Their names are unique. */
export function probes(): readonly Probe[] {
  const rules = readFileSync(RULES, 'utf8')
    .split('\n')
    .filter((line) => /^[^#]/.test(line))
  return [
    ...rules.map(ruleProbe),
    ...MESSAGES.map(failing),
    ...Object.entries(SCHEMAS).map(([name, probe]) => ({ name, ...probe })),
    ...Object.entries(FORMATS).map(([format, value]) => {
      return { name: `the format ${format}`, schema: list({ type: 'string', format }), value }
    }),
  ]
}
