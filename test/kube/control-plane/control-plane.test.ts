import { spawnSync } from 'node:child_process'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'
import { test, type Test } from 'tap'
import { SILENT_LOG, type Clock } from '../../../src/base/index.ts'
import { connect } from '../../../src/client/index.ts'
import { readRanges } from '../../../src/kube/apiserver/index.ts'
import { ApiCertificateAuthority } from '../../../src/kube/pki/api-certificate-authority.ts'
import { checkTlsSans } from '../../../src/kube/pki/tls-san.ts'
import { loadKubeconfig } from '../../../src/kube/client/kubeconfig/index.ts'
import { maintainAdminKubeconfig } from '../../../src/kube/control-plane/admin-kubeconfig.ts'
import { startControlPlane } from '../../../src/kube/control-plane/control-plane.ts'
import { ApiListener } from '../../../src/kube/control-plane/api-listener.ts'
import { nodeKubeconfig } from '../../../src/kube/control-plane/node-kubeconfig.ts'
import { realClock, realRandom } from '../../../src/os/index.ts'
import type { RpcChannel } from '../../../src/rpc/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { startUnloaded } from '../../harness/api/api.ts'
import { httpClient } from '../../harness/api/http-client.ts'

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps'
const HOUR_MS = 3_600_000
const NEEDS_OPENSSL = {
  skip: spawnSync('openssl', ['version']).status === 0 ? false : 'NOT TRIED: there is no openssl',
}

interface ControlPlaneSetUp {
  readonly url?: string
  readonly keysDir?: string
  readonly clock?: Clock
  readonly advertiseAddress?: string
  /** Called before each call to the store; a rejection fails the call. */
  readonly beforeCall?: (path: string) => Promise<unknown>
}

/** A bound port and an admin kubeconfig. `start` loads the control plane behind them. */
async function prepare(t: Test, options: ControlPlaneSetUp = {}) {
  const { url = 'https://127.0.0.1:0', keysDir = temporaryDir(t), clock = realClock } = options
  const { advertiseAddress } = options
  const { openStore } = await startUnloaded(t)
  const openChannel = (): RpcChannel => {
    const channel = openStore(true)
    return {
      stream: (method, given) => channel.stream(method, given),
      close: () => channel.close(),
      unary: async (method, request, given) => {
        await options.beforeCall?.(method.path)
        return channel.unary(method, request, given)
      },
    }
  }
  const log = SILENT_LOG
  const random = realRandom()
  const main = connect({ endpoints: ['127.0.0.1:1'], openChannel, clock: realClock, random, log })
  const listener = await ApiListener.listen(url)
  t.teardown(() => listener.close())
  const closing = new AbortController()
  t.teardown(() => closing.abort())
  const file = join(temporaryDir(t), 'kubeconfig')
  const world = { clock, log, signal: closing.signal }
  await maintainAdminKubeconfig({ file, keysDir, server: listener.url }, world)
  const access = await loadKubeconfig({ file, env: {} })
  const start = async (): Promise<void> => {
    const tlsSans = ['api.example.com', '192.0.2.7']
    const components = { holder: 'test', controllers: [], runsScheduler: false }
    const chosen = {
      keys: keysDir,
      tlsSans,
      main,
      ranges: readRanges(),
      components,
      advertiseAddress,
    }
    const running = await startControlPlane({ ...chosen, listeners: [listener] }, world)
    t.teardown(() => running.close())
    await running.ready
  }
  return { listener, file, access, main, start, api: httpClient({ ...access, name: 'test' }) }
}

for (const scheme of ['https', 'http']) {
  void test(`the request that triggers the API server's lazy start succeeds over ${scheme}`, async (t) => {
    const { listener, api, start } = await prepare(t, { url: `${scheme}://127.0.0.1:0` })
    const created = api.call('POST', CONFIG_MAPS, { metadata: { name: 'a' } })
    await listener.firstConnection
    await start()
    t.match(await created, { metadata: { name: 'a', namespace: 'default' } })
    const services = await api.call('GET', '/api/v1/services')
    t.match(services, { items: [{ metadata: { name: 'kubernetes' } }] })
    const selector = `a in (${Array.from({ length: 5000 }, (_, at) => `v${at}`).join()})`
    const list = await api.call('GET', `${CONFIG_MAPS}?labelSelector=${encodeURI(selector)}`)
    t.same(list['items'], [], 'a selector of 30 KB is accepted')
  })
}

