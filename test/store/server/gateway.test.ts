import { readFileSync } from 'node:fs'
import { request as httpRequest, type ClientRequest, type IncomingMessage } from 'node:http'
import { test } from 'tap'
import { WebSocket } from 'ws'
import { codec } from '../../../src/proto/index.ts'
import { RpcError } from '../../../src/rpc/index.ts'
import { REST_PATHS } from '../../../src/store/server/gateway/index.ts'
import { readRequest } from '../../../src/store/server/gateway/read-request.ts'
import { refuseName } from '../../../src/store/server/http/access.ts'
import { MESSAGE_BYTES_MAX, startGateway } from './start-gateway.ts'
import { untilUnchanged, until } from '../../harness/until.ts'

test('the JSON gateway has the same REST paths as etcd', (t) => {
  const text = readFileSync('test/golden/rest-paths.json', 'utf8')
  const paths = [...REST_PATHS].map(([path, method]) => [path, method.path])
  t.same(Object.fromEntries(paths), JSON.parse(text))
  t.end()
})

test('the JSON gateway serves a unary call, with lenient paths and base64', async (t) => {
  const { post, seen } = await startGateway(t)
  const reply = '{"prev_kv":{"key":"YQ==","mod_revision":"9007199254740991","value":"+/8="}}'
  t.equal(await post('/v3/kv/put', '{"key":"YQ==","value":"+/8="}'), `200 ${reply}`)
  t.equal(
    await post('/v3beta/kv/put', '{"key":"YQ","value":"-_8","ignoreLease":false}'),
    `200 ${reply}`,
  )
  t.equal(await post('//v3/kv/put', '{"key":"YQ==","value":"+/8="}'), `200 ${reply}`)
  t.equal(await post('/v3/kv/put', ' {"key":"YQ==","value":"+/8="} {"key":"!"'), `200 ${reply}`)
  t.equal(await post('/v3/kv/put', ''), '200 {"prev_kv":{"mod_revision":"9007199254740991"}}')
  const token = { authorization: 'Bearer abc.1', 'Grpc-Metadata-HasLeader': 'true' }
  await post('/v3/kv/put', '{}', token)
  t.same(Object.fromEntries(seen.metadata), { authorization: 'Bearer abc.1', hasleader: 'true' })
})

test('the JSON gateway rejects a large invalid body with little CPU time', (t) => {
  const inner = `{"x":[${'0,'.repeat(500_000)}0],"success":5}`
  const open = '{"success":[{"requestTxn":'
  const close = '}]}'
  const text = open.repeat(40) + inner + close.repeat(40)
  const before = process.cpuUsage()
  const read = () => readRequest(codec('etcdserverpb.TxnRequest'), Buffer.from(text), 2 ** 21)
  t.throws(read, { code: 'InvalidArgument', message: /request_txn\.success: must be/ })
  t.ok(process.cpuUsage(before).user < 1e6, 'in less than a second of the processor')
  const cut = () => readRequest(codec('etcdserverpb.TxnRequest'), Buffer.from(inner + ','), 2 ** 21)
  t.throws(cut, { message: /the text is not JSON/ })
  const many = Buffer.from(`{"compare":[${'{},'.repeat(100_000)}{}]}`)
  const full = () => readRequest(codec('etcdserverpb.TxnRequest'), many, 2 ** 21)
  t.throws(full, { code: 'InvalidArgument', message: /too many nested messages/ })
  t.end()
})

