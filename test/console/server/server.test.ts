import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import { createServer } from 'node:net'
import { setTimeout as wait } from 'node:timers/promises'
import type { TLSSocket } from 'node:tls'
import { test, type Test } from 'tap'
import { WebSocketServer, type WebSocket } from 'ws'
import { SILENT_LOG, type Clock, type LogFields } from '../../../src/base/index.ts'
import {
  LINK_MINUTES,
  OneTimeConsoleLinks,
} from '../../../src/console/process/one-time-console-links.ts'
import { SIGNED_OUT, type ConsoleCredentials } from '../../../src/console/protocol/index.ts'
import { CALLS_MAX } from '../../../src/console/server/console-call-socket.ts'
import { ConsoleServer } from '../../../src/console/server/index.ts'
import { SESSION_MS } from '../../../src/console/server/session/console-sessions.ts'
import { realClock } from '../../../src/os/index.ts'
import { bindTcp, drained } from '../../../src/rpc/index.ts'
import { until, untilUnchanged } from '../../harness/until.ts'
import { makeCertificates } from '../../harness/certificates.ts'
import { byLink, ConsoleClient } from './console-client.ts'

// The console's server in this process, before a Kubernetes API that each test scripts.

const certificates = await makeCertificates()
const ALICE: ConsoleCredentials = { type: 'kubeToken', token: 'token-of-alice' }

interface Script {
  readonly onRequest?: (request: IncomingMessage, response: ServerResponse) => unknown
  readonly onSocket?: (socket: WebSocket) => void
  /** The user of a request without a known token. */
  readonly defaultUser?: string
}

/** Resolves with the URL. */
async function startApi(t: Test, { onRequest, onSocket, defaultUser }: Script): Promise<string> {
  const { server: pair, ca } = certificates
  const tls = { cert: pair.cert, key: pair.key, ca, requestCert: true, rejectUnauthorized: false }
  const api = createSecureServer(tls, (request, response) => {
    if (!request.url?.includes('/selfsubjectreviews')) return void onRequest?.(request, response)
    const named = /^Bearer token-of-(.+)/.exec(request.headers.authorization ?? '')?.[1]
    const username = named ?? defaultUser ?? 'system:anonymous'
    response.writeHead(201).end(JSON.stringify({ status: { userInfo: { username } } }))
  })
  const sockets = new WebSocketServer({
    server: api,
    verifyClient: ({ req }, done) => done(!req.url?.includes('denied'), 403, '{"message":"no"}'),
  })
  sockets.on('connection', (socket) => onSocket?.(socket))
  t.teardown(() => api.close().closeAllConnections())
  return `https://127.0.0.1:${await bindTcp(api, '127.0.0.1', 0)}/prefix`
}

async function startConsole(t: Test, script: Script = {}) {
  const url = await startApi(t, script)
  let skipped = 0
  const clock: Clock = {
    ...realClock,
    now: () => realClock.now() + skipped,
    wallTime: () => realClock.wallTime() + skipped,
  }
  const listener = createServer((socket) => server.accept(socket))
  const address = `http://127.0.0.1:${await bindTcp(listener, '127.0.0.1', 0)}`
  const links = new OneTimeConsoleLinks(address, clock)
  const logged: string[] = []
  const write = (text: string, fields?: LogFields) => logged.push(text + JSON.stringify(fields))
  const credentials = { get: async () => certificates.client }
  const headers = { 'impersonate-user': 'chosen-by-owner' }
  const server = new ConsoleServer({
    kube: async () => ({ url, ca: certificates.ca, credentials, headers }),
    owner: 'owner',
    redeemLink: (code) => links.redeem(code),
    linkCommand: 'print a link',
    clock,
    log: { ...SILENT_LOG, info: write, warn: write },
  })
  t.teardown(() => {
    listener.close()
    server.close()
  })
  const client = new ConsoleClient(address)
  const link = (): ConsoleCredentials => byLink(links.issue().consoleLink)
  const { token } = await client.signIn(link())
  return { address, client, link, token, logged, skip: (ms: number) => (skipped += ms) }
}

