import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'tap'
import { RpcError } from '../../../src/rpc/index.ts'
import { ReplyWriter } from '../../../src/store/server/gateway/reply-writer.ts'

// On a stream of lease renewals, bad JSON can end the response before an earlier request's reply.
void test('the JSON gateway drops a reply that comes after its stream has ended', async (t) => {
  const errors: unknown[] = []
  const server = createServer((_, response) => {
    // The gateway has no such listener, so there the error would end the member.
    response.on('error', (error) => errors.push(error))
    const carrier = new ReplyWriter(response)
    carrier.streams = true
    carrier.refuse(new RpcError('InvalidArgument', 'bad JSON'))
    carrier.line('{"result":{}}')
  })
  t.teardown(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const reply = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  t.match(await reply.text(), /^{"error":.*bad JSON.*}\n$/)
  t.same(errors, [])
})
