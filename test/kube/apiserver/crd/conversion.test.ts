import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { test, type Test } from 'tap'
import { objectsOf } from '../../../../src/kube/api/json.ts'
import { nameOf } from '../../../../src/kube/api/metadata.ts'
import { ApiCertificateAuthority } from '../../../../src/kube/pki/api-certificate-authority.ts'
import type { JsonObject, JsonValue } from '../../../../src/proto/index.ts'
import { startApi, type ApiCaller, type Reply } from '../../../harness/api/api.ts'
import { exactText, parseExact } from '../../../../src/kube/api/numbers/exact-json.ts'

const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
const place = (version: string, name = ''): string =>
  `/apis/example.com/${version}/namespaces/default/shops${name === '' ? '' : `/${name}`}`

interface Review {
  readonly request: {
    readonly uid: string
    readonly desiredAPIVersion: string
    readonly objects: readonly JsonObject[]
  }
}

/** Who converts: `size` of v1 is `area.size` in v2. */
class Converter {
  readonly calls: Review['request'][] = []
  /** Changes the answer. */
  spoil: (answer: JsonObject) => unknown = (answer) => answer
  port = 0
  caBundle = ''

  async start(t: Test): Promise<void> {
    const authority = await ApiCertificateAuthority.open(t.testdir())
    const hosts = ['127.0.0.1', 'converter.default.svc']
    const server = createServer(await authority.issue({ name: 'converter', hosts }))
    server.on('request', (request, response) => {
      let text = ''
      request.on('data', (piece: Buffer) => (text += piece.toString()))
      request.on('end', () => {
        const { request: asked } = parseExact(text) as unknown as Review
        this.calls.push(asked)
        response.end(exactText(this.spoil(answerTo(asked))))
      })
    })
    await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve))
    t.teardown(() => server.close())
    this.port = (server.address() as AddressInfo).port
    this.caBundle = Buffer.from(authority.cert).toString('base64')
  }
}

function answerTo({ uid, desiredAPIVersion, objects }: Review['request']): JsonObject {
  const convertedObjects = objects.map((object) => {
    const { size, area, unit = null } = object['spec'] as JsonObject
    const inside = (area as JsonObject | undefined)?.['size']
    const isNew = desiredAPIVersion.endsWith('/v2')
    const spec = isNew ? { area: { size: size ?? null, unit } } : { size: inside ?? null }
    return { ...object, apiVersion: desiredAPIVersion, spec }
  })
  const response = { uid, result: { status: 'Success' }, convertedObjects }
  return { apiVersion: 'apiextensions.k8s.io/v1', kind: 'ConversionReview', response }
}

function definition(clientConfig: JsonObject): JsonObject {
  const schemaOf = (spec: JsonObject): JsonObject => ({
    openAPIV3Schema: {
      type: 'object',
      properties: { spec: { type: 'object', properties: spec } },
    },
  })
  const whole = { type: 'integer' }
  const area = {
    type: 'object',
    properties: { size: whole, unit: { type: 'string', default: 'm' } },
  }
  const webhook = { conversionReviewVersions: ['v9', 'v1'], clientConfig }
  return {
    metadata: { name: 'shops.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'shops', kind: 'Shop' },
      conversion: { strategy: 'Webhook', webhook },
      versions: [
        { name: 'v1', served: true, storage: true, schema: schemaOf(area.properties) },
        {
          name: 'v2',
          served: true,
          storage: false,
          schema: schemaOf({ area }),
          selectableFields: [{ jsonPath: '.spec.area.size' }],
        },
      ],
    },
  }
}

async function startConvertingApi(
  t: Test,
): Promise<{ readonly api: ApiCaller; readonly converter: Converter }> {
  const api = await startApi(t)
  const converter = new Converter()
  await converter.start(t)
  return { api, converter }
}

