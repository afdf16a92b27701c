import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import { test, type Test } from 'tap'
import { digestOf } from '../../../src/kube/addons/images/digest.ts'
import { loadArchive } from '../../../src/kube/addons/images/load-archive.ts'
import type { RegistryOptions } from '../../../src/kube/addons/registry/handler.ts'
import { isForbiddenAddress } from '../../../src/kube/addons/registry/outbound.ts'
import { pullObstacle } from '../../../src/kube/node/cri/loaded-images.ts'
import { until } from '../../harness/until.ts'
import { makeCertificates } from '../../harness/certificates.ts'
import { archiveOf, drafts, listen, newStore, outcome, sample, serve } from './fixtures.ts'

const HOSTS = ['registry-1.docker.io', 'login.test', 'storage.test']
const certificates = await makeCertificates()
const { cert, key } = await certificates.sign({ hosts: [...HOSTS, 'localhost', '127.0.0.1'] })
const one = sample('0123456789')
const two = sample('two')
const LAYER = digestOf(one.layer)

/** Stands in for Docker Hub: a registry, its token service and its blob storage. */
class Hub {
  readonly requests: string[] = []
  image = one
  token = 'first'
  expiresIn: number | undefined
  /** The status for a wrong token, if that is not a challenge. */
  refusal: number | undefined
  realm = 'https://login.test/token'
  storage = 'https://storage.test/layer'
  sendLayer = (response: ServerResponse): unknown => response.end(this.image.layer)
  /** Answers all requests in place of the registry. */
  fault: ((response: ServerResponse) => unknown) | undefined

  answer({ method, url = '', headers }: IncomingMessage, response: ServerResponse): unknown {
    this.requests.push(`${method} ${headers.host}${url} ${headers.authorization ?? 'anonymous'}`)
    if (this.fault !== undefined) return this.fault(response)
    if (headers.host === 'login.test')
      return response.end(JSON.stringify({ token: this.token, expires_in: this.expiresIn }))
    if (headers.host === 'storage.test') return this.sendLayer(response)
    if (headers.authorization !== `Bearer ${this.token}` || url.includes('private')) {
      if (this.refusal && headers.authorization) return response.writeHead(this.refusal).end()
      const challenge = `Bearer realm="${this.realm}",service="hub"`
      return response.writeHead(401, { 'www-authenticate': challenge }).end()
    }
    if (url.includes('/blobs/')) return response.writeHead(307, { location: this.storage }).end()
    const { digest, bytes } = this.image.manifest
    return response.writeHead(200, { 'docker-content-digest': digest }).end(bytes)
  }
}

async function setUp(t: Test, options: Partial<RegistryOptions> = {}) {
  const hub = new Hub()
  const server = createServer({ cert, key }, (request, response) => hub.answer(request, response))
  const port = await listen(t, server)
  const standIns = { ca: certificates.ca, ports: new Map(HOSTS.map((host) => [host, port])) }
  const store = await newStore(t)
  const base = await serve(t, store, { pullThrough: true, isReadOnly: true, standIns, ...options })
  const pull = (path: string, init: RequestInit = {}) =>
    fetch(`${base}/library/${path}?ns=docker.io`, init)
  const digestOfTag = async () =>
    (await pull('app/manifests/1')).headers.get('docker-content-digest')
  return { hub, server, store, base, pull, digestOfTag }
}

void test('the image cache pulls with a registry token, and never sends the token to blob storage', async (t) => {
  const { hub, store, pull, digestOfTag } = await setUp(t)
  t.equal(await digestOfTag(), one.manifest.digest)
  t.equal(await (await pull(`app/blobs/${LAYER}`)).text(), '0123456789')
  t.equal(await outcome(pull(`app/blobs/${LAYER}`)), '200')
  t.equal(await outcome(pull(`app/manifests/${one.manifest.digest}`)), '200')
  t.equal(await digestOfTag(), one.manifest.digest)
  t.strictSame(hub.requests, [
    'GET registry-1.docker.io/v2/library/app/manifests/1 anonymous',
    'GET login.test/token?service=hub&scope=repository%3Alibrary%2Fapp%3Apull anonymous',
    'GET registry-1.docker.io/v2/library/app/manifests/1 Bearer first',
    `GET registry-1.docker.io/v2/library/app/blobs/${LAYER} Bearer first`,
    'GET storage.test/layer anonymous',
    'HEAD registry-1.docker.io/v2/library/app/manifests/1 Bearer first',
  ])
  t.match(await store.records.list(), [{ name: 'docker.io/library/app:1', source: 'cached' }])
})

