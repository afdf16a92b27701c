import protobuf from 'protobufjs'
import { test } from 'tap'
import { customKinds } from '../../../src/kube/apiserver/crd/custom-kinds.ts'
import { OpenApiDocumentCache } from '../../../src/kube/apiserver/openapi/open-api.ts'
import {
  swaggerPieces,
  swaggerProtobufPieces,
  versionPieces,
} from '../../../src/kube/apiserver/openapi/open-api-pieces.ts'
import { packDocuments } from '../../../src/kube/apiserver/openapi/built-in-documents.ts'
import { packedDocuments } from '../../../src/kube/apiserver/openapi/packed-documents.ts'
import { swaggerProtobuf } from '../../../src/kube/apiserver/openapi/swagger-protobuf.ts'
import { allDescriptions } from '../../../src/kube/api/descriptions.ts'
import { partOf } from '../../../src/kube/api/json.ts'
import { builtInKinds } from '../../../src/kube/api/kinds.ts'
import { typeSchema } from '../../../src/kube/api/types.ts'
import type { JsonObject } from '../../../src/proto/index.ts'

/** What older kubectls read of gnostic's messages, with its numbers. */
const SCHEMA = `syntax = "proto3";
message Document {
  string swagger = 1; Info info = 2; Paths paths = 8; Definitions definitions = 9;
}
message Info { string title = 1; string version = 2; }
message Paths { repeated NamedPathItem path = 2; }
message NamedPathItem { string name = 1; PathItem value = 2; }
message PathItem { Operation get = 2; Operation post = 4; Operation patch = 8; }
message Operation {
  repeated ParametersItem parameters = 8; repeated NamedAny vendor_extension = 13;
}
message ParametersItem { Parameter parameter = 1; }
message Parameter { NonBodyParameter non_body_parameter = 2; }
message NonBodyParameter { Query query_parameter_sub_schema = 3; }
message Query { string in = 2; string name = 4; string type = 6; }
message Definitions { repeated NamedSchema additional_properties = 1; }
message NamedSchema { string name = 1; Schema value = 2; }
message Schema {
  string _ref = 1; string description = 4; repeated string required = 19; TypeItem type = 22;
  ItemsItem items = 23; Definitions properties = 25; repeated NamedAny vendor_extension = 31;
}
message TypeItem { repeated string value = 1; }
message ItemsItem { repeated Schema schema = 1; }
message NamedAny { string name = 1; Any value = 2; }
message Any { string yaml = 2; }`

const Document = protobuf.parse(SCHEMA).root.lookupType('Document')

function decode(bytes: Uint8Array): unknown {
  return Document.toObject(Document.decode(bytes))
}

test('a Swagger document keeps its content when encoded as protobuf', (t) => {
  const gvk = [{ group: '', version: 'v1', kind: 'Pod' }]
  const list = { type: 'array', items: { $ref: '#/definitions/b' } }
  const document = {
    swagger: '2.0',
    info: { title: 'T', version: 'v' },
    paths: {
      '/a': {
        patch: { parameters: [{ in: 'query', name: 'dryRun', type: 'string' }], 'x-k': gvk },
      },
    },
    definitions: { a: { description: 'A', required: ['b', 'c'], properties: { b: list } } },
  }
  const query = { in: 'query', name: 'dryRun', type: 'string' }
  const parameter = { nonBodyParameter: { queryParameterSubSchema: query } }
  const patch = {
    parameters: [{ parameter }],
    vendorExtension: [{ name: 'x-k', value: { yaml: JSON.stringify(gvk) } }],
  }
  const b = { type: { value: ['array'] }, items: { schema: [{ _ref: '#/definitions/b' }] } }
  const properties = { additionalProperties: [{ name: 'b', value: b }] }
  const a = { description: 'A', required: ['b', 'c'], properties }
  t.same(decode(swaggerProtobuf(document)), {
    swagger: '2.0',
    info: { title: 'T', version: 'v' },
    paths: { path: [{ name: '/a', value: { patch } }] },
    definitions: { additionalProperties: [{ name: 'a', value: a }] },
  })
  t.end()
})

void test('the JSON and protobuf forms of OpenAPI v2 list the same definitions', async (t) => {
  const kinds = builtInKinds()
  const api = new OpenApiDocumentCache(
    () => kinds,
    () => Promise.resolve(),
  )
  const plain = JSON.parse(Buffer.from((await api.swagger('json')).bytes).toString()) as {
    readonly definitions: object
  }
  const { definitions } = decode((await api.swagger('protobuf')).bytes) as {
    readonly definitions: { readonly additionalProperties: readonly { readonly name: string }[] }
  }
  const names = definitions.additionalProperties.map(({ name }) => name)
  t.same(names, Object.keys(plain.definitions))
})

