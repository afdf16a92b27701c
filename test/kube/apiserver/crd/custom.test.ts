import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { test, type Test } from 'tap'
import { customKinds } from '../../../../src/kube/apiserver/crd/custom-kinds.ts'
import { customProblems } from '../../../../src/kube/apiserver/crd/validate-custom.ts'
import { ServedKindTable } from '../../../../src/kube/apiserver/served-kind-table.ts'
import { WatchCacheContents } from '../../../../src/kube/apiserver/storage/watch-cache-contents.ts'
import { indexed } from '../../../../src/kube/apiserver/storage/watch-cache-index.ts'
import { StoredObject, textToStore } from '../../../../src/kube/apiserver/storage/stored-object.ts'
import type { JsonObject, JsonValue } from '../../../../src/proto/index.ts'
import { startApi, type ApiCaller, type Reply } from '../../../harness/api/api.ts'

const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
const PLACE = '/apis/example.com/v1/namespaces/default/shops'

const text = { type: 'string' }
const whole = { type: 'integer' }

/** A schema with one of each that matters. */
const spec = {
  type: 'object',
  required: ['size'],
  properties: {
    size: { ...whole, minimum: 1, maximum: 10 },
    replicas: { ...whole, default: 1 },
    name: { ...text, pattern: '^(a+)+$', maxLength: 100_000 },
    wait: { ...text, pattern: '^([0-9]+m)?([0-9]+s)?$' },
    kind: { ...text, enum: ['Small', 'Large'], default: 'Small' },
    port: { 'x-kubernetes-int-or-string': true },
    note: { ...text, nullable: true },
    address: { ...text, anyOf: [{ format: 'ipv4' }, { format: 'ipv6' }] },
    free: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
    numbers: { type: 'array', maxItems: 1000, items: whole },
    words: {
      type: 'object',
      properties: { default: whole, enum: whole, example: whole, nullable: whole, 'x-y': whole },
    },
    doors: {
      type: 'array',
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['name'],
      items: {
        type: 'object',
        required: ['name'],
        properties: { name: text, color: { ...text, default: 'red' } },
      },
    },
  },
  'x-kubernetes-validations': [
    { rule: 'self.replicas <= self.size', message: 'more than fit', fieldPath: '.replicas' },
    {
      rule: '!has(oldSelf.kind) || self.kind == oldSelf.kind',
      messageExpression: "'it was ' + oldSelf.kind",
      reason: 'FieldValueForbidden',
    },
    { rule: '!has(self.numbers) || self.numbers.all(a, self.numbers.exists(b, b == a))' },
  ],
}

const schema = {
  openAPIV3Schema: {
    type: 'object',
    properties: {
      spec,
      status: {
        type: 'object',
        properties: { replicas: whole, selector: text, phase: text },
      },
    },
  },
}

const subresources = {
  status: {},
  scale: {
    specReplicasPath: '.spec.replicas',
    statusReplicasPath: '.status.replicas',
    labelSelectorPath: '.status.selector',
  },
}

function definition(version: JsonObject = {}, more: JsonObject = {}): JsonObject {
  const additionalPrinterColumns = [{ name: 'Size', type: 'integer', jsonPath: '.spec.size' }]
  const selectableFields = [{ jsonPath: '.spec.kind' }]
  const one = { name: 'v1', served: true, storage: true, schema, subresources, selectableFields }
  return {
    metadata: { name: 'shops.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'shops', kind: 'Shop', shortNames: ['sh'] },
      versions: [{ ...one, additionalPrinterColumns, ...version }],
      ...more,
    },
  }
}

function shop(fields: JsonObject): JsonObject {
  const metadata = { name: 'x' }
  return { apiVersion: 'example.com/v1', kind: 'Shop', metadata, spec: { size: 3, ...fields } }
}

async function withShops(t: Test): Promise<ApiCaller> {
  const api = await startApi(t)
  const made = await api.call('POST', DEFINITIONS, definition())
  t.match(made, { spec: { names: { singular: 'shop', listKind: 'ShopList' } } })
  t.match(await api.call('GET', `${DEFINITIONS}/shops.example.com`), {
    status: { storedVersions: ['v1'], conditions: [{}, { type: 'Established', status: 'True' }] },
  })
  return api
}

function causes({ details }: Reply): JsonValue {
  const list = ((details ?? {}) as JsonObject)['causes'] as readonly JsonObject[]
  return list.map(({ field, message }) => `${String(field)}: ${String(message)}`)
}