void test('a cached tag follows the upstream registry, and is served while that registry is down', async (t) => {
  const { hub, server, pull, digestOfTag } = await setUp(t)
  await digestOfTag()
  hub.image = two
  hub.token = 'second'
  t.equal(await digestOfTag(), two.manifest.digest)
  hub.fault = (response) => response.writeHead(404).end()
  t.equal(await outcome(pull('app/manifests/1')), '404 MANIFEST_UNKNOWN')
  hub.fault = (response) => response.writeHead(429).end()
  t.equal(await digestOfTag(), two.manifest.digest)
  hub.fault = () => {}
  t.equal(await digestOfTag(), two.manifest.digest, 'after the timeout')
  server.close().closeAllConnections()
  t.equal(await digestOfTag(), two.manifest.digest)
  t.match(
    await (await pull('app/manifests/2')).text(),
    /MANIFEST_UNKNOWN.*cannot pull from docker.io/,
  )
})

void test('the image cache waits out a brief 429, and gives up on a lasting one', async (t) => {
  const { hub, pull } = await setUp(t)
  /** The outcome of a pull, and the number of 429s that the registry has sent for it. */
  const throttled = async (tag: string, times: number, retryAfter: string) => {
    let count = 0
    hub.fault = (response) => {
      if (++count === times) hub.fault = undefined
      response.writeHead(429, { 'retry-after': retryAfter }).end()
    }
    return [await outcome(pull(`app/manifests/${tag}`)), count]
  }
  t.strictSame(await throttled('brief', 2, '0'), ['200', 2])
  t.strictSame(await throttled('endless', Infinity, '0'), ['404 MANIFEST_UNKNOWN', 3])
  t.strictSame(await throttled('quota', Infinity, '3600'), ['404 MANIFEST_UNKNOWN', 1])
})

void test('the image cache renews a registry token that is rejected or expired', async (t) => {
  const { hub, digestOfTag } = await setUp(t)
  await digestOfTag()
  // Amazon's public registry answers an expired token with 400.
  for (const [refusal, image] of [
    [400, two],
    [403, one],
    [401, two],
  ] as const) {
    Object.assign(hub, { refusal, image, token: `after-${refusal}` })
    t.equal(await digestOfTag(), image.manifest.digest, `after ${refusal}`)
  }
  Object.assign(hub, { token: 'brief', expiresIn: 1 })
  await digestOfTag()
  hub.token = 'next'
  hub.requests.length = 0
  await digestOfTag()
  t.same(
    hub.requests.map((line) => line.split(' ').at(-1)),
    ['anonymous', 'anonymous', 'next'],
  )
})

void test('the image cache does not pull loaded tags, private images or anything when offline', async (t) => {
  const { hub, store, pull, digestOfTag } = await setUp(t)
  await digestOfTag()
  const { file, digest } = await archiveOf(t, 'app:1')
  await loadArchive(store, file)
  hub.requests.length = 0
  t.equal(await digestOfTag(), digest)
  t.strictSame(hub.requests, [])
  const refused = await pull('private/manifests/1', { headers: { authorization: 'Basic secret' } })
  t.equal(refused.status, 404)
  t.match(await refused.text(), 'docker.io requires credentials')
  t.notMatch(hub.requests.join(), 'secret')
  t.equal((await store.records.list()).length, 1)
  const offline = await setUp(t, { pullThrough: false })
  t.equal(await outcome(offline.pull('app/manifests/1')), '404 MANIFEST_UNKNOWN')
  t.strictSame(offline.hub.requests, [])
})

