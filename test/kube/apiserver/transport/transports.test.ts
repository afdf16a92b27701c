import { once } from 'node:events'
import {
  connect as connectHttp2,
  constants,
  createSecureServer,
  type ServerHttp2Stream,
} from 'node:http2'
import { createServer as createHttp1Server } from 'node:https'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { connect as connectTls } from 'node:tls'
import { gunzipSync } from 'node:zlib'
import t, { test, type Test } from 'tap'
import { SILENT_LOG, sleep } from '../../../../src/base/index.ts'
import { valueAt } from '../../../../src/kube/api/json.ts'
import { MASTERS } from '../../../../src/kube/apiserver/authn/user.ts'
import type {
  ApiRequest,
  ApiRequestHandler,
  StreamedResponseBody,
} from '../../../../src/kube/apiserver/http/message.ts'
import { inMemoryTransport, serveObjects } from '../../../../src/kube/apiserver/index.ts'
import { ApiCertificateAuthority } from '../../../../src/kube/pki/api-certificate-authority.ts'
import type { ApiServerConnectionConfig } from '../../../../src/kube/client/access.ts'
import { ApiClient } from '../../../../src/kube/client/api-client.ts'
import { httpTransport } from '../../../../src/kube/client/http/http-transport.ts'
import type { HeaderMap, KubeTransport } from '../../../../src/kube/client/transport.ts'
import { realClock } from '../../../../src/os/index.ts'
import { temporaryDir } from '../../../harness/processes.ts'
import { until, untilUnchanged } from '../../../harness/until.ts'
import { startApi } from '../../../harness/api/api.ts'

const MAPS = '/api/v1/namespaces/default/configmaps'
const REVIEWS = '/apis/authentication.k8s.io/v1/selfsubjectreviews'
const ADMIN = { name: 'ann', groups: [MASTERS] }
const NEVER = new AbortController().signal

const authority = await ApiCertificateAuthority.open(temporaryDir(t))
const ca = authority.cert
const serving = { ...(await authority.issue({ name: 'api', hosts: ['127.0.0.1'] })), ca }
const admin = await authority.issue(ADMIN)

/** Serves `api` behind a relay that counts its connections, and can stop passing their bytes. */
async function listen(t: Test, api: ApiRequestHandler, isSecure = true) {
  const at = { host: '127.0.0.1', port: 0 }
  const server = await serveObjects(api, {
    at,
    tls: isSecure ? serving : undefined,
    log: SILENT_LOG,
  })
  const url = new URL(server.url)
  const serverPort = Number(url.port)
  const sockets: Socket[] = []
  const relay = createServer({ noDelay: true }, (near) => {
    const far = connect(serverPort, at.host).setNoDelay()
    for (const socket of [near, far]) sockets.push(socket.on('error', () => {}))
    near.pipe(far).pipe(near)
    near.once('close', () => far.destroy())
  })
  await once(relay.listen(at), 'listening')
  t.teardown(async () => {
    relay.close()
    await server.close()
    for (const socket of sockets) socket.destroy()
  })
  const { port } = relay.address() as AddressInfo
  url.port = String(port)
  const access: ApiServerConnectionConfig = {
    url: url.href,
    ca,
    credentials: { get: async () => admin },
  }
  const freeze = (): void => sockets.forEach((socket) => socket.unpipe().pause())
  return { server, port, access, freeze, connections: () => sockets.length / 2 }
}

const TRANSPORTS: Record<string, (t: Test, api: ApiRequestHandler) => Promise<KubeTransport>> = {
  'in memory': async (_, api) => inMemoryTransport(api, ADMIN),
  'HTTP/1.1': async (t, api) => httpTransport((await listen(t, api, false)).access),
  'HTTP/2': async (t, api) => httpTransport((await listen(t, api)).access),
}

function clientOn(transport: KubeTransport): ApiClient {
  return new ApiClient({ transport, clock: realClock, name: 'test' })
}

async function get(
  transport: KubeTransport,
  path: string,
  headers: HeaderMap = {},
  method = 'GET',
) {
  const response = await transport({ method, path, headers, signal: NEVER })
  return { ...response, bytes: await buffer(response.body) }
}

function streaming(
  run: (sink: Parameters<StreamedResponseBody['run']>[0]) => Promise<void>,
): ApiRequestHandler {
  const body = { type: 'stream', isLive: true, run } as const
  return { handle: async () => ({ status: 200, headers: {}, body }) }
}