test("the JSON gateway's errors match gRPC-gateway's codes, texts and statuses", async (t) => {
  const { post, seen, server } = await startGateway(t)
  const refused = async (path: string, body: string, want: string): Promise<void> =>
    void t.equal((await post(path, body)).replaceAll('\u00a0', ' '), want)
  const lease = '"message":"etcdserver: requested lease not found"'
  await refused('/v3/kv/put', '{"lease":"1"}', `404 {"code":5,${lease}}`)
  await refused('/v3/kv/put', '{"lease":3}', '500 {"code":2,"message":"odd"}')
  await refused('/v3/nope', '{}', '404 {"code":5,"message":"Not Found"}')
  await refused('/v3/kv/put/', '{}', '404 {"code":5,"message":"Not Found"}')
  await refused('/v3alpha/kv/put', '{}', '404 404 page not found\n')
  const unserved = 'unknown method Txn for service etcdserverpb.KV'
  await refused('/v3/kv/txn', '{}', `501 {"code":12,"message":"${unserved}"}`)
  const got = await fetch(`${server.url}/v3/kv/put`)
  t.equal(`${got.status} ${await got.text()}`, '501 {"code":12,"message":"Method Not Allowed"}')
  const anonymous = await fetch(`${server.url}/v3/kv/put`, { method: 'POST', body: '{"lease":2}' })
  t.equal(anonymous.status, 401)
  t.equal(anonymous.headers.get('www-authenticate'), 'etcdserver: invalid auth token')

  const invalid = (message: string) => `400 ${JSON.stringify({ code: 3, message })}`
  const cases: readonly (readonly [string, string])[] = [
    ['{"key":"!!"}', 'proto: (line 1:8): invalid value for bytes field key: "!!"'],
    ['{\n "lease": 1.5}', 'proto: (line 2:11): invalid value for int64 field lease: 1.5'],
    ['{"prevKv":"é","key":1}', 'proto: (line 1:11): invalid value for bool field prevKv: "é"'],
    ['{"é":1, "key":[1]}', 'proto: (line 1:15): invalid value for bytes field key: ['],
    [
      '{"key":"YQ==","key":"YQ==","prev_kv":true,"prevKv":true}',
      'proto: (line 1:43): duplicate field "prevKv"',
    ],
    ['[1]', 'proto: syntax error (line 1:1): unexpected token ['],
    ['"a"', 'proto: syntax error (line 1:1): unexpected token "a"'],
    ['{"key":"YQ=="', 'unexpected EOF'],
    ['{"key":"YQ', 'unexpected EOF'],
    ['{"key":YQ}', "invalid character 'Y' looking for beginning of value"],
    ['{"key":"YQ==",}', "invalid character '}' looking for beginning of object key string"],
    ["{'key':1}", "invalid character '\\'' looking for beginning of object key string"],
    ['{"key" 1}', "invalid character '1' after object key"],
    ['{"key":1 "a"}', "invalid character '\"' after object key:value pair"],
    ['{"key":[1 2]}', "invalid character '2' after array element"],
    ['{"key":[,2]}', "invalid character ',' looking for beginning of value"],
    ['{"key":[[],{},01]}', "invalid character '1' after array element"],
    ['{"key":"\\x"}', 'invalid character in string literal'],
    ['{"key":-a}', 'invalid character in numeric literal'],
    ['{"key":nul}', 'invalid character in literal null'],
    ['hello', "invalid character 'h' looking for beginning of value"],
  ]
  for (const [body, message] of cases) await refused('/v3/kv/put', body, invalid(message))
  const odd = await fetch(`${server.url}/v3/kv/put`, {
    method: 'POST',
    body: Buffer.from('{"\xff":1}', 'latin1'),
  })
  t.match(await odd.text(), /invalid UTF-8/)

  const value = Buffer.alloc(MESSAGE_BYTES_MAX).toString('base64')
  const larger = `grpc: received message larger than max (10003 vs. ${MESSAGE_BYTES_MAX})`
  await refused('/v3/kv/put', `{"value":"${value}"}`, `429 {"code":8,"message":"${larger}"}`)
  t.match(
    await post('/v3/kv/put', `{"x":"${'x'.repeat(3 * MESSAGE_BYTES_MAX)}"}`),
    /^429 .*longer than/,
  )
  t.match(
    await post('/v3/kv/put', '{}', { 'grpc-timeout': 'soon' }),
    /^400 .*invalid grpc-timeout: soon/,
  )
  const late = '504 {"code":4,"message":"context deadline exceeded"}'
  t.equal(await post('/v3/kv/deleterange', '{}', { 'grpc-timeout': '20m' }), late)
  t.same(seen.errors, [])
})