test("a CRD's OpenAPI v2 schema is loosened so that clients accept every valid object", (t) => {
  const size = { type: 'integer' }
  const open = {
    type: 'object',
    properties: { size },
    'x-kubernetes-preserve-unknown-fields': true,
  }
  const properties = { size, names: { type: 'array', items: { type: 'string' } }, open }
  const note = { type: 'string', nullable: true, default: 'a', oneOf: [{ minLength: 1 }] }
  const openAPIV3Schema = {
    type: 'object',
    required: ['size', 'note'],
    properties: { ...properties, note },
  }
  const selectableFields = [{ jsonPath: '.size' }]
  const kinds = customKinds({
    spec: {
      group: 'shop.example.com',
      names: { kind: 'Shop', listKind: 'Mall', plural: 'shops' },
      versions: [{ name: 'v1', served: true, schema: { openAPIV3Schema }, selectableFields }],
    },
  })
  const text = Buffer.concat([...swaggerPieces(kinds)]).toString()
  const definitions = partOf(JSON.parse(text) as JsonObject, 'definitions')
  const shop = partOf(definitions, 'com.example.shop.v1.Shop')
  t.hasStrict(shop, {
    required: ['size'],
    'x-kubernetes-selectable-fields': [{ fieldPath: 'size' }],
  })
  const fields = partOf(shop, 'properties')
  t.strictSame(
    ['size', 'names', 'open', 'note'].map((name) => fields[name]),
    [size, properties.names, { 'x-kubernetes-preserve-unknown-fields': true }, {}],
  )
  t.match(definitions['com.example.shop.v1.Mall'], {
    properties: { items: { items: { $ref: '#/definitions/com.example.shop.v1.Shop' } } },
  })
  for (const [, name = ''] of text.matchAll(/"#\/definitions\/([^"]+)"/g))
    t.ok(definitions[name], name)
  t.end()
})

test('every OpenAPI description belongs to a type or field that exists', (t) => {
  const fields = new Map<string, readonly string[]>()
  const seen = new Set<string>()
  const list = typeSchema('meta.v1.ListMeta')
  const waiting = [list, ...builtInKinds().map(({ schema }) => schema())]
  for (let type = waiting.pop(); type !== undefined; type = waiting.pop()) {
    if (seen.has(type.name)) continue
    seen.add(type.name)
    const name = type.name.replace(/\.v[^.]+\./, '.')
    fields.set(name, [...(fields.get(name) ?? []), ...type.byName.keys()])
    for (const { object } of type.byName.values()) if (object !== undefined) waiting.push(object())
  }
  let about = ''
  for (const line of allDescriptions.split('\n').filter((one) => one !== '')) {
    const [, indent, name = '', words] = /^( *)(\S+) (\S.*\.)$/.exec(line) ?? []
    t.ok(words, `a sentence: ${line}`)
    if (indent === '') about = name
    const isThere = indent === '' ? fields.has(name) : fields.get(about)?.includes(name)
    t.ok(isThere, `${about} ${name}`)
  }
  t.end()
})

test('OpenAPI documents are built in small chunks, so other requests are not blocked', (t) => {
  const kinds = builtInKinds()
  for (const pieces of [versionPieces(kinds), swaggerPieces(kinds), swaggerProtobufPieces(kinds)]) {
    const sizes = [...pieces].map(({ length }) => length)
    t.ok(sizes.length > 1000)
    t.ok(Math.max(...sizes) < 32 << 10)
  }
  t.end()
})

void test("a group version's OpenAPI document is rebuilt only when its own kinds change", async (t) => {
  let kinds = builtInKinds()
  const api = new OpenApiDocumentCache(
    () => kinds,
    () => Promise.resolve(),
  )
  const core = await api.version('v1')
  const apps = await api.version('apps/v1')
  const addresses = (): JsonObject => {
    const { paths } = JSON.parse(Buffer.from(api.index().bytes).toString()) as { paths: JsonObject }
    return paths
  }
  const before = addresses()
  t.same(addresses(), before)
  kinds = kinds.filter(({ kind }) => kind !== 'Deployment')
  t.same(addresses()['api/v1'], before['api/v1'])
  t.notSame(addresses()['apis/apps/v1'], before['apis/apps/v1'])
  t.equal(await api.version('v1'), core)
  t.not((await api.version('apps/v1'))?.hash, apps?.hash)
})

/** Of a definition that says little. */
const SHOPS = customKinds({
  metadata: { name: 'shops.example.com' },
  spec: {
    group: 'example.com',
    names: { kind: 'Shop', plural: 'shops' },
    versions: [{ name: 'v1', served: true, storage: true, subresources: { scale: {} } }],
  },
})

void test('prebuilt OpenAPI documents equal generated ones and need far less work', async (t) => {
  const kinds = [...builtInKinds(), ...SHOPS]
  let turns = 0
  const told = async (): Promise<readonly string[]> => {
    turns = 0
    const api = new OpenApiDocumentCache(
      () => kinds,
      async () => {
        turns++
      },
    )
    const { paths, definitions } = decode((await api.swagger('protobuf')).bytes) as {
      readonly paths: { readonly path: readonly object[] }
      readonly definitions: { readonly additionalProperties: readonly object[] }
    }
    const versions = await Promise.all(['v1', 'example.com/v1'].map((one) => api.version(one)))
    const parts = [...paths.path, ...definitions.additionalProperties, ...versions]
    return parts.map((part) => JSON.stringify(part)).toSorted()
  }
  const made = await told()
  t.ok(turns > 1000)
  Object.assign(packedDocuments, packDocuments())
  t.ok((await told()).join('\n') === made.join('\n'))
  t.ok(turns < 100)
})