/** Answers with what the API got. */
function echo({ url, headers, socket }: IncomingMessage, response: ServerResponse): void {
  const own = { 'content-type': 'text/html', 'set-cookie': 'a=b', location: '/', warning: '299' }
  const hasCertificate = (socket as TLSSocket).authorized
  response.writeHead(200, own).end(JSON.stringify({ url, headers, hasCertificate }))
}

void test('the console server refuses other origins, other hosts and requests without a session', async (t) => {
  const { client, link, token } = await startConsole(t, { onRequest: echo })
  const statusOf = async (path: string, headers: Record<string, string>): Promise<number> =>
    (await client.ask('GET', path, { token, headers })).status
  t.equal(await statusOf('/kube/api', {}), 200)
  t.equal(await statusOf('/kube/api', { host: 'localhost:1', origin: 'http://localhost:1' }), 200)
  for (const path of ['/kube/api', '/session']) {
    for (const origin of ['http://other.test', 'http://127.0.0.1:1', 'null']) {
      t.equal(await statusOf(path, { origin }), 403, `${path} from ${origin}`)
    }
    t.equal(await statusOf(path, { 'sec-fetch-site': 'same-site' }), 403)
  }
  const rebound = { host: 'other.test', origin: 'http://other.test' }
  for (const path of ['/', '/session', '/kube/api']) t.equal(await statusOf(path, rebound), 403)
  const body = JSON.stringify(link())
  const foreign = { origin: 'http://other.test' }
  t.match(await client.ask('POST', '/session', { body, headers: foreign }), { status: 403 })
  t.match(await client.ask('POST', '/session', { body }), { status: 200 }, 'the link is unused')
  await t.rejects(client.connect(t, token, foreign), /403/)
  await t.rejects(client.connect(t, token, { ...foreign, headers: { host: 'other.test' } }), /403/)

  t.match(await client.ask('GET', '/kube/api'), { status: 401 })
  t.match(await client.ask('GET', '/kube/api', { token: 'made-up' }), { status: 401 })
  t.equal(await (await client.connect(t, 'made-up')).closed, SIGNED_OUT)
  for (const path of ['/../src/cli/main.js', '/..%2fsrc%2fcli%2fmain.js', '//x.js']) {
    t.equal(await statusOf(path, {}), 404, path)
  }
  t.match((await client.ask('GET', '/')).headers, {
    'content-security-policy': /^default-src 'none'; script-src 'self';.*frame-ancestors 'none'/,
    'x-content-type-options': 'nosniff',
    'referrer-policy': 'no-referrer',
  })
})

void test("the console proxies a token's requests without the owner's credentials", async (t) => {
  const { client, token: owner } = await startConsole(t, { onRequest: echo })
  const { token, ...session } = await client.signIn(ALICE)
  t.strictSame(session, { user: 'alice', hasStore: false, hasKube: true, hasLocal: false })
  const headers = { 'impersonate-user': 'root', cookie: 'a=b', accept: 'text/plain' }
  const answer = await client.ask('GET', '/kube/api?a=b', { token, headers })
  const seen = JSON.parse(answer.text) as { headers: object }
  t.match(seen, { url: '/prefix/api?a=b', hasCertificate: false })
  t.match(seen.headers, { authorization: 'Bearer token-of-alice', accept: 'text/plain' })
  t.notMatch(Object.keys(seen.headers).join(), /impersonate|cookie/)
  t.match(answer.headers, { 'content-security-policy': /^sandbox;/, warning: '299' })
  t.notMatch(Object.keys(answer.headers).join(), /set-cookie|location/)

  const own = await client.ask('GET', '/kube/api', { token: owner, headers })
  t.match(JSON.parse(own.text), {
    hasCertificate: true,
    headers: { 'impersonate-user': 'chosen-by-owner', authorization: undefined },
  })
  for (const path of ['/kube/../x', '/kube/%2E%2e/x', '/kube/a\\..\\x']) {
    t.match(await client.ask('GET', path, { token }), { status: 400 }, path)
  }
  const body = 'x'.repeat(5 << 20)
  t.match(await client.ask('POST', '/kube/api', { token, body }), { status: 413 })
})