function make(api: ApiCaller, version: string, name: string, spec: JsonObject): Promise<Reply> {
  return api.call('POST', place(version), { metadata: { name }, spec })
}

void test('a conversion webhook converts objects read or written in a non-storage version', async (t) => {
  const { api, converter } = await startConvertingApi(t)
  const url = `https://127.0.0.1:${converter.port}/convert`
  const { caBundle } = converter
  t.match(await api.call('POST', DEFINITIONS, definition({ url, caBundle })), {
    kind: /Definition/,
  })

  const made = await make(api, 'v2', 'a', { area: { size: 3 } })
  t.match(made, { apiVersion: 'example.com/v2', spec: { area: { size: 3, unit: 'm' } } })
  t.match(await api.call('GET', place('v1', 'a')), { spec: { size: 3 } }, 'as it is stored')
  await make(api, 'v1', 'b', { size: 4 })
  await make(api, 'v1', 'c', { size: 5 })

  converter.calls.length = 0
  const sizes = async (): Promise<readonly JsonValue[]> => {
    const { items } = await api.call('GET', place('v2'))
    return (items as readonly JsonObject[]).map(({ spec }) => (spec as JsonObject)['area'] ?? null)
  }
  const area = (size: number): JsonObject => ({ size, unit: 'm' })
  t.same(await sizes(), [area(3), area(4), area(5)])
  t.same(await sizes(), [area(3), area(4), area(5)])
  t.equal(converter.calls.length, 1, 'many are asked for at once, and once')

  const next = await api.watch(`${place('v2')}?watch=true&resourceVersion=0`)
  for (const size of [3, 4, 5]) t.match(await next(), { object: { spec: { area: { size } } } })
  const patch = { spec: { area: { size: 7 } } }
  const type = 'application/merge-patch+json'
  const patched = await api.call('PATCH', place('v2', 'b'), patch, type)
  t.match(patched, { spec: { area: { size: 7 } } })
  t.match(await next(), { type: 'MODIFIED', object: { apiVersion: 'example.com/v2', ...patch } })
  t.match(await api.call('GET', place('v1', 'b')), { spec: { size: 7 } })
  t.same(await api.call('PATCH', place('v2', 'b'), patch, type), patched, 'the same is not written')
  await api.call('DELETE', place('v2', 'b'))
  t.match(await next(), { type: 'DELETED', object: { apiVersion: 'example.com/v2' } })
})

void test('a CRD change reconverts objects, and a no-op write migrates the storage version', async (t) => {
  const { api, converter } = await startConvertingApi(t)
  const config = { url: `https://127.0.0.1:${converter.port}/`, caBundle: converter.caBundle }
  const merge = 'application/merge-patch+json'
  const plain = JSON.stringify(definition(config)).replaceAll(',"default":"m"', '')
  await api.call('POST', DEFINITIONS, plain)
  await make(api, 'v1', 'a', { size: 4 })
  t.match(await api.call('GET', place('v2')), { items: [{ spec: { area: { unit: undefined } } }] })
  const changed = JSON.stringify(definition(config))
    .replaceAll('"default":"m"', '"default":"km"')
    .replace(/"storage":(\w+)/g, (_, was) => `"storage":${was === 'false'}`)
  await api.call('PATCH', `${DEFINITIONS}/shops.example.com`, changed, merge)
  t.match(await api.call('GET', place('v2')), { items: [{ spec: { area: { unit: 'km' } } }] })
  const moved = await api.call('PATCH', place('v2', 'a'), {}, merge)
  converter.calls.length = 0
  t.same(await api.call('PATCH', place('v2', 'a'), {}, merge), moved)
  t.same(converter.calls, [], 'it is stored as v2')
})

