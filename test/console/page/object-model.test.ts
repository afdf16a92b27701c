import { test } from 'tap'
import {
  CATALOG_LIMITS,
  readCatalog,
  type ConsoleSearchIndex,
} from '../../../src/console/page/search/catalog.ts'
import { isPrerequisite, manifestsOf } from '../../../src/console/page/object/edit/manifests.ts'
import { fieldsUnder, overwrittenFields, warningsIn } from '../../../src/console/writes/index.ts'
import { mergePatch } from '../../../src/kube/api/history/merge-patch.ts'
import { changeBetween } from '../../../src/kube/api/history/changes.ts'
import * as search from '../../../src/kube/api/history/revision-search.ts'
import { LOG_LIMITS, PodLogBuffer } from '../../../src/console/page/object/pod/pod-log-buffer.ts'
import { decodeValue } from '../../../src/console/page/object/secrets.ts'
import { hideValues } from '../../../src/kube/api/history/hide-values.ts'
import { fromYaml, toYaml } from '../../../src/console/page/object/yaml-text.ts'
import { readYaml } from '../../../src/base/yaml/index.ts'
import { warningHeaders } from '../../../src/kube/apiserver/http/warning-headers.ts'
import type { JsonObject } from '../../../src/proto/index.ts'

void test('the console reads YAML as kubectl does, and its YAML survives a round trip', async (t) => {
  t.strictSame(fromYaml('mode: 0644\nis: yes\nday: 2026-01-01\nat: 12:30\n---\n---\na: 1'), [
    { mode: 420, is: true, day: '2026-01-01', at: '12:30' },
    { a: 1 },
  ])
  const texts = ['yes', '0644', '1e3', '', ' a', 'a\r\nb\n', 'a\n\n', '\u001B', '~', '12:30', '<<']
  const object = {
    metadata: {},
    texts,
    blank: ' \n',
    keys: { on: '1', 8080: 'x', '<<': 'y', '=': { '<<': { a: '0o14' } } },
  }
  t.strictSame(fromYaml(toYaml(object)), [object])
  t.strictSame(readYaml(toYaml(object)), object, 'kubectl reads the same')
  t.match(toYaml(fromYaml('id: 9223372036854775807')[0] ?? {}), 'id: 9223372036854775807')
  t.throws(() => fromYaml('a: 1\na: hunter2'), { message: /^Map keys .* line 2, column 1$/ })
  t.throws(() => fromYaml('a: 1\n---\n- 1'), /Document 2 is not an object/)
})

void test('the console unpacks manifests from a List, and rejects one without a name', async (t) => {
  const zoo = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'zoo' } }
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { generateName: 'a-' } }
  const [first, second] = manifestsOf([{ kind: 'List', items: [zoo, pod] }], 'zoo')
  t.match(second, { kind: 'Pod', namespace: 'zoo' })
  const refusal = { code: 'notFound', message: 'namespaces "zoo" not found' } as const
  t.ok(
    first &&
      second &&
      isPrerequisite(first, second, refusal) &&
      !isPrerequisite(second, first, refusal),
  )
  t.throws(() => manifestsOf([zoo, { ...pod, metadata: {} }], ''), /Object 2 has no metadata.name/)
  t.throws(() => manifestsOf([], ''), /no object/)
})

void test('a refused dry run waits only for the object that the refusal misses', async (t) => {
  const waits = (kind: string, metadata: JsonObject, reason: string) => {
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' } }
    const [first, second] = manifestsOf([{ apiVersion: 'v1', kind, metadata }, pod], 'shop')
    const refusal = { code: 'forbidden', message: `pods "web" is forbidden: ${reason}` } as const
    return first && second && isPrerequisite(first, second, refusal)
  }
  const noAccount = 'error looking up service account shop/app: serviceaccount "app" not found'
  t.ok(waits('ServiceAccount', { name: 'app' }, noAccount))
  t.ok(waits('PriorityClass', { name: 'high' }, 'no PriorityClass with name high was found'))
  t.ok(waits('RuntimeClass', { name: 'vm' }, 'pod rejected: RuntimeClass "vm" not found'))
  t.notOk(waits('ServiceAccount', { name: 'web' }, noAccount))
  t.notOk(waits('ServiceAccount', { name: 'app', namespace: 'other' }, noAccount))
  t.notOk(waits('Service', { name: 'app' }, noAccount))
  t.notOk(waits('ServiceAccount', { name: 'app' }, 'serviceaccount "app" may not run pods'))
})

