import { test } from 'tap'
import { connect } from '../../../../src/client/index.ts'
import { canonicalObject } from '../../../../src/kube/api/canonical.ts'
import { builtInKinds, type ApiKind } from '../../../../src/kube/api/kinds.ts'
import { decodeObject } from '../../../../src/kube/api/protobuf/protobuf.ts'
import { transcode } from '../../../../src/kube/api/protobuf/transcoder.ts'
import type { NegotiatedFormat } from '../../../../src/kube/apiserver/http/negotiate.ts'
import { encoded, encodedAnswer, formed } from '../../../../src/kube/apiserver/http/response.ts'
import { StoredObject, textToStore } from '../../../../src/kube/apiserver/storage/stored-object.ts'
import { encodeStored } from '../../../../src/kube/apiserver/verbs/forms/encode-stored.ts'
import { EncodedObjectCache } from '../../../../src/kube/apiserver/verbs/forms/encoded-object-cache.ts'
import { rowWriter } from '../../../../src/kube/apiserver/verbs/forms/table-rows.ts'
import type { JsonObject } from '../../../../src/proto/index.ts'
import { fullObject } from '../../api/sample-object.ts'
import { startUnloaded } from '../../../harness/api/api.ts'

const NOW = Date.parse('2026-01-02T03:05:00Z')
const MAPS = '/api/v1/namespaces/default/configmaps'
const FORMS = (['json', 'protobuf'] as const).flatMap((encoding): NegotiatedFormat[] => [
  { encoding, as: 'object', version: '' },
  { encoding, as: 'metadata', version: 'v1' },
])

function kindNamed(name: string): ApiKind {
  return builtInKinds().find(({ kind }) => kind === name) as ApiKind
}

function storedOf({ kind, apiVersion, schema }: ApiKind, fields: JsonObject): StoredObject {
  const object = canonicalObject(schema(), { ...fields, kind, apiVersion })
  return new StoredObject('any/x', 12, textToStore(object))
}

function joined(pieces: readonly Uint8Array[] = []): string {
  return Buffer.concat(pieces).toString('latin1')
}

test('responses encoded from stored bytes equal those encoded from the parsed object', (t) => {
  for (const kind of builtInKinds()) {
    const stored = storedOf(kind, fullObject(kind.schema()))
    const differing = FORMS.filter((form) => {
      const parsed = encoded(formed(kind, stored.read(), form, NOW, true), form)
      const { pieces } = encodedAnswer(200, encodeStored(kind, stored, form) ?? [], form)
      return joined(pieces) !== joined([parsed])
    })
    t.same(differing, [], kind.kind)
    const table: NegotiatedFormat = { encoding: 'json', as: 'table', version: 'v1' }
    const row = Buffer.concat(rowWriter(kind, table, NOW)(stored)).toString()
    t.equal(`[${row}]`, JSON.stringify(formed(kind, stored.read(), table, NOW, false)['rows']))
  }
  t.end()
})

test('a cached Table row shows the age as of each request', (t) => {
  const kind = kindNamed('Pod')
  const stored = storedOf(kind, fullObject(kind.schema()))
  for (const [at, includes] of (['Metadata', 'Object', 'None'] as const).entries()) {
    const form: NegotiatedFormat = { encoding: 'json', as: 'table', version: 'v1', includes }
    const now = NOW + at * 1000
    const row = joined(rowWriter(kind, form, now)(stored))
    t.equal(`[${row}]`, JSON.stringify(formed(kind, stored.read(), form, now, false)['rows']))
    t.match(row, `"${55 + at}s"`)
  }
  t.end()
})

test('the JSON-to-protobuf transcoder sorts map keys and keeps special characters', (t) => {
  const type = kindNamed('ConfigMap').schema()
  const data = { 9: 'nine', 10: 'ten', a: '}]"\\', 'a!': 'é\n', é: '', '😀': '{[' }
  const metadata = { name: '"}', creationTimestamp: '0099-01-02T03:04:05Z', generation: -3 }
  const raw = transcode(type, Buffer.from(JSON.stringify({ data, other: [{}], metadata }, null, 1)))
  t.match(decodeObject(type, { apiVersion: 'v1', kind: 'ConfigMap', raw }), { data, metadata })
  t.match(joined([raw]), /ten.*nine/s)
  for (const text of ['{"data":[]}', '{"data":{"a":1}}', '{"metadata":{"finalizers":"a"}}']) {
    t.throws(() => transcode(type, Buffer.from(text)), /a value is no/)
  }
  t.end()
})

test('the cache of encoded objects drops its entries when it reaches its size limit', (t) => {
  const kind = kindNamed('ConfigMap')
  const cache = new EncodedObjectCache<string>(10_000)
  const all = Array.from({ length: 3 }, () => storedOf(kind, {}))
  for (const [at, stored] of all.entries()) cache.keep(kind, stored, `form ${at}`, 4000)
  t.same(
    all.map((stored) => cache.get(kind, stored)),
    [undefined, undefined, 'form 2'],
  )
  t.end()
})

void test('a GET never returns an older version of an object than the store has', async (t) => {
  let ranges = 0
  const onAnswer = async (path: string): Promise<void> => void (ranges += +path.endsWith('/Range'))
  const { caller, load, freeze, openStore } = await startUnloaded(t, { onAnswer })
  await load()
  await caller.call('POST', '/api/v1/namespaces', { metadata: { name: 'default' } })
  for (const name of ['a', 'b', 'c']) await caller.call('POST', MAPS, { metadata: { name } })
  const store = connect({ endpoints: ['127.0.0.1:1'], openChannel: () => openStore(true) })
  t.teardown(() => store.close())
  await store.put('/registry/configmaps/default/b', 'no object')
  await caller.call('GET', MAPS)
  t.match(await caller.call('GET', `${MAPS}/b`), { code: 500 })
  const before = ranges
  t.match(await caller.call('GET', `${MAPS}/a`), { metadata: { name: 'a' } })
  t.equal(ranges - before, 1, 'a current cache needs only the revision')
  freeze()
  await caller.call('PUT', `${MAPS}/a`, { metadata: { name: 'a' }, data: { k: 'new' } })
  await caller.call('DELETE', `${MAPS}/c`)
  t.match(await caller.call('GET', `${MAPS}/a`), { data: { k: 'new' } })
  t.match(await caller.call('GET', `${MAPS}/c`), { code: 404 })
})