void test('a request gets a 503 while the bootstrap has not created the system namespaces', async (t) => {
  let isWritable = false
  const beforeCall = (path: string) => until('writes', () => isWritable || !path.endsWith('/Txn'))
  const clock: Clock = {
    ...realClock,
    after: (ms, fire) => realClock.after(ms === 10_000 && !isWritable ? 10 : ms, fire),
  }
  const { api, main, start } = await prepare(t, { clock, beforeCall })
  await start()
  await api.call('GET', '/version')
  t.equal((await main.range('/registry/')).revision, 1, 'an unused API writes nothing')
  const create = () => api.call('POST', CONFIG_MAPS, { metadata: { name: 'a' } })
  await t.rejects(create(), { status: 503, message: /system namespaces/ })
  isWritable = true
  t.match(await create(), { metadata: { name: 'a' } })
})

void test("a node's kubeconfig authenticates, and the API server advertises its address", async (t) => {
  const keysDir = temporaryDir(t)
  const { listener, file, start } = await prepare(t, { keysDir, advertiseAddress: '192.0.2.1' })
  await start()
  const node = { keysDir, server: listener.url, name: 'n1', address: '192.0.2.11' }
  writeFileSync(file, await nodeKubeconfig(node))
  const access = await loadKubeconfig({ file, env: {} })
  const own = new X509Certificate((await access.credentials?.get())?.cert ?? '')
  t.same(own.subject.split('\n').toSorted(), ['CN=system:node:n1', 'O=system:nodes'])
  t.equal(own.checkIP(node.address), node.address)
  t.ok((await servingCertificate(listener.url, access.ca)).checkIP('192.0.2.1'))
  const api = httpClient({ ...access, name: 'test' })
  const slices = '/apis/discovery.k8s.io/v1/endpointslices'
  await until('the advertised address in an EndpointSlice', async () => {
    return JSON.stringify(await api.call('GET', slices)).includes('"192.0.2.1"')
  })
})

async function servingCertificate(url: string, ca: string | undefined): Promise<X509Certificate> {
  const port = Number(new URL(url).port)
  const socket = connectTls({ host: '127.0.0.1', port, ca, servername: 'api.example.com' })
  await once(socket, 'secureConnect')
  const certificate = new X509Certificate(socket.getPeerCertificate().raw)
  socket.destroy()
  return certificate
}

void test('the serving certificate has the extra SANs, and certificates renew without a restart', async (t) => {
  let aheadMs = 0
  let checks = 0
  const clock: Clock = {
    ...realClock,
    wallTime: () => Date.now() + aheadMs,
    after: (ms, fire) => {
      if (ms === HOUR_MS) checks++
      return realClock.after(ms === HOUR_MS ? 20 : ms, fire)
    },
  }
  const { access, file, api, start } = await prepare(t, { clock })
  await start()
  const serial = async () => (await servingCertificate(access.url, access.ca)).serialNumber
  const first = await servingCertificate(access.url, access.ca)
  t.equal(first.checkIP('192.0.2.7'), '192.0.2.7')
  const kubeconfig = readFileSync(file, 'utf8')

  aheadMs = 180 * 24 * HOUR_MS
  const enough = checks + 6
  await until('the age was checked', () => checks > enough)
  t.equal(await serial(), first.serialNumber, 'not before half the lifetime')
  aheadMs = 183 * 24 * HOUR_MS
  await until('a new serving certificate', async () => (await serial()) !== first.serialNumber)
  await until('a new kubeconfig', () => readFileSync(file, 'utf8') !== kubeconfig)
  const renewed = httpClient({ ...(await loadKubeconfig({ file, env: {} })), name: 'test' })
  for (const client of [api, renewed]) t.match(await client.call('GET', CONFIG_MAPS), { items: [] })

  t.same(checkTlsSans(['*.example.com', '::1']), ['*.example.com', '::1'])
  for (const name of ['https://a', 'a:6443', '', 'a b']) {
    t.throws(() => checkTlsSans([name]), /is not a DNS name or an IP address/)
  }
})

/** What `openssl verify -x509_strict` prints. */
function verifyStrictly(t: Test, ca: string, cert: string, purpose: string): string {
  const file = join(temporaryDir(t), 'ca.crt')
  writeFileSync(file, ca)
  const args = ['verify', '-x509_strict', '-purpose', purpose, '-CAfile', file]
  const { stdout, stderr } = spawnSync('openssl', args, { input: cert, encoding: 'utf8' })
  return (stdout + stderr).trim()
}

async function checkStrict(t: Test, authority: ApiCertificateAuthority): Promise<void> {
  const server = await authority.issue({ name: 'server', hosts: ['localhost'] })
  t.equal(verifyStrictly(t, authority.cert, server.cert, 'sslserver'), 'stdin: OK')
  const client = await authority.issue({ name: 'client', groups: ['a'] })
  t.equal(verifyStrictly(t, authority.cert, client.cert, 'sslclient'), 'stdin: OK')
}

