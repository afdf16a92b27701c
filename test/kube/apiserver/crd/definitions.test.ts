import t, { type Test } from 'tap'
import { connect } from '../../../../src/client/index.ts'
import { metadataOf } from '../../../../src/kube/api/metadata.ts'
import { approvalProblems } from '../../../../src/kube/apiserver/crd/approval.ts'
import { newSchemas } from '../../../../src/kube/apiserver/crd/new-schemas.ts'
import { ruleDefinitionProblems } from '../../../../src/kube/apiserver/crd/rule-definitions.ts'
import { customProblems } from '../../../../src/kube/apiserver/crd/validate-custom.ts'
import type { JsonObject } from '../../../../src/proto/index.ts'
import { ADMIN, Caller } from '../../differential/caller.ts'
import { startApi, startUnloaded } from '../api-rig.ts'
import { definitionOf, DEFINITIONS, PROBES } from '../cel/ask.ts'
import { INT, object, TEXT } from '../cel/fields.ts'
import { ruled } from '../cel/probes.ts'
import { inMemoryTransport } from '../../../../src/kube/apiserver/transport/in-memory.ts'

const MERGE = { 'content-type': 'application/merge-patch+json' }
const DEFINITION = `${DEFINITIONS}/probes.example.com`
const PROBE = { apiVersion: 'example.com/v1', kind: 'Probe', metadata: { name: 'x' } }

async function start(t: Test): Promise<Caller> {
  return new Caller(inMemoryTransport((await startApi(t)).server, ADMIN))
}

void t.test('a deprecated version warns at each request', async (t) => {
  const api = await start(t)
  const refused = await api.call(
    'POST',
    DEFINITIONS,
    definitionOf({}, { deprecationWarning: 'old' }),
  )
  t.match(refused.text, 'can only be set for deprecated versions')
  await api.must(
    'POST',
    DEFINITIONS,
    definitionOf({}, { deprecated: true, deprecationWarning: 'old' }),
  )
  t.strictSame((await api.call('GET', PROBES)).warnings, ['old'])
  const common = { served: true, schema: { openAPIV3Schema: object({}) } }
  const versions = [
    { ...common, name: 'v1', storage: true, deprecated: true },
    { ...common, name: 'v2', storage: false },
  ]
  await api.must('PATCH', DEFINITION, { spec: { versions } }, MERGE)
  t.strictSame((await api.call('GET', '/apis/example.com/v2/probes')).warnings, [])
  t.strictSame((await api.call('GET', PROBES)).warnings, [
    'example.com/v1 Probe is deprecated; use example.com/v2 Probe',
  ])
})

void t.test('a write to the status keeps the metadata', async (t) => {
  const api = await start(t)
  await api.must(
    'POST',
    DEFINITIONS,
    definitionOf({ status: object({ n: INT }) }, { subresources: { status: {} } }),
  )
  await api.must('POST', PROBES, PROBE)
  const change = { ...PROBE, metadata: { name: 'x', labels: { a: 'b' } } }
  const patched = await api.must(
    'PATCH',
    `${PROBES}/x/status`,
    { ...change, status: { n: 1 } },
    MERGE,
  )
  const applied = await api.must(
    'PATCH',
    `${PROBES}/x/status?fieldManager=m&force=true`,
    { ...change, status: { n: 2 } },
    { 'content-type': 'application/apply-patch+yaml' },
  )
  t.strictSame([patched['status'], applied['status']], [{ n: 1 }, { n: 2 }])
  t.notMatch(JSON.stringify([metadataOf(patched), metadataOf(applied)]), 'labels')
})

void t.test('a field that left the schema is pruned on reading', async (t) => {
  const api = await start(t)
  await api.must('POST', DEFINITIONS, definitionOf({ a: INT, b: INT }))
  await api.must('POST', PROBES, { ...PROBE, a: 1, b: 2 })
  const redefine = async (properties: JsonObject): Promise<void> => {
    await api.must('PATCH', DEFINITION, definitionOf(properties), MERGE)
    // A path that is not served makes the server catch up with the definitions.
    await api.call('GET', '/apis/example.com/v9/probes')
  }
  await redefine({ a: INT })
  for (const path of [PROBES, `${PROBES}/x`]) {
    const { text } = await api.call('GET', path)
    t.match(text, '"a":1')
    t.notMatch(text, '"b":2')
  }
  await redefine({ a: object({ c: INT }) })
  t.match(await api.must('GET', `${PROBES}/x`), { a: 1 }, 'a value of another type is served')
})