test('the JSON gateway joins a chunked Range reply into one JSON object', async (t) => {
  const { post } = await startGateway(t)
  const kv = '{"key":"YQ=="}'
  const reply = `{"header":{"revision":"7"},"kvs":[${kv},${kv},${kv},${kv}],"count":"4"}`
  t.equal(await post('/v3/kv/range', '{"key":"YQ=="}'), `200 ${reply}`)
  t.equal(await post('/v3/kv/range', '{"limit":1}'), '200 {}')
})

function responseOf(request: ClientRequest): Promise<IncomingMessage> {
  return new Promise((resolve) => request.once('response', resolve))
}

test('the JSON gateway streams in both directions, one JSON reply per line', async (t) => {
  const { post, server } = await startGateway(t)
  const lines = await post('/v3/watch', '{"createRequest":{"watchId":1}}{"cancel_request":{}}\n{}')
  t.equal(lines, '200 {"result":{"watch_id":"1","created":true}}\n{"result":{}}\n{"result":{}}\n')
  const error = '{"error":{"code":14,"message":"etcdserver: no leader"}}\n'
  t.equal(await post('/v3/watch', '{"create_request":{"watch_id":9}}'), `503 ${error}`)
  t.equal(
    await post('/v3/watch', '{} {"create_request":{"watch_id":9}}'),
    `200 {"result":{}}\n${error}`,
  )
  t.match(
    await post('/v3/watch', '{} {"create_request":7}'),
    /^200 {"result":{}}\n{"error":{"code":3,/,
  )

  const asking = httpRequest(`${server.url}/v3/watch`, { method: 'POST' })
  const answered = responseOf(asking)
  asking.write('{"create_request":{"watch_id":5}}')
  const replies = (await answered).setEncoding('utf8').iterator()
  const heard = [(await replies.next()).value]
  asking.end('{"create_request":{"watch_id":6}}')
  for await (const text of replies) heard.push(text)
  t.same(
    heard,
    [5, 6].map((id) => `{"result":{"watch_id":"${id}","created":true}}\n`),
  )
})

test('the JSON gateway pauses a stream for a slow client, and cancels on disconnect', async (t) => {
  const { seen, server } = await startGateway(t)
  const asking = httpRequest(`${server.url}/v3/maintenance/snapshot`, { method: 'POST' })
  asking.on('error', () => {}).end('{}')
  const reply = await responseOf(asking)
  reply.pause()
  await untilUnchanged('the sender stalls', () => seen.sent, 50)
  t.ok(seen.sent < 1000, `${seen.sent} replies wait`)
  reply.destroy()
  await until('the call ends', () => seen.ended !== undefined)
  t.match(seen.ended, new RpcError('Canceled', 'context canceled'))
})

test('the JSON gateway drops the longest-stalled client when its buffers are full', async (t) => {
  const { post, server } = await startGateway(t)
  const ask = async (): Promise<IncomingMessage> => {
    const asking = httpRequest(`${server.url}/v3/kv/put`, { method: 'POST', agent: false })
    asking.on('error', () => {}).end('{"lease":4}')
    return (await responseOf(asking)).pause()
  }
  /** Reads it after all; answers whether it came whole. */
  const isWhole = async (reply: IncomingMessage): Promise<boolean> => {
    const chunks = reply.toArray().catch(() => [])
    return (await chunks).length > 0
  }
  const replies = [await ask(), await ask(), await ask()]
  t.same(await Promise.all(replies.map(isWhole)), [false, true, true])
  t.match(await post('/v3/kv/put', '{}'), /^200/)
})

/** All messages of a websocket until it closes, and its code; `send` is what the client says. */
async function talk(url: string, send: readonly string[], protocols: string[] = [], headers = {}) {
  const socket = new WebSocket(url.replace('http', 'ws'), protocols, { headers })
  const heard: string[] = []
  socket.on(
    'message',
    (data: Buffer, isBinary) => void heard.push(`${isBinary ? 'binary ' : ''}${data.toString()}`),
  )
  socket.once('open', () => {
    for (const text of send) socket.send(text)
  })
  const code = await new Promise((resolve, reject) =>
    socket.once('close', resolve).once('error', reject),
  )
  return { heard, code, protocol: socket.protocol }
}

test('the JSON gateway serves unary and streaming calls over WebSockets', async (t) => {
  const { seen, server } = await startGateway(t)
  const create = (id: number) => `{"create_request":{"watch_id":${id}}}`
  const watch = await talk(
    `${server.url}/v3/watch`,
    [create(1), create(2), create(9)],
    ['Bearer', 'abc.1'],
  )
  t.same(watch, {
    heard: [
      '{"result":{"watch_id":"1","created":true}}',
      '{"result":{"watch_id":"2","created":true}}',
      '{"error":{"code":14,"message":"etcdserver: no leader"}}',
    ],
    code: 1005,
    protocol: 'Bearer',
  })
  t.equal(seen.metadata.get('authorization'), 'Bearer abc.1')
  const put = await talk(`${server.url}/v3beta/kv/put`, ['{"key":"YQ=="}'], [], {
    cookie: 'a=b; token=xyz',
  })
  t.match(put.heard, [/^{"prev_kv":/])
  t.equal(seen.metadata.get('authorization'), 'Bearer xyz')
  const lost = await talk(`${server.url}/v3/nope`, [])
  t.same(lost.heard, ['{"error":{"code":5,"message":"Not Found"}}'])
  const large = await talk(`${server.url}/v3/watch`, ['x'.repeat(3 * MESSAGE_BYTES_MAX)])
  t.equal(large.code, 1009, 'a message that is too large')
  t.same(seen.errors, [])
})

test('with local origins only, the JSON gateway refuses other origins with 403', async (t) => {
  const { server } = await startGateway(t, {
    cors: [],
    hostWhitelist: [],
    isLocalOriginsOnly: true,
  })
  const statusFor = async (headers: Record<string, string>) =>
    (await fetch(`${server.url}/v3/kv/put`, { method: 'POST', headers })).status
  t.equal(await statusFor({}), 200)
  t.equal(await statusFor({ origin: 'http://localhost:3000' }), 200)
  for (const origin of ['https://a.test', 'http://localhost.a.test', 'null']) {
    t.equal(await statusFor({ origin }), 403, origin)
    await t.rejects(talk(`${server.url}/v3/watch`, [], [], { origin }), /403/)
  }
})

test('the JSON gateway enforces its CORS origins and host whitelist', async (t) => {
  const { server } = await startGateway(t, {
    cors: ['https://a.test'],
    hostWhitelist: ['127.0.0.1'],
  })
  const ask = async (headers: Record<string, string>, method = 'POST') => {
    const reply = await fetch(`${server.url}/v3/kv/put`, { method, headers })
    return [reply.status, reply.headers.get('access-control-allow-origin')]
  }
  t.same(await ask({ origin: 'https://a.test' }), [200, 'https://a.test'])
  t.same(await ask({ origin: 'https://b.test' }), [200, null])
  t.same(await ask({ origin: 'https://a.test' }, 'OPTIONS'), [200, 'https://a.test'])
  const { port } = new URL(server.url)
  const status = (host: string) =>
    new Promise((resolve, reject) => {
      const options = { port, path: '/version', headers: { host } }
      httpRequest(options, (reply) => resolve(reply.resume().statusCode))
        .once('error', reject)
        .end()
    })
  t.equal(await status(`127.0.0.1:${port}`), 200)
  t.equal(await status('evil.test'), 421)
  const named = { socket: { commonName: 'u', encrypted: true } } as never
  const access = { cors: [], hostWhitelist: [], certificateNames: () => true }
  t.match(refuseName(access, named), { status: 400, body: /^CommonName of client / })
  t.equal(refuseName({ ...access, certificateNames: () => false }, named), undefined)
  const from = (origin: string) => talk(`${server.url}/v3/nope`, [], [], { origin })
  t.match((await from('https://a.test')).heard, [/Not Found/])
  await t.rejects(from('https://b.test'), /403/, 'a websocket of another page')
  await t.rejects(talk(server.url.replace('127.0.0.1', 'localhost') + '/v3/watch', []), /421/)
})
