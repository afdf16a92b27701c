import { connect } from 'node:net'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { setImmediate } from 'node:timers/promises'
import { test } from 'tap'
import { realClock } from '../../../src/os/index.ts'
import { RequestDeadline } from '../../../src/kube/apiserver/flow/request-deadline.ts'
import { HttpBodyReader } from '../../../src/kube/apiserver/http/http-body-reader.ts'
import { startApi } from '../../harness/api/api.ts'

const MAPS = '/api/v1/namespaces/default/configmaps'

void test('an unfinished request body gets a 504, and its connection is closed', async (t) => {
  const api = await startApi(t)
  const socket = connect(Number(new URL(api.url).port), '127.0.0.1')
  socket.write(`POST ${MAPS}?timeout=100ms HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n{`)
  t.match(await text(socket), /^HTTP\/1.1 504 .*"kind":"Status".*"reason":"Timeout"/s)
  t.match(await api.call('POST', `${MAPS}?timeout=soon`, {}), { code: 400 })
})

void test('request bodies in flight share a memory limit that small bodies bypass', async (t) => {
  const reader = new HttpBodyReader()
  const read = (body: PassThrough): Promise<Buffer> =>
    reader.read(body, new RequestDeadline(realClock, undefined))
  const large = Buffer.alloc(3 << 20)
  const slow = Array.from({ length: 21 }, () => new PassThrough())
  const ends = slow.map((body) => t.rejects(read(body), { code: 'BadRequest' }))
  for (const body of slow) body.write(large)
  await setImmediate()
  await t.rejects(read(new PassThrough().end(large)), { code: 'TooManyRequests' })
  t.equal(String(await read(new PassThrough().end('small'))), 'small')
  for (const body of slow) body.destroy()
  await Promise.all(ends)
  t.equal((await read(new PassThrough().end(large))).length, large.length, 'the room is free again')
})
