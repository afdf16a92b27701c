import { once } from 'node:events'
import { createServer as createHttp, type IncomingHttpHeaders } from 'node:http'
import { createServer as createHttp2 } from 'node:http2'
import type { AddressInfo, Server } from 'node:net'
import t, { type Test } from 'tap'
import type { HTTPGetAction, Probe } from '../../../src/kube/api/generated/core.ts'
import { runHandler, type HandlerTarget } from '../../../src/kube/node/probes/handlers.ts'
import { RuntimeDownError } from '../../../src/kube/node/runtime/start-error.ts'

const TIMES = { timeoutSeconds: 1, periodSeconds: 1, successThreshold: 1, failureThreshold: 1 }
const TARGET: HandlerTarget = {
  ip: '127.0.0.1',
  container: {},
  exec: async ([name]) => {
    if (name === 'down') throw new RuntimeDownError('no socket')
    if (name === 'missing') throw new Error('executable file not found')
    return { exitCode: name === 'true' ? 0 : 1, output: 'said' }
  },
}

function probe(action: Partial<Probe>, target = TARGET, ms = 20_000): Promise<string | undefined> {
  return runHandler(target, { ...TIMES, ...action }, ms)
}

async function listen(t: Test, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  return (server.address() as AddressInfo).port
}

t.test(
  'a command passes with the exit code 0, and a runtime that is down is no verdict',
  async (t) => {
    t.equal(await probe({ exec: { command: ['true'] } }), undefined)
    t.equal(await probe({ exec: { command: ['false'] } }), 'said')
    t.equal(await probe({ exec: { command: ['missing'] } }), 'executable file not found')
    await t.rejects(probe({ exec: { command: ['down'] } }), RuntimeDownError)
    const hook = await runHandler(TARGET, { exec: { command: ['false', 'x'] } }, 1000)
    t.equal(hook, "command 'false x' exited with 1: said")
  },
)

t.test('an HTTP probe judges the status, and follows only local redirects', async (t) => {
  let seen: IncomingHttpHeaders = {}
  const redirects: Record<string, string> = { '/near': '/500', '/loop': '/loop' }
  const server = createHttp(({ url = '', headers }, response) => {
    seen = headers
    const location = redirects[url]
    if (location !== undefined) response.writeHead(302, { location }).end()
    else if (url === '/endless') response.write(Buffer.alloc(100_000))
    else if (url !== '/silent') response.writeHead(Number(url.slice(1))).end()
  })
  const port = await listen(t, server)
  redirects['/far'] = `http://localhost:${port}/500`
  const ports = [{ name: 'web', containerPort: port, protocol: 'TCP' } as const]
  const target = { ...TARGET, container: { ports } }
  const get = (path: string, more: Partial<HTTPGetAction> = {}, ms?: number) => {
    return probe({ httpGet: { path, port: 'web', scheme: 'HTTP', ...more } }, target, ms)
  }
  const httpHeaders = [
    { name: 'Host', value: 'app.test' },
    { name: 'Accept', value: '' },
  ]
  t.equal(await get('204', { httpHeaders }), undefined)
  t.match(seen, { host: 'app.test', 'user-agent': /^kube-probe\/1\.\d+$/ })
  t.equal(seen.accept, undefined)
  t.equal(await get('/near'), 'HTTP probe failed with statuscode: 500')
  t.equal(await get('/far'), undefined)
  t.equal(await get('/endless'), undefined)
  t.match(await get('/loop'), 'stopped after 10 redirects')
  t.match(await get('/silent', {}, 50), 'context deadline exceeded')
  t.match(await get('/', { port: 'other' }), 'no port named "other"')
  t.equal(
    await runHandler(target, { httpGet: { path: '/500', port, scheme: 'HTTP' } }, 20_000),
    undefined,
  )
  t.equal(await probe({ tcpSocket: { port: 'web' } }, target), undefined)
  server.close()
  const refused = `dial tcp 127.0.0.1:${port}: connect: connection refused`
  t.equal(await probe({ tcpSocket: { port } }), refused)
  t.equal(await get('/200'), `Get "http://127.0.0.1:${port}/200": ${refused}`)
  t.match(await probe({ grpc: { port } }), refused)
})

t.test('a gRPC probe passes only if the service is serving', async (t) => {
  const server = createHttp2((request, response) => {
    request.once('data', (frame: Buffer) => {
      response.addTrailers({ 'grpc-status': frame.includes('absent') ? '12' : '0' })
      response.end(Buffer.from([0, 0, 0, 0, 2, 8, frame.includes('sick') ? 2 : 1]))
    })
  })
  const port = await listen(t, server)
  t.equal(await probe({ grpc: { port } }), undefined)
  t.match(await probe({ grpc: { port, service: 'sick' } }), 'responded with "NOT_SERVING"')
  t.match(await probe({ grpc: { port, service: 'absent' } }), 'does not implement')
})

t.test('network probes come from the local address that the target names', async (t) => {
  const peers: unknown[] = []
  const server = createHttp((_, response) => response.end())
  const port = await listen(
    t,
    server.on('connection', (socket) => peers.push(socket.remoteAddress)),
  )
  const target = { ...TARGET, localAddress: '127.0.0.2' }
  await probe({ tcpSocket: { port } }, target)
  await probe({ grpc: { port } }, target)
  await probe({ httpGet: { path: '/', port, scheme: 'HTTP' } }, target)
  t.same(peers, ['127.0.0.2', '127.0.0.2', '127.0.0.2'])
})