void test("a new CRD's objects are pruned, defaulted and validated right away", async (t) => {
  const api = await withShops(t)
  const given = {
    extra: 1,
    note: null,
    port: 'http',
    free: { any: [1, null] },
    doors: [{ name: 'a' }],
    wait: '30s',
  }
  const made = await api.call('POST', PLACE, shop(given))
  t.same(made['spec'], {
    size: 3,
    replicas: 1,
    kind: 'Small',
    port: 'http',
    note: null,
    free: { any: [1, null] },
    wait: '30s',
    doors: [{ name: 'a', color: 'red' }],
  })
  const refused = async (fields: JsonObject): Promise<JsonValue> => {
    return causes(await api.call('POST', PLACE, shop(fields)))
  }
  const unchecked =
    '<nil>: Invalid value: null: some validation rules were not checked because the object was ' +
    'invalid; correct the existing errors to complete validation'
  t.same(await refused({ size: 11, kind: 'Huge', port: true }), [
    'spec.kind: Unsupported value: "Huge": supported values: "Small", "Large"',
    'spec.port: Invalid value: "boolean": spec.port in body must be of type ' +
      'integer,string: "boolean"',
    'spec.size: Invalid value: 11: spec.size in body should be less than or equal to 10',
    unchecked,
  ])
  t.same(await refused({ size: null }), ['spec.size: Required value', unchecked])
  const words = { default: 'a', enum: 'a', example: 'a', nullable: 'a', 'x-y': 'a' }
  const fields = Object.keys(words).map((name) => new RegExp(`^spec.words.${name}: .* integer`))
  t.match(await refused({ words }), fields, 'a field may be called as a word of schemas is')
  t.same(await refused({ size: 0, replicas: 4, doors: [{ name: 'a' }, { name: 'a' }] }), [
    'spec.size: Invalid value: 0: spec.size in body should be greater than or equal to 1',
    'spec.doors[1]: Duplicate value: {"name":"a"}',
    'spec.replicas: Invalid value: "object": more than fit',
  ])
  t.same(await refused({ replicas: 4 }), ['spec.replicas: Invalid value: "object": more than fit'])
  const strict = await api.call('POST', `${PLACE}?fieldValidation=Strict`, shop({ extra: 1 }))
  t.match(strict, { code: 400, message: /strict decoding error: unknown field "spec.extra"/ })
})

void test("recompiling a CRD's schema leaks no memory", (t) => {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  const [kind] = customKinds(definition())
  if (kind === undefined) throw new Error('a definition has a kind')
  const usedAfterMany = (): number => {
    for (let at = 0; at < 20; at++) {
      customProblems({ ...kind, openApi: structuredClone(kind.openApi) }, shop({}), undefined)
    }
    collect()
    return process.memoryUsage().heapUsed
  }
  // A leak grows in every round, while V8's own code comes and goes: take the median.
  const used = Array.from({ length: 6 }, usedAfterMany)
  const steps = used.slice(1).map((bytes, at) => bytes - (used[at] ?? 0))
  const grown = steps.toSorted((a, b) => a - b)[2] ?? Infinity
  t.ok(grown < 300_000, `${grown} bytes more`)
  t.end()
})

void test("the kind table rebuilds a CRD's kind only when that CRD changes", (t) => {
  const cache = new WatchCacheContents()
  const define = (revision: number, name: string, more = {}): void => {
    const path = `apiextensions.k8s.io/customresourcedefinitions/${name}`
    const object = definition({}, { group: name, ...more })
    const now = indexed(new StoredObject(path, revision, textToStore(object)), object)
    cache.change(revision, [{ path, now }])
  }
  const kinds = new ServedKindTable(cache)
  const find = () => kinds.find({ apiVersion: 'one/v1', plural: 'shops' })?.kind
  define(2, 'one')
  const known = find()
  t.match(known, { kind: 'Shop' })
  define(3, 'other')
  t.equal(find(), known)
  define(4, 'one')
  t.equal(find(), known)
  define(5, 'one', { scope: 'Cluster' })
  t.not(find(), known)
  t.end()
})