void test("the in-memory transport attaches a parsed value that matches a list's bytes", async (t) => {
  const transport = inMemoryTransport((await startApi(t)).server, ADMIN)
  const api = clientOn(transport)
  for (const count of [3, 150]) {
    const made = { metadata: { generateName: 'm' }, data: { k: 'é' } }
    await Promise.all(Array.from({ length: count }, () => api.call('POST', MAPS, made)))
    const { body } = await transport({ method: 'GET', path: MAPS, headers: {}, signal: NEVER })
    const chunks = []
    for await (const chunk of body) chunks.push(chunk)
    const sent = JSON.parse(Buffer.concat(chunks).toString()) as { items: object[] }
    const items = sent.items.map((item) => ({ ...item, apiVersion: 'v1', kind: 'ConfigMap' }))
    t.strictSame(chunks.at(-1)?.value, { ...sent, items })
  }
})

for (const [name, open] of Object.entries(TRANSPORTS)) {
  void test(`${name}: the transport carries all verbs, lists, watches and error details`, async (t) => {
    const transport = await open(t, (await startApi(t)).server)
    const api = clientOn(transport)
    const events = api.watch(`${MAPS}?watch=true`, NEVER)
    const made = await api.call('POST', MAPS, { metadata: { name: 'a' }, data: { k: 'é\u2028' } })
    t.same((await events.next()).value, { type: 'ADDED', object: made })
    const patched = await api.call('PATCH', `${MAPS}/a`, { data: { k: 'v' } }, 'merge-patch+json')
    t.same((await events.next()).value, { type: 'MODIFIED', object: patched })
    await t.rejects(api.call('PUT', `${MAPS}/a`, made), { code: 'Conflict', status: 409 })
    await t.rejects(api.call('DELETE', `${MAPS}/a`, { preconditions: { uid: 'x' } }), {
      code: 'Conflict',
    })
    await api.call('DELETE', `${MAPS}/a`)
    t.match((await events.next()).value, { type: 'DELETED' })
    const watches = async (): Promise<string> =>
      /^apiserver_longrunning_requests (\d+)$/m.exec(
        String((await get(transport, '/metrics')).bytes),
      )?.[1] ?? ''
    t.equal(await watches(), '1')
    await events.return()
    await until('the server has ended the watch', async () => (await watches()) === '0')

    const since = String(valueAt(made, 'metadata.resourceVersion'))
    const resumed = api.watch(`${MAPS}?watch=true&resourceVersion=${since}`, NEVER, true)
    const partial = { type: 'MODIFIED', object: { kind: 'PartialObjectMetadata' } }
    t.match((await resumed.next()).value, partial)
    await resumed.return()
    await t.rejects(api.call('POST', MAPS, { metadata: { name: 'A' } }), {
      code: 'Invalid',
      details: { causes: [{ field: 'metadata.name' }] },
    })
    await t.rejects(api.call('POST', MAPS, { data: { k: 'x'.repeat(4 << 20) } }), {
      code: 'RequestEntityTooLarge',
    })
    for (const length of [30_000, 200_000]) {
      const values = 'abcdefghi,'.repeat(length / 10)
      t.match(await api.call('GET', `${MAPS}?labelSelector=a+in+(${values}b)`), { items: [] })
    }

    const names = Array.from({ length: 150 }, (_, at) => `m${at}`)
    await Promise.all(names.map((name) => api.call('POST', MAPS, { metadata: { name } })))
    const { headers, bytes } = await get(transport, MAPS, { 'accept-encoding': 'gzip' })
    t.equal(headers['content-encoding'], name === 'in memory' ? undefined : 'gzip')
    const list = String(name === 'in memory' ? bytes : gunzipSync(bytes))
    t.equal((JSON.parse(list) as { items: unknown[] }).items.length, names.length)
  })

  void test(`${name}: the transport carries impersonation headers and bodiless responses`, async (t) => {
    const transport = await open(t, (await startApi(t)).server)
    const as = { 'impersonate-user': 'bob', 'impersonate-group': ['a', 'cn=b, o=c'] }
    const bob = clientOn((sent) => transport({ ...sent, headers: { ...sent.headers, ...as } }))
    const { status } = await bob.call('POST', REVIEWS, {})
    t.match(status, {
      userInfo: { username: 'bob', groups: ['a', 'cn=b, o=c', 'system:authenticated'] },
    })
    await t.rejects(bob.call('GET', MAPS), { code: 'Forbidden' })
    const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'
    const { etag } = (await get(transport, '/api', { accept })).headers
    const cached = await get(transport, '/api', { accept, 'if-none-match': etag })
    t.same([cached.status, cached.bytes.length], [304, 0])
    t.equal((await get(transport, '/version', {}, 'HEAD')).status, 200)
    t.equal(String((await get(transport, '/readyz')).bytes), 'ok')
  })

  void test(`${name}: a streamed response applies backpressure, and fails if it is cut short`, async (t) => {
    const chunk = Buffer.alloc(64 << 10)
    const total = 1000
    let written = 0
    const flood = streaming(async (sink) => {
      let resume = (): void => {}
      sink.onDrain(() => resume())
      for (; written < total; written++) {
        if (sink.isFull()) await new Promise<void>((resolve) => (resume = resolve))
        sink.write(chunk)
      }
    })
    const request = { method: 'GET', path: '/', headers: {}, signal: NEVER }
    const { body } = await (await open(t, flood))(request)
    await untilUnchanged('the writer stalls', () => written, 100)
    t.ok(written < total / 2, `${written} chunks were written without a reader`)
    let size = 0
    for await (const { length } of body) size += length
    t.equal(size, total * chunk.length)

    const breaking = streaming(async (sink) => {
      sink.write(chunk)
      await sleep(realClock, 20)
      throw new Error('the backend has gone')
    })
    await t.rejects(get(await open(t, breaking), '/'), { code: 'ECONNRESET' })
  })
}