/** A CA and an administrator's certificate without key identifiers, as Keelson 0.1.0 made them. */
function makeOldAuthority(dir: string, name: string): (file: string) => string {
  const none = 'subjectKeyIdentifier=none\nauthorityKeyIdentifier=none'
  const sections = [
    `[ca]\nbasicConstraints=critical,CA:true\n${none}`,
    `[admin]\nextendedKeyUsage=clientAuth\n${none}`,
  ]
  writeFileSync(join(dir, 'config'), sections.join('\n'))
  const make = (what: string, subject: string, signer = ''): void => {
    const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${what}.key`
    const args = `req -x509 -config config -extensions ${what} -subj ${subject} ${key} ${signer}`
    spawnSync('openssl', [...args.trim().split(' '), '-out', `${what}.crt`], { cwd: dir })
  }
  make('ca', `/CN=${name}`)
  make('admin', '/O=system:masters/CN=admin', '-CA ca.crt -CAkey ca.key')
  return (file) => readFileSync(join(dir, file), 'utf8')
}

void test(
  "certificates issued by the cluster's CAs pass openssl verify -x509_strict",
  NEEDS_OPENSSL,
  async (t) => {
    await checkStrict(t, await ApiCertificateAuthority.open(temporaryDir(t)))
    await checkStrict(t, await ApiCertificateAuthority.frontProxy(temporaryDir(t)))
  },
)

void test(
  'a CA without key identifiers is upgraded, and its old kubeconfigs keep working',
  NEEDS_OPENSSL,
  async (t) => {
    const keysDir = temporaryDir(t)
    const read = makeOldAuthority(keysDir, 'keelson-objects')
    const ca = read('ca.crt')
    const admin = { cert: read('admin.crt'), key: read('admin.key') }
    t.match(verifyStrictly(t, ca, admin.cert, 'sslclient'), /Key Identifier/)
    const opened = await Promise.all([1, 2, 3].map(() => ApiCertificateAuthority.open(keysDir)))
    for (const authority of opened) await checkStrict(t, authority)
    const upgraded = read('ca.crt')
    t.not(upgraded, ca)

    const { access, start } = await prepare(t, { keysDir })
    await start()
    const credentials = { get: async () => admin }
    const old = httpClient({ url: access.url, ca, credentials, name: 'test' })
    t.match(await old.call('GET', CONFIG_MAPS), { kind: 'ConfigMapList' })
    t.equal(read('ca.crt'), upgraded, 'it is upgraded once')

    const ownDir = temporaryDir(t)
    const readOwn = makeOldAuthority(ownDir, 'operator')
    const own = readOwn('ca.crt')
    await ApiCertificateAuthority.open(ownDir)
    t.equal(readOwn('ca.crt'), own, "an operator's CA is left alone")

    const mixedDir = temporaryDir(t)
    const readMixed = makeOldAuthority(mixedDir, 'keelson-objects')
    const before = readMixed('ca.crt')
    writeFileSync(join(mixedDir, 'ca.key'), readOwn('ca.key'))
    await t.rejects(ApiCertificateAuthority.open(mixedDir), /ca\.key is not the key of/)
    t.equal(readMixed('ca.crt'), before, 'a CA with the wrong key is left alone')

    writeFileSync(join(ownDir, 'ca.key'), own)
    await t.rejects(
      ApiCertificateAuthority.open(ownDir),
      /ca\.key is not an RSA or ECDSA private key/,
    )
  },
)

void test('members that start concurrently on one key directory create a single CA', async (t) => {
  const folder = join(t.testdir(), 'keys')
  const members = Array.from({ length: 8 }, async () => {
    const [{ cert }, token] = await Promise.all([
      ApiCertificateAuthority.open(folder),
      ApiCertificateAuthority.tokenKey(folder),
    ])
    return `${cert.trim()} ${token}`
  })
  t.equal(new Set(await Promise.all(members)).size, 1)
  t.same(readdirSync(folder).toSorted(), ['ca.crt', 'ca.key', 'sa.key'])
  const key = createPrivateKey(readFileSync(join(folder, 'ca.key')))
  t.ok(new X509Certificate(readFileSync(join(folder, 'ca.crt'))).checkPrivateKey(key))
  const { cert } = await (await ApiCertificateAuthority.open(folder)).issue({ name: 'somebody' })
  const authority = new X509Certificate(readFileSync(join(folder, 'ca.crt')))
  t.ok(new X509Certificate(cert).verify(authority.publicKey))
})

void test('an issued certificate has exactly the requested name and groups, special characters too', async (t) => {
  const authority = await ApiCertificateAuthority.open(temporaryDir(t))
  for (const name of ['CORP\\ann', '#ann', '"ann"', 'cn=jörg,ou=dev']) {
    const { cert } = await authority.issue({ name, groups: [name] })
    t.same({ ...new X509Certificate(cert).toLegacyObject().subject }, { O: name, CN: name })
  }
})