void test('objects returned by a conversion webhook are not defaulted', async (t) => {
  const { api, converter } = await startConvertingApi(t)
  const config = { url: `https://127.0.0.1:${converter.port}/`, caBundle: converter.caBundle }
  const onlyInV2 = JSON.stringify(definition(config)).replace(',"default":"m"', '')
  await api.call('POST', DEFINITIONS, onlyInV2)
  await make(api, 'v1', 'a', { size: 4 })
  t.strictSame((await api.call('GET', place('v2', 'a')))['spec'], { area: { size: 4 } })
  await api.call(
    'PATCH',
    `${DEFINITIONS}/shops.example.com`,
    definition(config),
    'application/merge-patch+json',
  )
  t.match(await api.call('GET', place('v1', 'a')), { spec: { unit: 'm' } }, 'the stored one does')
  t.match(await api.call('GET', place('v2', 'a')), { spec: { area: { unit: 'm' } } })
})

void test('a 64-bit integer stays exact through a conversion webhook and a watch', async (t) => {
  const { api, converter } = await startConvertingApi(t)
  const config = { url: `https://127.0.0.1:${converter.port}/`, caBundle: converter.caBundle }
  await api.call('POST', DEFINITIONS, definition(config))
  const size = '"size":9223372036854775807'
  await api.call('POST', place('v2'), `{"metadata":{"name":"a"},"spec":{"area":{${size}}}}`)
  for (const version of ['v1', 'v2']) {
    const events = await api.send('GET', `${place(version)}?watch=true&timeoutSeconds=1`)
    t.match(await events.text(), size, version)
  }
})

void test('a field selector applies to the requested CRD version, after conversion', async (t) => {
  const { api, converter } = await startConvertingApi(t)
  const config = { url: `https://127.0.0.1:${converter.port}/`, caBundle: converter.caBundle }
  await api.call('POST', DEFINITIONS, definition(config))
  await make(api, 'v1', 'a', { size: 4 })
  await make(api, 'v1', 'b', { size: 5 })
  const names = async (method: string, selector: string) => {
    const { items } = await api.call(method, `${place('v2')}?fieldSelector=${selector}`)
    return objectsOf(items).map(nameOf)
  }
  t.same(await names('GET', 'spec.area.size=4'), ['a'])
  const next = await api.watch(`${place('v2')}?watch=true&fieldSelector=spec.area.size=4`)
  const event = (type: string, name: string) => ({
    type,
    object: { metadata: { name }, spec: { area: { size: 4 } } },
  })
  t.match(await next(), event('ADDED', 'a'))
  const resize = (name: string, size: number) =>
    api.call('PATCH', place('v1', name), { spec: { size } }, 'application/merge-patch+json')
  await resize('b', 6)
  await resize('b', 4)
  t.match(await next(), event('ADDED', 'b'))
  await resize('a', 7)
  t.match(await next(), event('DELETED', 'a'))
  t.same(await names('DELETE', 'spec.area.size!=4'), ['a'])
})