void test('the console refuses a sign-in with a token that the API server ignores', async (t) => {
  const ignored: ConsoleCredentials = { type: 'kubeToken', token: 'other' }
  for (const script of [{}, { defaultUser: 'user-of-a-proxy' }]) {
    const { client } = await startConsole(t, script)
    t.match(await client.trySignIn(ignored), { status: 401, text: /does not accept/ })
  }
})

void test('console links and sessions expire, and failed sign-ins are rate-limited', async (t) => {
  const { client, link, token, logged, skip } = await startConsole(t, { onRequest: echo })
  const used = link()
  const late = link()
  await client.signIn(used)
  t.match(await client.trySignIn(used), { status: 401 })
  skip(LINK_MINUTES * 60_000)
  const statuses: number[] = []
  for (let count = 0; count < 11; count++) statuses.push((await client.trySignIn(late)).status)
  t.strictSame(statuses, [...Array<number>(10).fill(401), 429])
  t.match(await client.trySignIn(ALICE), { status: 429 })
  t.match(await client.trySignIn(link()), { status: 200 }, 'the owner is not locked out')
  skip(60_000)
  t.match(await client.trySignIn(ALICE), { status: 200 })
  t.match(await client.ask('POST', '/session', { body: '{"type":' }), { status: 400 })
  t.match(await client.ask('POST', '/session', { body: 'x'.repeat(1 << 20) }), { status: 413 })

  const calls = await client.connect(t, token)
  skip(SESSION_MS)
  t.match(await client.ask('GET', '/kube/api', { token }), { status: 401 })
  t.equal(await calls.closed, SIGNED_OUT)

  const first = await client.signIn(ALICE)
  for (let count = 0; count < 16; count++) await client.signIn(ALICE)
  t.match(await client.ask('GET', '/kube/api', first), { status: 401 }, 'the oldest has ended')
  const secrets = [used, late, ALICE, { token }].map((each) => Object.values(each).at(-1) ?? '')
  t.match(logged.join(), 'refused a sign-in')
  t.notMatch(logged.join(), new RegExp(secrets.join('|')))
})

void test('the console streams whole UTF-8 characters, and maps API errors to error codes', async (t) => {
  const bytes = Buffer.from('aé€😀z')
  const onRequest = async ({ url }: IncomingMessage, response: ServerResponse): Promise<void> => {
    const status = Number(url?.split('/').at(-1))
    if (status !== 200) return void response.writeHead(status).end('{"message":"because"}')
    for (const byte of bytes) await wait(2, response.write(Buffer.of(byte)))
    response.end()
  }
  const { client, token } = await startConsole(t, { onRequest })
  const calls = await client.connect(t, token)
  const { items, ended } = calls.start('kube.stream', { path: '/200' })
  t.equal(await ended, undefined)
  t.equal(items.join(''), String(bytes))
  const codes = { 400: 'invalid', 403: 'forbidden', 404: 'notFound', 410: 'expired' }
  for (const [status, code] of Object.entries({ ...codes, 503: 'unavailable' })) {
    const failure = await calls.start('kube.stream', { path: `/${status}` }).ended
    t.strictSame(failure, { code, message: 'because' })
  }
  for (const params of [null, {}, { path: 'x' }, { path: '/200', accept: 'a\r\nb: c' }]) {
    t.match(await calls.start('kube.stream', params).ended, { code: 'invalid' })
  }
  t.match(await calls.start('kube.constructor').ended, { code: 'invalid' })
  calls.socket.send('[')
  t.equal(await calls.closed, 1002)
})

