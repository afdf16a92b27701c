import { test } from 'tap'
import { indexed, WatchCacheIndex } from '../../../src/kube/apiserver/storage/watch-cache-index.ts'
import { parseFieldSelector } from '../../../src/kube/api/selector.ts'
import {
  StoredObject,
  textToStore,
  textToWrite,
} from '../../../src/kube/apiserver/storage/stored-object.ts'

test('StoredObject copies its bytes out of a larger buffer, and only once', async (t) => {
  const { text } = new StoredObject('pods/a/a', 1, Buffer.from('..{"kind":""}..').subarray(2, -2))
  t.equal(Buffer.from(text.buffer).toString(), '{"kind":""}')
  t.equal(new StoredObject('pods/a/a', 2, text).text.buffer, text.buffer)
})

test('StoredObject reuses a recently written value instead of parsing its bytes', async (t) => {
  const spec = { nodeName: 'a' }
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a', resourceVersion: '1' }, spec }
  const stored = new StoredObject('pods/a/a', 2, textToWrite('pods/a/a', pod))
  const expected = { ...pod, metadata: { name: 'a', resourceVersion: '2' } }
  t.strictSame(stored.read(), expected)
  t.equal(stored.read()['spec'], spec)
  textToWrite('pods/a/a', { ...pod, spec: { nodeName: 'b' } })
  t.strictSame(stored.read(), expected, 'a write that is not stored changes no version')
  textToWrite('pods/a/a', pod)
  for (let at = 0; at < 30; at++) textToWrite(`pods/a/${at}`, { spec: 'x'.repeat(100_000) })
  t.not(stored.read()['spec'], spec, 'the memory for values is bounded')
  t.strictSame(stored.read(), expected)
})

test('the index lookup by spec.nodeName visits only the pods on that node', async (t) => {
  const index = new WatchCacheIndex()
  const put = (name: string, nodeName: string): void => {
    const metadata = {
      labels: { 'spec.nodeName': 'n' },
      ownerReferences: [{ uid: 'n' }, { uid: 'n' }],
    }
    const pod = { metadata, spec: { nodeName }, involvedObject: { name: 'n' } }
    index.set(indexed(new StoredObject(`pods/a/${name}`, 1, textToStore(pod)), pod))
  }
  const selection = { prefix: 'pods/', labels: [], fields: parseFieldSelector('spec.nodeName=n') }
  const visited = (): number => index.select(selection, 'pods/', () => true)
  put('a', 'n')
  put('b', 'n1')
  t.equal(visited(), 1)
  put('a', '')
  t.equal(visited(), 0)
})