void test('a failed or invalid conversion webhook response gets a 500 with the cause', async (t) => {
  const { api, converter } = await startConvertingApi(t)
  const url = `https://127.0.0.1:${converter.port}/convert`
  await api.call('POST', DEFINITIONS, definition({ url, caBundle: converter.caBundle }))
  await make(api, 'v1', 'a', { size: 3 })
  const what = 'conversion webhook for example.com/v1, Kind=Shop'
  const refused = async (spoil: Converter['spoil'], why: string): Promise<void> => {
    converter.spoil = spoil
    const answer = await api.call('GET', place('v2', 'a'))
    t.match(answer, { code: 500, message: `${what} ${why}` })
  }
  const respond = (change: JsonObject) => (answer: JsonObject) => ({
    ...answer,
    response: { ...(answer['response'] as JsonObject), ...change },
  })
  const objects = (change: (object: JsonObject) => JsonObject) => (answer: JsonObject) => {
    const { convertedObjects } = answer['response'] as JsonObject
    const changed = (convertedObjects as readonly JsonObject[]).map(change)
    return respond({ convertedObjects: changed })(answer)
  }
  await refused(respond({ result: { status: 'Failure', message: 'no' } }), 'failed: no')
  await refused(respond({ uid: 'x' }), 'failed: expected response.uid=')
  await refused(respond({ convertedObjects: [] }), 'returned 0 objects, expected 1')
  await refused(
    () => ({ kind: 'Pod' }),
    'failed: expected webhook response of apiextensions.k8s.io/v1',
  )
  const renamed = objects((object) => ({ ...object, metadata: { name: 'b' } }))
  await refused(renamed, 'returned invalid object at index 0: must have the same name: a != b')
  const old = objects((object) => ({ ...object, apiVersion: 'example.com/v1' }))
  await refused(old, 'returned invalid object at index 0: invalid groupVersion (expected')
  await refused(
    () => 'x'.repeat(17 << 20),
    `failed: Post "${url}?timeout=30s": the response is larger`,
  )

  const patch = { spec: { conversion: { webhook: { clientConfig: { caBundle: null } } } } }
  const type = 'application/merge-patch+json'
  await api.call('PATCH', `${DEFINITIONS}/shops.example.com`, patch, type)
  await refused(
    (answer) => answer,
    `failed: Post "${url}?timeout=30s": tls: failed to verify certificate`,
  )
  t.match(await api.call('GET', place('v1', 'a')), { spec: { size: 3 } }, 'the rest is served')
})

void test('a conversion webhook can be addressed as a Service in the cluster', async (t) => {
  const { api, converter } = await startConvertingApi(t)
  const service = { name: 'converter', namespace: 'default', path: '/convert' }
  const config = { service, caBundle: converter.caBundle }
  t.match(await api.call('POST', DEFINITIONS, definition(config)), {
    spec: { conversion: { webhook: { clientConfig: { service: { port: 443 } } } } },
  })
  await make(api, 'v1', 'a', { size: 3 })
  const refused = async (why: string): Promise<void> => {
    const message = `Post "https://converter.default.svc:443/convert?timeout=30s": ${why}`
    t.match(
      await api.call('GET', place('v2', 'a')),
      { code: 500, message: new RegExp(`${why}$`) },
      message,
    )
  }
  await refused('service "converter" not found')
  const ports = [{ name: 'https', port: 443 }]
  await api.call('POST', '/api/v1/namespaces/default/services', {
    metadata: { name: 'converter' },
    spec: { ports },
  })
  await refused('no endpoints available for service "converter"')
  // No slice may lead to this machine itself, but a name may.
  await api.call('DELETE', '/api/v1/namespaces/default/services/converter')
  await api.call('POST', '/api/v1/namespaces/default/services', {
    metadata: { name: 'converter' },
    spec: { type: 'ExternalName', externalName: 'localhost' },
  })
  const clientConfig = { service: { port: converter.port } }
  const patch = { spec: { conversion: { webhook: { clientConfig } } } }
  const type = 'application/merge-patch+json'
  await api.call('PATCH', `${DEFINITIONS}/shops.example.com`, patch, type)
  t.match(await api.call('GET', place('v2', 'a')), { spec: { area: { size: 3 } } })
})

void test('a CRD with an invalid conversion webhook clientConfig is rejected', async (t) => {
  const api = await startApi(t)
  const refused = async (config: JsonObject, message: RegExp): Promise<void> => {
    t.match(await api.call('POST', DEFINITIONS, definition(config)), { code: 422, message })
  }
  await refused(
    {},
    /webhookClientConfig: Required value: exactly one of url or service is required/,
  )
  await refused(
    { url: 'http://a/b' },
    /url: Invalid value: "http": 'https' is the only allowed URL/,
  )
  await refused(
    { url: 'https://u@a/b?c' },
    /user information[^]*query parameters are not permitted/,
  )
  const service = { name: '', namespace: 'a', path: 'x', port: 70_000 }
  await refused({ service }, /service.name: Required.*port is not valid.*must start with a '\/'/)
})