void test("a CRD's CEL rules can read oldSelf and stop at the cost limit", async (t) => {
  const api = await withShops(t)
  await api.call('POST', PLACE, shop({}))
  const merge = (fields: JsonObject): Promise<Reply> =>
    api.call('PATCH', `${PLACE}/x`, { spec: fields }, 'application/merge-patch+json')
  t.same(causes(await merge({ kind: 'Large' })), ['spec: Forbidden: it was Small'])
  t.match(await merge({ numbers: [3, 1, 2] }), { spec: { numbers: [3, 1, 2] } })
  const numbers = Array.from({ length: 1000 }, (_, at) => at)
  t.match(causes(await merge({ numbers })), [
    /^spec: Invalid value: "object": .* cost exceeds limit/,
  ])
  const name = `${'a'.repeat(50_000)}!`
  t.match(causes(await merge({ name })), [/^spec\.name: Invalid value: .* should match/])
})

void test('a CRD field with anyOf ipv4 and ipv6 formats accepts only IP addresses', async (t) => {
  const api = await withShops(t)
  for (const address of ['1.2.3.4', '::1']) {
    t.match(await api.call('POST', `${PLACE}?dryRun=All`, shop({ address })), { spec: { address } })
  }
  const refused = causes(await api.call('POST', PLACE, shop({ address: '1.2.3.4:80' })))
  const said = 'spec.address: Invalid value: "1.2.3.4:80": spec.address in body must be of type'
  t.match(refused, [`${said} ipv4: "1.2.3.4:80"`, /must validate at least one schema/])
})

void test('a CRD with an invalid name, versions, schema or CEL rule is rejected', async (t) => {
  const api = await startApi(t)
  const refused = async (version: JsonObject, more?: JsonObject): Promise<JsonValue> => {
    return causes(
      await api.call('POST', DEFINITIONS, definition({ selectableFields: [], ...version }, more)),
    )
  }
  const root = 'spec.validation.openAPIV3Schema'
  const properties = (of: JsonObject): JsonObject => {
    return { schema: { openAPIV3Schema: { type: 'object', properties: of } } }
  }
  t.same(await refused({ schema: {} }), ['spec.versions[0].schema.openAPIV3Schema: Required value'])
  t.match(await refused({ storage: false }), [
    /at least one stored version/,
    /exactly one version marked as storage version/,
  ])
  t.same(await refused({}, { names: { plural: 'stores', kind: 'Shop' } }), [
    'metadata.name: Invalid value: "shops.example.com": must be spec.names.plural+"."+spec.group',
  ])
  t.same(await refused(properties({ a: {}, b: { type: 'array' } })), [
    `${root}.properties[a].type: Required value: must not be empty for specified object fields`,
    `${root}.properties[b].items: Required value: must be specified`,
  ])
  const rules = [{ rule: 'self.a +' }, { rule: 'nothing(self)' }]
  t.match(await refused(properties({ a: { ...text, pattern: '(' } })), [
    /properties\[a\]\.pattern: Invalid value: "\(": must be a valid regular expression/,
  ])
  t.match(await refused(properties({ b: { ...text, 'x-kubernetes-validations': rules } })), [
    /validations\[0\]\.rule: Invalid value: .*: compilation failed: .* Syntax error/,
    /validations\[1\]\.rule: Invalid value: .*: compilation failed: .* undeclared reference/,
  ])
})

void test('custom resources support status, scale, printer columns, watch and apply', async (t) => {
  const api = await withShops(t)
  const next = await api.watch(`${PLACE}?watch=true`)
  const made = await api.call('POST', PLACE, { ...shop({}), status: { phase: 'Open' } })
  t.notOk('status' in made, 'a status is said through its own path')
  t.same(await next(), { type: 'ADDED', object: made })
  const status = { replicas: 1, selector: 'a=b', phase: 'Open' }
  const told = await api.call('PUT', `${PLACE}/x/status`, { ...made, spec: { size: 9 }, status })
  t.match(told, { metadata: { generation: 1 }, spec: { size: 3 }, status })
  const scale = await api.call('GET', `${PLACE}/x/scale`)
  t.match(scale, { kind: 'Scale', spec: { replicas: 1 }, status: { replicas: 1, selector: 'a=b' } })
  await api.call('PUT', `${PLACE}/x/scale`, { ...scale, spec: { replicas: 2 } })
  t.match(await api.call('GET', `${PLACE}/x`), {
    metadata: { generation: 2 },
    spec: { replicas: 2 },
  })
  const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io'
  const table = (await (await api.send('GET', PLACE, undefined, { accept })).json()) as JsonObject
  t.match(table, {
    columnDefinitions: [{ name: 'Name' }, { name: 'Size' }],
    rows: [{ cells: ['x', 3] }],
  })
  const rows = await api.send('GET', `${PLACE}/x/scale`, undefined, { accept })
  t.match(await rows.json(), { columnDefinitions: [{}, { name: 'Desired' }], rows: [{}] })
  const applied = { ...shop({ doors: [{ name: 'b' }] }), metadata: {} }
  const query = '?fieldManager=a&force=true'
  const after = await api.call(
    'PATCH',
    `${PLACE}/x${query}`,
    applied,
    'application/apply-patch+yaml',
  )
  t.match(after, { spec: { doors: [{ name: 'b', color: 'red' }] } })
})