void test('the HTTP/2 client opens a second connection only beyond the stream limit', async (t) => {
  const { access, connections } = await listen(t, (await startApi(t)).server)
  const api = clientOn(httpTransport(access))
  await api.call('POST', MAPS, { metadata: { name: 'a' } })
  const watch = () => api.watch(`${MAPS}?watch=true`, new AbortController().signal)
  const watches = Array.from({ length: 900 }, watch)
  await Promise.all(watches.map((one) => one.next()))
  t.equal(connections(), 1)
  const more = Array.from({ length: 150 }, watch)
  await Promise.all(more.map((one) => one.next()))
  t.match(await api.call('GET', `${MAPS}/a`), { kind: 'ConfigMap' })
  t.equal(connections(), 2)
})

void test("the HTTP/2 client handles refused streams and GOAWAY from Node's HTTP/2 server", async (t) => {
  let refusals = 1
  const server = createSecureServer(serving).on('stream', (stream: ServerHttp2Stream, headers) => {
    stream.on('error', () => {})
    if (refusals-- > 0) return stream.close(constants.NGHTTP2_REFUSED_STREAM)
    stream.additionalHeaders({ ':status': 103 })
    stream.respond({ ':status': 200, 'x-note': ['a', 'b'] })
    stream.session?.close()
    stream.end(headers[':path'])
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  const { port } = server.address() as AddressInfo
  const transport = httpTransport({ url: `https://127.0.0.1:${port}`, ca })
  await t.rejects(get(transport, '/', { accept: 'a\r\nb: c' }), /"accept" has an invalid/)
  for (const path of ['/first', '/second']) {
    const { status, headers, bytes } = await get(transport, path)
    t.same([status, headers['x-note'], String(bytes)], [200, 'a, b', path])
  }
})

void test('the client detects a dead HTTP/2 connection and reconnects for the next call', async (t) => {
  const { access, freeze, server } = await listen(t, (await startApi(t)).server)
  const transport = httpTransport(access, 500)
  const request = { method: 'GET', path: `${MAPS}?watch=true`, headers: {}, signal: NEVER }
  const { body } = await transport(request)
  freeze()
  await t.rejects(text(body), { code: 'ETIMEDOUT', message: /ping/ })
  t.equal((await get(transport, '/version')).status, 200)
  const last = await transport(request)
  await server.close()
  await t.resolves(
    text(last.body).catch(() => ''),
    'closing the server ends its watches',
  )
})

void test('over HTTP/2 only a trusted, unexpired client certificate authenticates a user', async (t) => {
  const { access, server } = await listen(t, (await startApi(t)).server)
  let pair = admin
  const credentials = { get: async () => pair }
  const api = clientOn(httpTransport({ ...access, credentials }))
  const userOf = async (client: ApiClient): Promise<unknown> =>
    valueAt(await client.call('POST', REVIEWS, {}), 'status.userInfo.username')
  t.equal(await userOf(api), 'ann')
  pair = await authority.issue({ name: 'renewed' })
  t.equal(await userOf(api), 'renewed')
  const other = await ApiCertificateAuthority.open(temporaryDir(t), 'other')
  pair = await other.issue(ADMIN)
  await t.rejects(userOf(api), { status: 403, message: /system:anonymous/ })

  const kept = clientOn(httpTransport(access))
  await userOf(kept)
  const serving = await other.issue({ name: 'api', hosts: ['127.0.0.1'] })
  server.replaceTls({ ...serving, ca: `${ca}\n${other.cert}` })
  t.equal(await userOf(kept), 'ann', 'an open connection survives the renewal')
  await t.rejects(userOf(clientOn(httpTransport(access))), { message: /certificate/ })
  t.equal(await userOf(clientOn(httpTransport({ ...access, ca: other.cert, credentials }))), 'ann')

  const { now } = Date
  Date.now = () => now() + 400 * 86_400_000
  await t.rejects(userOf(kept), { code: 'Forbidden' }).finally(() => (Date.now = now))

  server.replaceTls({ ...serving, ca: other.cert })
  await t.rejects(userOf(kept), 'an open connection ends with its CA')
})

void test("the API server's TLS port also serves HTTP/1.1, including upgrades", async (t) => {
  const echo = createServer((socket) => socket.pipe(socket)).listen(0, '127.0.0.1')
  t.teardown(() => echo.close())
  await once(echo, 'listening')
  const { port } = await listen(t, {
    handle: async ({ peer }) => {
      const user = peer.type === 'identified' ? peer.user.name : ''
      const backend = connect((echo.address() as AddressInfo).port, '127.0.0.1')
      return { status: 101, headers: { upgrade: 'echo', user }, body: { type: 'upgrade', backend } }
    },
  })
  const socket = connectTls({ port, host: '127.0.0.1', ca, ...admin, ALPNProtocols: ['http/1.1'] })
  socket.write('GET / HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: echo\r\n\r\nhello')
  let heard = ''
  socket.on('data', (bytes: Buffer) => (heard += bytes.toString()))
  await until('the echo has come', () => heard.endsWith('hello'))
  t.match(heard, /^HTTP\/1\.1 101 Switching Protocols\r\nupgrade: echo\r\nuser: ann\r\n\r\nhello$/)
  socket.destroy()
})

void test('the client uses HTTP/1.1 if the server offers nothing else', async (t) => {
  const server = createHttp1Server(serving, ({ httpVersion }, response) => {
    response.end(JSON.stringify({ httpVersion }))
  }).listen(0, '127.0.0.1')
  t.teardown(() => server.close().closeAllConnections())
  await once(server, 'listening')
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`
  t.same(await clientOn(httpTransport({ url, ca })).call('GET', '/'), { httpVersion: '1.1' })
})

void test('an unfinished HTTP/2 request body gets a 504 while other streams continue', async (t) => {
  const { access } = await listen(t, (await startApi(t)).server)
  const session = connectHttp2(access.url, { ca, ...admin }).on('error', () => {})
  t.teardown(() => session.destroy())
  const slow = session.request({ ':method': 'POST', ':path': `${MAPS}?timeout=100ms` })
  slow.on('error', () => {}).write('{')
  t.match(await once(slow, 'response'), [{ ':status': 504 }])
  t.match(await text(session.request({ ':path': '/version' })), /gitVersion/)
})

void test('an HTTP/2 request body is flow-controlled, and reading a cancelled one fails', async (t) => {
  const arrived = Promise.withResolvers<ApiRequest>()
  const handle: ApiRequestHandler['handle'] = (request) => {
    arrived.resolve(request)
    return new Promise(() => {})
  }
  const { access } = await listen(t, { handle })
  const session = connectHttp2(access.url, { ca, ...admin }).on('error', () => {})
  t.teardown(() => session.destroy())
  const upload = session.request({ ':method': 'POST', ':path': '/' }).on('error', () => {})
  upload.write(Buffer.alloc(1 << 20))
  const { body, signal } = await arrived.promise
  await new Promise((resolve) => session.ping(resolve))
  t.ok((session.socket.bytesWritten ?? Infinity) < 80 << 10, 'one window of the body was sent')
  const whole = buffer(body as AsyncIterable<Uint8Array>)
  upload.destroy(new Error('cancelled'))
  await t.rejects(whole, /closed/)
  t.ok(signal.aborted)
})

void test('watches keep up with writers that fill every turn of the event loop', async (t) => {
  const api = (await startApi(t)).client()
  const [writers, rounds] = [64, 10]
  const events = api.watch(`${MAPS}?watch=true`, NEVER)
  let seen = 0
  const reading = (async () => {
    while (seen < writers * rounds && (await events.next()).done !== true) seen++
  })()
  const write = async (): Promise<void> => {
    for (let round = 0; round < rounds; round++) {
      await api.call('POST', MAPS, { metadata: { generateName: 'm-' } })
    }
  }
  await Promise.all(Array.from({ length: writers }, write))
  t.ok(seen >= writers * (rounds - 3), `${seen} events had arrived with the last response`)
  await reading
  await events.return()
})

void test('a request can be aborted while the server never completes the TLS handshake', async (t) => {
  const frozen = createServer().listen(0, '127.0.0.1')
  await once(frozen, 'listening')
  const url = `https://127.0.0.1:${(frozen.address() as AddressInfo).port}`
  const ending = new AbortController()
  const sent = httpTransport({ url })({
    method: 'GET',
    path: '/',
    headers: {},
    signal: ending.signal,
  })
  const [socket] = (await once(frozen, 'connection')) as [Socket]
  ending.abort(new Error('too late'))
  await t.rejects(sent, /too late/)
  socket.destroy()
  frozen.close()
})