void test('concurrent pulls of a blob share one download, and stream before it ends', async (t) => {
  const { hub, store, pull } = await setUp(t)
  const rest = Promise.withResolvers<void>()
  hub.sendLayer = async (response) => {
    response.writeHead(200, { 'content-length': 10 }).write('01234')
    await rest.promise
    response.end('56789')
  }
  const path = `app/blobs/${LAYER}`
  const leaving = (await pull(path)).body?.getReader()
  t.equal(Buffer.from((await leaving?.read())?.value as Uint8Array).toString(), '01234')
  const readers = await Promise.all([pull(path), pull(path, { headers: { range: 'bytes=3-' } })])
  await leaving?.cancel()
  t.strictSame(await store.blobs.list(), [])
  rest.resolve()
  t.strictSame(await Promise.all(readers.map((reader) => reader.text())), ['0123456789', '3456789'])
  t.equal(hub.requests.filter((line) => line.includes('storage.test')).length, 1)
})

void test('the image cache neither serves in full nor stores a corrupt or truncated blob', async (t) => {
  const { hub, store, pull } = await setUp(t)
  const read = async () => {
    const response = await pull(`app/blobs/${LAYER}`)
    return response.ok ? response.text() : Promise.reject(new Error(await response.text()))
  }
  const faults = [
    (response: ServerResponse) => response.end('9876543210'),
    (response: ServerResponse) =>
      response.writeHead(200, { 'content-length': 10 }).write('012', () => response.destroy()),
  ]
  for (const fault of faults) {
    hub.sendLayer = fault
    await t.rejects(read())
    await until('the draft is removed', () => drafts(store).length === 0)
  }
  t.equal(await outcome(pull(`app/manifests/${two.manifest.digest}`)), '404 MANIFEST_UNKNOWN')
  t.strictSame(await store.blobs.list(), [])
  hub.sendLayer = (response) => response.write('01234', () => response.end('56789'))
  t.equal(await read(), '0123456789', 'a blob of unknown length')
})

void test("the image cache refuses to connect to its host's loopback addresses", async (t) => {
  const { hub, base, pull } = await setUp(t)
  let connections = 0
  const local = createServer({ cert, key }).on('connection', () => connections++)
  const port = await listen(t, local)
  const reason = async (pending: Promise<Response>) => (await pending).text()
  for (const host of [`127.0.0.1:${port}`, `localhost:${port}`]) {
    t.match(await reason(fetch(`${base}/a/manifests/1?ns=${host}`)), 'is a loopback')
    hub.realm = `https://${host}/token`
    t.match(await reason(pull('new/manifests/1')), 'is a loopback')
    hub.realm = 'https://login.test/token'
    hub.storage = `https://${host}/layer`
    t.match(await reason(pull(`app/blobs/${LAYER}`)), 'is a loopback')
  }
  hub.storage = `http://127.0.0.1:${port}/layer`
  t.match(await reason(pull(`app/blobs/${LAYER}`)), 'is not HTTPS')
  t.equal(connections, 0)
})

void test('isForbiddenAddress recognizes loopback and link-local addresses in every notation', async (t) => {
  const forbidden = [
    '127.9.0.1',
    '0.0.0.0',
    '169.254.0.7',
    '::',
    '::1',
    '::ffff:7f00:1',
    'fe80::1%lo',
  ]
  const allowed = ['192.0.2.1', '10.1.2.3', '2001:db8::1', '::ffff:192.0.2.1']
  t.strictSame([...forbidden, ...allowed].filter(isForbiddenAddress), forbidden)
})

void test('the image cache lets a node tell an unreachable registry from a missing image', async (t) => {
  const image = { host: 'docker.io', path: 'library/app', tag: '1' }
  const ask = (base: string) => pullObstacle(new URL(base).origin, image)
  const { hub, server, base } = await setUp(t)
  hub.fault = (response) => response.writeHead(404).end()
  t.equal(await ask(base), undefined)
  server.close().closeAllConnections()
  t.match(await ask(base), /^the registry is unreachable: cannot pull from docker.io/)
  const offline = await setUp(t, { pullThrough: false })
  t.match(await ask(offline.base), /^the cluster is offline.*keelson image load/)
})