void test('a terminating CRD rejects new custom resources', async (t) => {
  const api = await withShops(t)
  await api.call('DELETE', `${DEFINITIONS}/shops.example.com`)
  const message = 'create not allowed while custom resource definition is terminating'
  const refused = { code: 405, reason: 'MethodNotAllowed', message }
  t.match(await api.call('POST', PLACE, shop({})), refused)
  const config = `${PLACE}/x?fieldManager=a`
  const applied = await api.call('PATCH', config, shop({}), 'application/apply-patch+yaml')
  t.match(applied, refused)
})

void test('a custom kind named Namespace is not treated as the built-in Namespace', async (t) => {
  const api = await startApi(t)
  const names = { plural: 'namespaces', kind: 'Namespace' }
  const metadata = { name: 'namespaces.example.com' }
  await api.call('POST', DEFINITIONS, { ...definition({}, { names }), metadata })
  const place = '/apis/example.com/v1/namespaces/default/namespaces'
  const held = { name: 'a.b', finalizers: ['a/b'] }
  const made = await api.call('POST', place, { metadata: held, spec: { size: 3 } })
  t.match(made, { kind: 'Namespace', metadata: held })
  await api.call('PUT', `${place}/a.b/status`, { ...made, status: { replicas: 1 } })
  await api.call('DELETE', `${place}/a.b`)
  t.match(await api.call('GET', `${place}/a.b`), { spec: { size: 3 }, status: { replicas: 1 } })
})

void test("field selectors on custom resources accept only the CRD's selectableFields", async (t) => {
  const api = await withShops(t)
  await api.call('POST', PLACE, shop({ kind: 'Large' }))
  const select = (field: string): Promise<Reply> =>
    api.call('GET', `${PLACE}?fieldSelector=${field}`)
  t.match(await select('spec.kind%3DLarge'), { items: [{ spec: { kind: 'Large' } }] })
  t.match(await select('spec.kind%3DSmall'), { items: [] })
  const refused = await select('spec.size%3D3')
  t.match(refused, { code: 400, message: 'field label not supported: spec.size' })
})

void test("OpenAPI v3 publishes a CRD's schema", async (t) => {
  const api = await withShops(t)
  const { components } = await api.call('GET', '/openapi/v3/apis/example.com/v1')
  const { schemas } = components as { readonly schemas: JsonObject }
  const ofMetadata = { $ref: /ObjectMeta$/ }
  t.match(schemas['com.example.v1.Shop'], {
    properties: { kind: text, metadata: ofMetadata, spec },
    'x-kubernetes-group-version-kind': [{ group: 'example.com', version: 'v1', kind: 'Shop' }],
  })
  t.ok(schemas['io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta'])
})

void test('a custom resource is served in every version of its CRD, and stored in one', async (t) => {
  const api = await withShops(t)
  await api.call('POST', PLACE, shop({}))
  const one = (definition()['spec'] as JsonObject)['versions'] as readonly JsonObject[]
  const versions = [
    { ...one[0], storage: false },
    { ...one[0], name: 'v2' },
  ]
  const place = `${DEFINITIONS}/shops.example.com`
  const next = await api.call(
    'PATCH',
    place,
    { spec: { versions } },
    'application/merge-patch+json',
  )
  t.match(next, { status: { storedVersions: ['v1', 'v2'] } })
  const newer = await api.call('GET', `${PLACE.replace('v1', 'v2')}/x`)
  t.match(newer, { apiVersion: 'example.com/v2', spec: { size: 3 } })
  t.match(await api.call('GET', `${PLACE}/x`), { apiVersion: 'example.com/v1', spec: { size: 3 } })
  const other = await api.call('POST', PLACE, { ...shop({}), apiVersion: 'example.com/v3' })
  t.match(other, { code: 400, reason: 'BadRequest' })
})
