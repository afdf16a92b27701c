import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createSecureServer } from 'node:http2'
import { createServer as createHttps } from 'node:https'
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { join } from 'node:path'
import t, { test } from 'tap'
import { loadKubeconfig } from '../../../src/kube/client/kubeconfig/index.ts'
import { ApiCertificateAuthority } from '../../../src/kube/pki/api-certificate-authority.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { httpClient } from '../../harness/api/http-client.ts'

const dir = temporaryDir(t)
const authority = await ApiCertificateAuthority.open(join(dir, 'pki'))
const tls = await authority.issue({ name: 'api', hosts: ['api.test'] })

async function listen(server: Server): Promise<number> {
  server.on('connection', (socket) => socket.on('error', () => {}).unref())
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return (server.address() as AddressInfo).port
}

function load(given: object, env: NodeJS.ProcessEnv = {}, usesProxy = true) {
  const file = join(dir, 'kubeconfig')
  const cluster = { 'certificate-authority': 'pki/ca.crt', ...given }
  writeFileSync(file, JSON.stringify({ clusters: [{ name: 'c', cluster }] }))
  return loadKubeconfig({ file, env, usesProxy })
}

/** A proxy of both protocols that takes the login `a:p@`, and leads every name to one port. */
async function relay(socket: Socket, port: number): Promise<unknown> {
  const read = async () => ((await once(socket, 'data')) as [Buffer])[0].toString('latin1')
  const first = await read()
  if (first.startsWith('CONNECT ')) {
    if (!first.includes(`Basic ${btoa('a:p@')}`)) return socket.end('HTTP/1.1 407 No\r\n\r\n')
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
  } else {
    socket.write('\x05\x02')
    if ((await read()) !== '\x01\x01a\x02p@') return socket.end('\x01\x01')
    socket.write('\x01\0')
    if ((await read()) !== '\x05\x01\0\x03\x08api.test\x01\xbb') return socket.end()
    socket.write('\x05\0\0\x01\0\0\0\0\0\0')
  }
  return socket
    .pipe(
      connect(port, '127.0.0.1')
        .on('error', () => {})
        .unref(),
    )
    .pipe(socket)
}

await test('the API client tunnels through HTTP and SOCKS5 proxies and still verifies the server', async (t) => {
  const servers = [
    createSecureServer(tls, ({ authority }, out) => out.end(`{"host":"${authority}"}`)),
    createHttps(tls, ({ headers }, out) => out.end(`{"host":"${headers.host}"}`)),
  ]
  for (const port of await Promise.all(servers.map(listen))) {
    const proxy = await listen(createServer((socket) => void relay(socket, port)))
    const call = async (login: string, server = 'https://api.test') => {
      const access = await load({ server, 'proxy-url': `${login}@127.0.0.1:${proxy}` })
      return httpClient({ ...access, name: 'test' }).call('GET', '/version')
    }
    t.strictSame(await call('http://a:p%40'), { host: 'api.test' })
    t.strictSame(await call('socks5://a:p%40'), { host: 'api.test' })
    await t.rejects(call('http://a:p%40', 'https://other.test'), /other.test/)
    await t.rejects(call('http://a:x'), /the proxy [\d.:]+: it answered 407$/)
    await t.rejects(call('socks5://a:x'), /refused the login/)
    await t.rejects(call('socks5://a:p%40', 'https://other.test'), /closed the connection/)
  }
})

await test('HTTPS_PROXY and NO_PROXY select a proxy as they do for kubectl', async (t) => {
  const HTTPS_PROXY = 'proxy.test:3128'
  const cases: [host: string, exempt: string, isProxied: boolean][] = [
    ['a.b.test', '', true],
    ['a.b.test', 'c.test, B.test', false],
    ['ab.test', 'b.test', true],
    ['b.test', '.b.test', true],
    ['a.b.test', '*.b.test:443', false],
    ['b.test:6443', 'b.test:443', true],
    ['b.test', '*', false],
    ['192.0.2.1', '192.0.2.0/24', false],
    ['192.0.2.1', '192.0.2.2,192.0.2.0/99', true],
    ['127.0.0.2', '', false],
    ['[::1]', '', false],
    ['[2001:db8::1]', '[2001:db8::1]:443', false],
    ['[2001:db8::1]', '2001:db8::/32', false],
  ]
  for (const [host, NO_PROXY, isProxied] of cases) {
    const { proxy } = await load({ server: `https://${host}` }, { HTTPS_PROXY, NO_PROXY })
    t.equal(proxy, isProxied ? `http://${HTTPS_PROXY}` : undefined, `${host} with "${NO_PROXY}"`)
  }
  const server = 'https://b.test'
  t.equal((await load({ server }, { HTTPS_PROXY }, false)).proxy, undefined, 'not for components')
  await t.rejects(load({ server, 'proxy-url': 'ftp://a' }), /proxy-url must be/)
})
