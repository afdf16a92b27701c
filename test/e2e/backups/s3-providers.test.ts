// What some providers of S3 ask for, and the real server of the other tests does not.
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { createServer as createHttps } from 'node:https'
import {
  connect,
  createServer as createTcp,
  type AddressInfo,
  type Server,
  type TcpNetConnectOpts,
} from 'node:net'
import { test, type Test } from 'tap'
import { openPlace, readAll } from '../../../src/store/backup/archive/index.ts'
import { restic } from '../../../src/kube/addons/local-volumes/backups/restic.ts'
import { findProgram } from '../../../src/os/index.ts'
import { sendHttp1 } from '../../../src/rpc/index.ts'
import { makeCertificates } from '../../harness/certificates.ts'
import { setVariables, startForwardProxy } from '../../rpc/forward-proxy.ts'

const MIB = 1024 * 1024

/** It accepts everything, and keeps versions. */
async function serve(t: Test) {
  const parts: number[] = []
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { length } = await readAll(request)
    if (request.url?.includes('partNumber')) parts.push(length)
    if (request.method === 'DELETE') response.setHeader('x-amz-delete-marker', 'true')
    response.end('<Result><UploadId>1</UploadId></Result>')
  }
  const server = createServer((request, response) => void answer(request, response))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  const s3Endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const env = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' }
  const place = openPlace({ url: 's3://bucket', s3Endpoint, s3Region: 'test-1' }, env)
  return { s3Endpoint, parts, place }
}

void test('an S3 multipart upload uses one size for all parts but the last, as R2 requires', async (t) => {
  const { place, parts } = await serve(t)
  await place.write(
    'file',
    [3, 11, 1, 12].map((size) => Buffer.alloc(size * MIB)),
  )
  t.same(parts, [8 * MIB, 8 * MIB, 8 * MIB, 3 * MIB])
})

void test('the S3 client detects a versioned bucket that keeps deleted files', async (t) => {
  const { place } = await serve(t)
  t.notOk(place.keepsRemoved)
  await place.remove('file')
  t.ok(place.keepsRemoved)
})

void test('the HTTP client allows each address of a host at least 1 s to connect', async (t) => {
  const { s3Endpoint } = await serve(t)
  let timeoutMs = 0
  const createConnection = (options: object) => {
    const given = options as TcpNetConnectOpts
    timeoutMs = given.autoSelectFamilyAttemptTimeout ?? 0
    return connect({ host: '127.0.0.1', port: given.port })
  }
  await readAll(await sendHttp1(s3Endpoint, { createConnection }))
  t.ok(timeoutMs >= 1000)
})

const KEYS = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' }

async function portOf(server: Server): Promise<number> {
  server.on('connection', (socket) => socket.on('error', () => {}).unref())
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return (server.address() as AddressInfo).port
}

function placeAt(s3Endpoint: string, variables: object, signal?: AbortSignal) {
  const location = { url: 's3://bucket', s3Endpoint, s3Region: 'test-1' }
  return openPlace(location, { ...KEYS, ...variables }, signal)
}

void test('S3 over plain HTTP uses the proxy without CONNECT, and loopback bypasses it', async (t) => {
  const { s3Endpoint, parts } = await serve(t)
  const { url, asked } = await startForwardProxy(t, Number(new URL(s3Endpoint).port))
  await placeAt(s3Endpoint, { HTTP_PROXY: url }).remove('file')
  t.same(asked, [])
  await placeAt('http://s3.test:9000', { http_proxy: url }).write('a b', [Buffer.alloc(9 * MIB)])
  t.same(parts, [8 * MIB, MIB])
  t.match(asked, ['POST http://s3.test:9000/bucket/a%20b?uploads', 'PUT ', 'PUT ', 'POST '])
  const wrong = placeAt('http://s3.test', { HTTP_PROXY: url.replace('p%40ss', 'x') })
  await t.rejects(wrong.remove('file'), /407 Proxy Authentication Required/)
})

void test('S3 over HTTPS uses a CONNECT tunnel through the proxy, also for restic', async (t) => {
  const { caFile, sign } = await makeCertificates()
  const seen: IncomingMessage['headers'][] = []
  const server = createHttps(await sign({ hosts: ['s3.test'] }), ({ headers, method }, out) => {
    seen.push(headers)
    out.writeHead(method === 'DELETE' ? 204 : 403).end()
  })
  const { url, asked } = await startForwardProxy(t, await portOf(server))
  setVariables(t, { SSL_CERT_FILE: caFile, https_proxy: url })
  await placeAt('https://s3.test', { HTTPS_PROXY: url }).remove('file')
  t.same(asked, ['CONNECT s3.test:443'])
  t.has(seen, [{ host: 's3.test', 'proxy-authorization': undefined }])
  await t.rejects(placeAt('https://other.test', { https_proxy: url }).remove('file'), /altnames/)
  await t.rejects(
    placeAt('https://s3.test', { HTTPS_PROXY: url.replace('p%40ss', 'x') }).remove('file'),
    { message: /^cannot reach s3.test through the proxy [\d.:]+: it answered 407$/ },
  )
  await t.rejects(placeAt('https://s3.test', { HTTPS_PROXY: 'ftp://a:b@c' }).remove('file'), {
    message: /^HTTPS_PROXY must be an http:\/\/, https:\/\/ or socks5:\/\/ URL$/,
  })

  await t.test(
    'restic reaches S3 through the HTTPS proxy',
    { skip: !findProgram('restic') && 'restic is not on PATH' },
    async (t) => {
      const s3 = {
        accessKeyId: 'id',
        secretAccessKey: 'secret',
        sessionToken: '',
        region: 'a',
        url: '',
        endpoint: '',
      }
      const ending = new AbortController()
      const repository = { url: 's3:https://s3.test/bucket', password: 'p', s3 }
      const ended = restic(repository, ['cat', 'config'], { signal: ending.signal }).catch(() => {})
      await Promise.race([once(server, 'request'), ended])
      ending.abort()
      await ended
      t.match(seen.at(-1), { 'user-agent': /minio|restic/i })
    },
  )
})

void test('a request to an unresponsive proxy can be aborted, and times out', async (t) => {
  const silent = createTcp((socket) => socket.resume())
  const proxy = `http://127.0.0.1:${await portOf(silent)}`
  const ending = new AbortController()
  silent.once('connection', () => ending.abort())
  await t.rejects(sendHttp1('https://s3.test', { proxy, signal: ending.signal }), /aborted/)
  await t.rejects(sendHttp1('http://s3.test', { proxy, timeout: 50 }), /no traffic/)
  const mute = await startForwardProxy(t, Number(new URL(proxy).port))
  await t.rejects(sendHttp1('https://s3.test', { proxy: mute.url, timeout: 50 }), /no traffic/)
})