void test('the console limits concurrent calls and their input, and ends them at sign-out', async (t) => {
  let open = 0
  const onRequest = (_: IncomingMessage, response: ServerResponse): void => {
    open++
    response.once('close', () => open--).flushHeaders()
  }
  const onSocket = (socket: WebSocket): void => {
    open++
    socket.once('close', () => open--)
  }
  const { client, token } = await startConsole(t, { onRequest, onSocket })
  const calls = await client.connect(t, token)
  const watch = calls.start('kube.stream', { path: '/' })
  await until('the API has the watch', () => open === 1)
  calls.send({ type: 'cancel', id: watch.id })
  t.equal(await watch.ended, undefined)
  await until('the watch has ended', () => open === 0)

  const flooded = calls.start('kube.stream', { path: '/' })
  calls.send({ type: 'input', id: flooded.id, input: 'x'.repeat(2 << 20) })
  t.match(await flooded.ended, { code: 'invalid', message: /more input/ })

  calls.start('kube.stream', { path: '/' })
  calls.start('kube.exec', { path: '/' })
  const proxied = t.rejects(client.ask('GET', '/kube/', { token }))
  await until('the API has all three', () => open === 3)
  t.match(await client.ask('DELETE', '/session', { token }), { status: 204 })
  t.equal(await calls.closed, SIGNED_OUT)
  await proxied
  await until('all three have ended', () => open === 0)

  const other = await client.connect(t, (await client.signIn(ALICE)).token)
  for (let count = 0; count < CALLS_MAX; count++) other.start('kube.stream', { path: '/' })
  t.match(await other.start('kube.stream', { path: '/' }).ended, { message: /are under way/ })
})

void test('the console applies backpressure to the API when the browser stops reading', async (t) => {
  const piece = 'x'.repeat(1 << 20)
  const pieces = 48
  let written = 0
  const onRequest = async (_: IncomingMessage, response: ServerResponse): Promise<void> => {
    for (; written < pieces; written++) if (!response.write(piece)) await drained(response)
    response.end()
  }
  const { client, token } = await startConsole(t, { onRequest })
  const calls = await client.connect(t, token)
  calls.socket.pause()
  const { items, ended } = calls.start('kube.stream', { path: '/' })
  await until('the source has started', () => written > 0)
  await untilUnchanged('the writer stalls', () => written, 200)
  t.ok(written < pieces, `the source waits after ${written} MiB`)
  calls.socket.resume()
  await ended
  t.equal(items.join('').length, pieces << 20)
})

void test("the console's exec terminal relays text, window size and the exit code", async (t) => {
  const causes = [{ reason: 'ExitCode', message: '3' }]
  const status = JSON.stringify({ status: 'Failure', message: 'ended', details: { causes } })
  let protocol = ''
  const onSocket = (socket: WebSocket): void => {
    protocol = socket.protocol
    socket.on('message', (message: Buffer) => {
      if (String(message) === '\0exit') socket.send(Buffer.from(`\x03${status}`))
      if (/exit|hang up/.test(String(message))) return socket.close()
      for (const byte of message) socket.send(Buffer.of(1, byte))
    })
  }
  const { client, token } = await startConsole(t, { onSocket })
  const calls = await client.connect(t, token)
  const run = (...inputs: unknown[]) => {
    const call = calls.start('kube.exec', { path: '/exec' })
    for (const input of inputs) calls.send({ type: 'input', id: call.id, input })
    return call
  }
  const { items, ended } = run({ columns: 80, rows: 24 }, { text: 'é€' }, { text: 'exit' })
  t.equal(await ended, undefined)
  t.equal(protocol, 'v5.channel.k8s.io')
  t.strictSame(items.pop(), { exitCode: 3, message: 'ended' })
  const output = items.map((item) => (item as { text: string }).text).join('')
  t.equal(output, '\x04{"Width":80,"Height":24}\0é€')
  t.match(await run({ text: 'hang up' }).ended, { code: 'unavailable' })
  t.match(await run({ columns: -1, rows: 1 }).ended, { code: 'invalid' })
  const denied = calls.start('kube.exec', { path: '/denied' })
  t.strictSame(await denied.ended, { code: 'forbidden', message: 'no' })
})