t.test("a definition in the project's groups needs approval, unless it is stored without", (t) => {
  const of = (group: string, text?: string): JsonObject => ({
    metadata: { annotations: text === undefined ? {} : { 'api-approved.kubernetes.io': text } },
    spec: { group },
  })
  const reasons = (definition: JsonObject, live?: JsonObject): readonly string[] =>
    approvalProblems(definition, live).map(({ reason }) => reason)
  t.strictSame(reasons(of('a.k8s.io')), ['FieldValueRequired'])
  t.strictSame(reasons(of('a.kubernetes.io', 'yes')), ['FieldValueInvalid'])
  t.strictSame(reasons(of('a.k8s.io', 'https://example.com/1')), [])
  t.strictSame(reasons(of('a.k8s.io', 'unapproved, a test')), [])
  t.strictSame(reasons(of('a.x-k8s.io')), [])
  t.strictSame(reasons(of('a.k8s.io'), of('a.k8s.io')), [])
  t.end()
})

/** The errors and warnings of a write, for a schema that was stored without being checked. */
function judged(
  openApi: JsonObject,
  next: JsonObject,
  live?: JsonObject,
): { errors: readonly string[]; warnings: readonly string[] } {
  const warnings: string[] = []
  const problems = customProblems({ openApi }, next, live, (text) => warnings.push(text))
  return { errors: problems.map(({ message }) => message), warnings }
}

t.test('a stored rule that is ill-typed is still enforced, with a warning', (t) => {
  const spec = ruled(object({ n: INT }), 'self.n != 1.0')
  const schema = object({ spec })
  const { errors, warnings } = judged(schema, { spec: { n: 1 } })
  t.strictSame(errors, ['Invalid value: "object": failed rule: self.n != 1.0'])
  t.match(warnings, [/"self.n != 1.0" is evaluated without type checking: .* no matching overload/])
  t.strictSame(judged(schema, { spec: { n: 2 } }), { errors: [], warnings })
  const definition = definitionOf({ spec })
  t.equal(
    ruleDefinitionProblems(newSchemas(definition)).length,
    1,
    'a new definition may not have it',
  )
  t.strictSame(newSchemas(definition, definitionOf({ spec })), [], 'an update may')
  t.end()
})

t.test('a stored rule that does not parse refuses changes, but not those of metadata', (t) => {
  const schema = ruled(object({ a: TEXT }), 'self.a +')
  const live = { metadata: { finalizers: ['example.com/x'] }, a: 'a' }
  t.match(judged(schema, { ...live, a: 'b' }, live).errors, [/rule compile error: .* Syntax error/])
  const { errors, warnings } = judged(schema, { ...live, metadata: {} }, live)
  t.strictSame(errors, [])
  t.match(warnings, [/rule compile error/])
  t.end()
})

void t.test(
  'a stored definition whose rules no longer compile is served and deleted',
  async (t) => {
    const { caller, load, openStore } = await startUnloaded(t)
    await load()
    const api = new Caller(inMemoryTransport(caller.server, ADMIN))
    await api.must('POST', DEFINITIONS, definitionOf({ n: ruled(INT, 'self != 1') }))
    const store = connect({ endpoints: ['127.0.0.1:1'], openChannel: () => openStore() })
    t.teardown(() => store.close())
    const key = '/registry/apiextensions.k8s.io/customresourcedefinitions/probes.example.com'
    const stored = Buffer.from((await store.get(key))?.value ?? []).toString()
    await store.put(key, stored.replace('self != 1', 'self != 1.0'))
    await api.call('GET', '/apis/example.com/v9/probes')
    t.equal((await api.call('POST', PROBES, { ...PROBE, n: 1 })).code, 422)
    t.match(await api.call('POST', PROBES, { ...PROBE, n: 2 }), {
      code: 201,
      warnings: [/without type checking/],
    })
    await api.must('PATCH', DEFINITION, { metadata: { labels: { a: 'b' } } }, MERGE)
    await api.must('DELETE', DEFINITION)
    await api.must('DELETE', `${PROBES}/x`)
    await api.must('PATCH', DEFINITION, { metadata: { finalizers: null } }, MERGE)
    t.equal((await api.call('GET', DEFINITION)).code, 404)
  },
)

t.test('a stored rule within allOf is reported as not evaluated', (t) => {
  t.strictSame(judged(object({ n: { ...INT, allOf: [ruled({}, 'self > 0')] } }), { n: 0 }), {
    errors: [],
    warnings: ["n: the definition's rules within allOf[0] are not evaluated"],
  })
  t.end()
})

t.test('a rule that an unchanged value breaks only warns', (t) => {
  t.strictSame(judged(object({ n: ruled(INT, 'self > 0') }), { n: 0, m: 1 }, { n: 0 }), {
    errors: [],
    warnings: ['n: Invalid value: "integer": failed rule: self > 0'],
  })
  t.end()
})
