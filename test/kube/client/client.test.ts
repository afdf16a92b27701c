import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener, type Server } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { delimiter, dirname, join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import { test, type Test } from 'tap'
import { SILENT_LOG, splitLines } from '../../../src/base/index.ts'
import type { CtlIo } from '../../../src/store/ctl/io.ts'
import { openLines } from '../../../src/store/ctl/lines.ts'
import { ApiCertificateAuthority } from '../../../src/kube/pki/api-certificate-authority.ts'
import type { ApiClient } from '../../../src/kube/client/api-client.ts'
import {
  loadKubeconfig,
  type KubeconfigOptions,
} from '../../../src/kube/client/kubeconfig/index.ts'
import { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { runFakeNode } from '../../../src/kube/node/fake-node.ts'
import { freePort, realClock, realRandom } from '../../../src/os/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { httpClient } from '../../harness/api/http-client.ts'

async function listen(t: Test, server: Server, port = 0): Promise<string> {
  await once(server.listen(port, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

async function plainClient(t: Test, handler: RequestListener): Promise<ApiClient> {
  return httpClient({ url: `http://${await listen(t, createServer(handler))}`, name: 'test' })
}

void test('the line splitter breaks only at LF, wherever the chunk boundaries fall', async (t) => {
  const expected = ['a\u2028b\u2029c\u0085', '', 'd\re', 'é']
  const bytes = Buffer.from('a\u2028b\u2029c\u0085\n\nd\re\r\né')
  for (const chunks of [[bytes], [...bytes].map((byte) => Uint8Array.of(byte))]) {
    const lines: string[] = []
    for await (const line of splitLines(Readable.from(chunks))) lines.push(line)
    t.same(lines, expected)
  }
  const stdin = openLines({ stdin: new PassThrough().end(bytes) } as unknown as CtlIo)
  for (const line of [...expected, undefined]) t.equal(await stdin.next(), line)
})

// With node:readline, Node 24 splits this event, and the abort then ends the process.
void test("the client's watch preserves U+2028 and always closes its connection", async (t) => {
  const event = { type: 'ADDED', object: { metadata: { annotations: { a: 'x\u2028y' } } } }
  let open = 0
  const api = await plainClient(t, (request, response) => {
    open++
    response.once('close', () => open--)
    response.write(request.url === '/broken' ? '{\n' : `${JSON.stringify(event)}\n`)
  })
  const closing = new AbortController()
  const watch = (path: string) => api.watch(path, closing.signal)
  await t.rejects(watch('/broken').next(), SyntaxError)
  const left = watch('/')
  t.same((await left.next()).value, event)
  await left.return()
  await until('both connections are closed', () => open === 0)

  const [idle, reading] = [watch('/'), watch('/')]
  await Promise.all([idle.next(), reading.next()])
  const pending = reading.next()
  closing.abort()
  await t.rejects(pending)
  await until('the aborted connections are closed', () => open === 0)
})

void test("the API client turns a proxy's non-JSON error page into an API error", async (t) => {
  const api = await plainClient(t, (_, response) => response.writeHead(502).end('Bad Gateway\n'))
  await t.rejects(api.call('GET', '/'), { status: 502, message: 'HTTP 502 Bad Gateway' })
})

void test('the fake node retries while the API server is unavailable, but fails on a 403', async (t) => {
  const port = await freePort()
  const closing = new AbortController()
  const warnings: unknown[] = []
  const log = { ...SILENT_LOG, warn: (_: string, fields?: object) => warnings.push(fields) }
  const api = httpClient({ url: `http://127.0.0.1:${port}`, name: 'test' })
  const base = { clock: realClock, random: realRandom(), log }
  const world = { ...base, client: new KubeClient(api), signal: closing.signal }
  const running = runFakeNode(world, 'n')
  await until('it has tried', () => warnings.length > 0)
  const paths: string[] = []
  const server = createServer((request, response) => {
    const node = JSON.stringify({ metadata: { name: 'n' } })
    response.writeHead(paths.push(request.url ?? '') === 1 ? 503 : 200).end(node)
  })
  await listen(t, server, port)
  await until('it watches pods', () => paths.some((path) => path.startsWith('/api/v1/pods?')))
  t.match(warnings, [{ error: /ECONNREFUSED/ }])
  t.match(warnings.at(-1), { error: /503/ })
  closing.abort()
  await running

  const forbidden = await plainClient(t, (_, response) => response.writeHead(403).end('{}'))
  const { signal } = new AbortController()
  await t.rejects(runFakeNode({ ...base, client: new KubeClient(forbidden), signal }, 'n'), {
    message: /HTTP 403/,
  })
})

void test('the API client loads kubeconfig files and connects with their settings', async (t) => {
  const dir = temporaryDir(t)
  const write = (name: string, content: string | object, mode = 0o600): string => {
    const file = join(dir, name)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content), { mode })
    return file
  }
  const authority = await ApiCertificateAuthority.open(join(dir, 'pki'))
  const ann = await authority.issue({ name: 'ann' })
  write('pki/ann.crt', ann.cert)
  write('pki/ann.key', ann.key)
  const serving = await authority.issue({ name: 'api', hosts: ['127.0.0.1', '10.0.0.1', 'api'] })
  const tls = { ...serving, ca: authority.cert, requestCert: true, rejectUnauthorized: false }
  const echo: RequestListener = ({ url, headers, socket }, response) => {
    const user = (socket as Partial<TLSSocket>).getPeerCertificate?.().subject?.CN
    response
      .writeHead(url?.startsWith('/401') ? 401 : 200)
      .end(JSON.stringify({ url, user, ...headers }))
  }
  const address = await listen(t, createSecureServer(tls, echo))
  const server = `https://${address}`
  const trusted = { server, 'certificate-authority': 'pki/ca.crt' }
  const base64 = (text: string): string => Buffer.from(text).toString('base64')

  const open = async (options: Partial<KubeconfigOptions>): Promise<ApiClient> =>
    httpClient({ ...(await loadKubeconfig({ env: {}, ...options })), name: 'test' })
  const single = (cluster: object, user: object = {}): Promise<ApiClient> => {
    const file = write('single', {
      'current-context': 'x',
      contexts: [{ name: 'x', context: { cluster: 'c', user: 'u' } }],
      clusters: [{ name: 'c', cluster }],
      users: [{ name: 'u', user }],
    })
    return open({ file })
  }
  const seen = async (api: Promise<ApiClient> | ApiClient) => (await api).call('GET', '/version')

  await t.test(
    'the kubeconfig context selects cluster and user, and the first KUBECONFIG file wins',
    async (t) => {
      const entry = (name: string, prefix = name) => ({
        contexts: [{ name, context: { cluster: name, user: name } }],
        clusters: [{ name, cluster: { ...trusted, server: `${server}/${prefix}/` } }],
        users: [{ name, user: { token: prefix } }],
      })
      const [a, b] = [entry('a'), entry('b')]
      const file = write('two', {
        'current-context': 'b',
        contexts: [...a.contexts, ...b.contexts],
        clusters: [...a.clusters, ...b.clusters],
        users: [...a.users, ...b.users],
      })
      t.match(await seen(open({ file })), { url: '/b/version', authorization: 'Bearer b' })
      t.match(await seen(open({ file, context: 'a' })), { url: '/a/version' })
      await t.rejects(open({ file, context: 'c' }), /context "c" is not defined; .* one of: a, b/)

      const first = write('first', entry('b', 'first'))
      const last = write('last', { 'current-context': 'a' })
      const list = [join(dir, 'absent'), '', first, write('empty', ''), file, last]
      const env = { KUBECONFIG: list.join(delimiter), HOME: dir }
      t.match(await seen(open({ env })), { url: '/first/version', authorization: 'Bearer first' })
      t.match(await seen(open({ env, file })), { url: '/b/version' }, '--kubeconfig is not merged')
      await t.rejects(open({ file: first }), /current-context is not set/)

      await t.rejects(open({ env: { HOME: dir } }), /no kubeconfig at .*\.kube.config/)
      write('.kube/config', readFileSync(file, 'utf8').replaceAll('pki/', '../pki/'))
      t.match(await seen(open({ env: { HOME: dir } })), { url: '/b/version' })
    },
  )

  await t.test(
    "a kubeconfig's CA, tls-server-name and insecure-skip-tls-verify control TLS checks",
    async (t) => {
      await t.rejects(seen(single({ server })), /certificate/)
      await t.resolves(seen(single({ server: address, 'insecure-skip-tls-verify': true })))
      await t.resolves(
        seen(single({ server, 'certificate-authority-data': base64(authority.cert) })),
      )
      const named = (name: string) => seen(single({ ...trusted, 'tls-server-name': name }))
      for (const name of ['api', '10.0.0.1']) await t.resolves(named(name), name)
      for (const name of ['other', '10.0.0.2']) await t.rejects(named(name), /not valid for/, name)
    },
  )

  await t.test(
    "the client sends a kubeconfig's certificate, password, token and impersonation",
    async (t) => {
      const paths = { 'client-certificate': 'pki/ann.crt', 'client-key': join(dir, 'pki/ann.key') }
      t.match(await seen(single(trusted, paths)), { user: 'ann' })
      const basic = await seen(single(trusted, { username: 'a', password: 'b' }))
      t.equal(basic['authorization'], 'Basic YTpi')
      write('token', 'one\n')
      const api = await single(trusted, { tokenFile: 'token', token: 'inline' })
      t.equal((await seen(api))['authorization'], 'Bearer one')
      write('token', 'two')
      t.equal((await seen(api))['authorization'], 'Bearer two', 'a rotated token is used')
      const as = { as: 'bob', 'as-groups': ['x', 'y'], 'as-user-extra': { 'a/b': ['c'] } }
      t.match(await seen(single(trusted, as)), {
        'impersonate-user': 'bob',
        'impersonate-group': 'x, y',
        'impersonate-extra-a%2fb': 'c',
      })
      const plain = { server: await listen(t, createServer(echo)) }
      t.notOk((await seen(single(plain, { token: 'a' })))['authorization'], 'none over plain HTTP')
    },
  )

  await t.test(
    "a kubeconfig exec plugin's credentials are cached until rejected or expired",
    async (t) => {
      const apiVersion = 'client.authentication.k8s.io/v1'
      const script = '#!/bin/sh\necho "$KUBERNETES_EXEC_INFO" >> "$RUNS"\nprintf %s "$1"\nexit $2\n'
      write('bin/plugin', script, 0o700)
      const file = write('runs', '')
      const runs = (): string[] => readFileSync(file, 'utf8').trim().split('\n')
      const plugin = (status: object, more: object = {}): Promise<ApiClient> => {
        const args = [JSON.stringify({ kind: 'ExecCredential', apiVersion, status }), '0']
        const env = [{ name: 'RUNS', value: file }]
        const exec = { apiVersion, command: 'bin/plugin', interactiveMode: 'Never', args, env }
        return single(trusted, { exec: { ...exec, ...more } })
      }
      const api = await plugin({ token: 'a' }, { provideClusterInfo: true })
      t.match(await Promise.all([seen(api), seen(api)]), [{ authorization: 'Bearer a' }])
      await t.rejects(api.call('GET', '/401'), { message: /HTTP 401/ })
      t.equal(runs().length, 1, 'the token is cached')
      t.match(JSON.parse(runs()[0] ?? ''), { spec: { interactive: false, cluster: { server } } })
      await seen(api)
      t.equal(runs().length, 2, 'until it is refused')
      const expired = await plugin({ token: 'b', expirationTimestamp: '2020-01-01T00:00:00Z' })
      await seen(expired)
      await seen(expired)
      t.equal(runs().length, 4, 'or has expired')
      const pair = { clientCertificateData: ann.cert, clientKeyData: ann.key }
      t.match(await seen(plugin(pair)), { user: 'ann' })

      await t.rejects(seen(plugin({})), /plugin: it returned neither a token nor/)
      await t.rejects(seen(plugin({}, { args: ['', '3'] })), /failed with exit code 3/)
      await t.rejects(seen(plugin({}, { args: ['hello', '0'] })), /not an ExecCredential/)
      const absent = plugin({}, { command: './absent', installHint: 'Install it.' })
      await t.rejects(seen(absent), /absent: not found\. Install it\./)
      await t.rejects(plugin({}, { interactiveMode: null }), /interactiveMode must be/)
    },
  )

  await t.test('kubeconfig errors name the file and the cause', async (t) => {
    const files: readonly [string, RegExp][] = [
      ['', /no context is defined/],
      ['- a', /must be a mapping/],
      ['a: [', /line/],
      ['kind: Pod', /kind is Pod, not Config/],
      ['clusters: a', /clusters must be a list/],
      ['users: [{name: a}, {name: a}]', /user "a" is defined twice/],
      ['current-context: a\ncontexts: [{name: a, context: {cluster: b}}]', /"b" is not defined/],
    ]
    for (const [text, cause] of files) {
      const message = new RegExp(`^kubeconfig ${dir}/bad: .*${cause.source}`)
      await t.rejects(open({ file: write('bad', text) }), { message })
    }
    const entries: readonly [cluster: object, user: object, RegExp][] = [
      [{}, {}, /cluster "c": server is not set/],
      [{ server: 'ftp://a' }, {}, /server must be a URL/],
      [{ server, 'proxy-url': server }, {}, /proxy-url is not supported/],
      [{ server, 'certificate-authority': 'absent' }, {}, /cannot read certificate-authority/],
      [{ server, 'certificate-authority-data': 'DATA_OMITTED' }, {}, /not valid base64/],
      [{ server, 'certificate-authority-data': 'REDACTED' }, {}, /does not contain PEM/],
      [{ ...trusted, 'certificate-authority-data': 'YQ==' }, {}, /are both set/],
      [{ ...trusted, 'insecure-skip-tls-verify': true }, {}, /are both set/],
      [trusted, { token: 1 }, /user "u": token must be a string/],
      [trusted, { token: 'a\n' }, /line break/],
      [trusted, { 'client-certificate': 'pki/ann.crt' }, /needs client-key/],
      [trusted, { 'client-certificate': 'pki/ann.crt', 'client-key': 'pki/ca.key' }, /valid pair/],
      [trusted, { 'auth-provider': { name: 'oidc' } }, /use an exec plugin/],
      [trusted, { 'as-groups': ['a'] }, /need a user name/],
    ]
    for (const [cluster, user, cause] of entries) await t.rejects(single(cluster, user), cause)
  })
})