void test("the console writes a Secret's stringData as data", async (t) => {
  const bodyOf = (fields: JsonObject) =>
    manifestsOf([{ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a' }, ...fields }], '')[0]
      ?.body
  const body = bodyOf({ data: { a: 'eA==', b: 'eA==' }, stringData: { b: 'é' } })
  t.strictSame([body?.['data'], body?.['stringData']], [{ a: 'eA==', b: 'w6k=' }, undefined])
  t.has(bodyOf({ stringData: { port: 80 } }), { stringData: { port: 80 } }, 'the API refuses it')
})

void test('a console edit conflicts only with concurrent changes to the fields that it writes', async (t) => {
  const base = { spec: { a: 1, b: 1, gone: 1, list: [1], map: { x: 1 } }, status: { ready: 0 } }
  const patch = mergePatch(base, { spec: { a: 2, b: 1, list: [1, 2] }, status: { ready: 5 } })
  t.strictSame(patch, { spec: { a: 2, gone: null, list: [1, 2], map: null }, status: { ready: 5 } })
  const against = (spec: JsonObject) =>
    overwrittenFields(patch, fieldsUnder(patch, base), {
      spec: { ...base.spec, ...spec },
      status: { ready: 1 },
    })
  t.strictSame(against({ b: 2, added: 1 }), [])
  t.strictSame(against({ a: 2 }), [], 'both have made the same change')
  t.strictSame(against({ a: 3, list: [0], map: { x: 1, y: 1 } }), [
    'spec.a',
    'spec.list',
    'spec.map',
  ])
})

void test('the console splits joined Warning headers into single warnings', async (t) => {
  const texts = ['unknown field "a, b"', String.raw`grüße \ 299`]
  t.strictSame(warningsIn(warningHeaders(texts).join(', ')), texts)
  t.strictSame(warningsIn(null), [])
})

void test("the console hides a Secret's values and shows only which ones changed", async (t) => {
  const secret = (a: string) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { annotations: { note: 'plain', copy: JSON.stringify({ data: { a } }) } },
    data: { a, b: 'eA==' },
  })
  t.has(hideValues(secret('new'), secret('old')), {
    metadata: { annotations: { note: 'plain', copy: '(hidden, changed)' } },
    data: { a: '(hidden, changed)', b: '(hidden)' },
  })
  const map = { ...secret('a'), kind: 'ConfigMap' }
  t.equal(hideValues(map), map)
  t.strictSame(['w7w=', '/w=='].map(decodeValue), ['ü', undefined])
})

void test("the console's history names a change's fields and their field manager", async (t) => {
  const item = (name: string) => ({ 'f:list': { [`k:{"name":"${name}"}`]: { 'f:image': {} } } })
  const version = (spec: JsonObject, firstTime = '1'): JsonObject => {
    const managedFields = [
      {
        manager: 'first',
        time: firstTime,
        fieldsV1: { 'f:spec': { ...item('a'), 'f:rules': {} } },
      },
      { manager: 'second', time: '1', fieldsV1: { 'f:spec': item('b') } },
    ]
    return { metadata: { managedFields }, spec }
  }
  const a = { name: 'a', image: '1' }
  const b = { name: 'b', image: '1' }
  const base = { list: [a, b], rules: [{ verb: 'get' }] }
  const told = (after: JsonObject) => {
    const { writer, fields } = changeBetween(version(base), after)
    return [writer?.manager, ...fields.map(({ path }) => path)]
  }
  const withList = (...list: JsonObject[]) => version({ ...base, list })
  t.strictSame(told(withList({ ...b, image: '2' }, a)), ['second', 'spec.list[name=b].image'])
  t.strictSame(told(withList(a)).slice(1), ['spec.list[name=b]'])
  t.strictSame(told(withList(b, a)).slice(1), ['spec.list'], 'only the order')
  t.strictSame(told(version({ ...base, rules: [{ verb: 'list' }] })), [
    'first',
    'spec.rules[0].verb',
  ])
  t.strictSame(told(version({ list: base.list })), [undefined, 'spec.rules'], 'a removal')
  t.strictSame(told(version({ list: base.list }, '2')), ['first', 'spec.rules'])
})

void test('the console maps a time to a revision by Lease renewals, within retained history', async (t) => {
  let reads = 0
  // Every hundredth revision is a renewal, 3 s after the last.
  const read: search.RevisionMarkReader = async (at) => {
    reads++
    const count = Math.floor(at / 100)
    return at < 5050 ? undefined : { revision: count * 100, time: count * 3000 }
  }
  const span = await search.findSpan(read, { revision: 1_000_000, time: 30_000_000 })
  t.strictSame(span.oldest, { revision: 5100, time: 153_000 })
  const revisionAt = async (time: number) => (await search.findMark(read, span, time))?.revision
  t.equal(await revisionAt(602_999), 20_000)
  t.ok(reads < 70, `${reads} requests`)
  t.equal(await revisionAt(603_000), 20_100)
  t.equal(await revisionAt(-Infinity), 5100)
  t.equal(await revisionAt(Infinity), 1_000_000)
})

void test('the console finds the revision of a deletion by reading past revisions', async (t) => {
  const find = (from: number, to: number) =>
    search.probeDeletion(async (at) => {
      if (at < 100) return 'compacted'
      return at >= from && at < to ? 'present' : 'absent'
    }, 10_000)
  t.equal(await find(9999, 10_000), 10_000)
  t.equal(await find(7000, 8000), 8000)
  t.equal(await find(1, 101), 101)
  t.equal(await find(1, 100), undefined)
})

void test("the console's log buffer keeps the latest lines within limits, and shows escape codes", async (t) => {
  const log = new PodLogBuffer()
  const texts = () => log.lines().map(({ text }) => text)
  for (const piece of ['a\tb\r', '\n\n\u001B[1m\u202E', 'c']) log.add(piece)
  t.strictSame(texts(), ['a\tb', '', '␛[1m\uFFFDc'])
  log.add('\n'.repeat(LOG_LIMITS.lines) + 'last\n')
  t.equal(texts().length, LOG_LIMITS.lines)
  t.equal(texts().at(-1), 'last')
  for (let count = 0; count < 100; count++) log.add('x'.repeat(65_536))
  t.ok(
    texts().join('').length <= LOG_LIMITS.characters + LOG_LIMITS.lineLength,
    'without line ends',
  )
})

void test("the console's object search stops at its limits, and still includes small kinds", async (t) => {
  const item = { metadata: { name: 'a', creationTimestamp: '' } }
  const read = async (endless: number): Promise<ConsoleSearchIndex | undefined> => {
    const names = [...Array<string>(endless).fill('Endless'), 'Small']
    const kinds = names.map((kind) => ({
      apiVersion: 'v1',
      kind,
      plural: kind,
      isNamespaced: true,
    }))
    const page = { items: Array.from({ length: 500 }, () => item), metadata: { continue: 'more' } }
    let last: ConsoleSearchIndex | undefined
    await readCatalog(
      kinds,
      async ({ kind }) => (kind === 'Small' ? { items: [item] } : page),
      (catalog) => (last = catalog),
    )
    return last
  }
  const one = await read(1)
  t.equal(one?.entries.length, CATALOG_LIMITS.perKind + 1)
  t.strictSame(one?.gaps, [{ kind: 'Endless', reason: 'truncated' }])
  const many = await read(30)
  t.ok(many && many.entries.length < CATALOG_LIMITS.total + 4 * 500)
  t.ok(many?.entries.some(({ kind }) => kind === 'Small'))
  t.equal(many?.gaps.length, 30)
  t.equal(many?.pendingKinds, 0)
})
