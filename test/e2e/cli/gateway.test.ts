import { createServer, connect, type Server } from 'node:net'
import { test, type Test } from 'tap'
import { SILENT_LOG, type LogFields } from '../../../src/base/index.ts'
import { TcpGateway, type GatewayTcpAddress } from '../../../src/store/gateway/tcp-gateway.ts'
import { ManualClock } from '../../harness/manual-clock.ts'
import { keelson } from '../../harness/run-keelson.ts'

// One address before several members.

const HOST = '127.0.0.1'

/** Answers each connection with its name and what it was sent. */
async function echo(
  t: Test,
  name: string,
  port = 0,
): Promise<GatewayTcpAddress & { readonly server: Server }> {
  const server = createServer((socket) => {
    socket.on('error', () => {})
    socket.on('data', (data) => socket.write(`${name}:${data.toString()}`))
  })
  await new Promise<void>((resolve) => {
    server.listen(port, HOST, resolve)
  })
  t.teardown(() => server.close())
  const address = server.address()
  return { host: HOST, port: typeof address === 'object' && address ? address.port : 0, server }
}

/** What comes back for a word; empty when the connection ends first. */
function ask(port: number, word: string): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect({ port, host: HOST }, () => void socket.write(word))
    socket.on('error', () => {})
    socket.once('data', (data) => {
      resolve(data.toString())
      socket.destroy()
    })
    socket.once('close', () => resolve(''))
  })
}

test('the TCP gateway uses members round-robin and skips one that is down', async (t) => {
  const a = await echo(t, 'a')
  const b = await echo(t, 'b')
  const clock = new ManualClock()
  const away: string[] = []
  const log = {
    ...SILENT_LOG,
    warn: (_: string, { port }: LogFields = {}) => void away.push(String(port)),
  }
  const gateway = new TcpGateway([a, b], 60_000, clock, log)
  const port = await gateway.listen({ host: HOST, port: 0 })
  t.teardown(() => gateway.close())
  const four = async (): Promise<string> => {
    const answers: string[] = []
    for (let at = 0; at < 4; at++) answers.push(await ask(port, 'x'))
    return answers.join(' ')
  }
  t.equal(await four(), 'a:x b:x a:x b:x')
  b.server.close()
  t.equal(await four(), 'a:x a:x a:x a:x')
  t.same(away, [String(b.port)], 'it is not asked again at once')
  await echo(t, 'b2', b.port)
  t.equal(await four(), 'a:x a:x a:x a:x', 'nor found to be back')
  clock.advance(60_000)
  t.equal(await four(), 'a:x b2:x a:x b2:x')
  a.server.close()
})

test('the TCP gateway closes connections while no member is up, and recovers at once', async (t) => {
  const a = await echo(t, 'a')
  a.server.close()
  const gateway = new TcpGateway([a], 60_000, new ManualClock(), SILENT_LOG)
  const port = await gateway.listen({ host: HOST, port: 0 })
  t.teardown(() => gateway.close())
  t.equal(await ask(port, 'x'), '')
  await echo(t, 'back', a.port)
  t.equal(await ask(port, 'x'), 'back:x', 'who is away is still better than nobody')
})

test('the gateway command rejects invalid endpoints and subcommands', async (t) => {
  const cases: readonly (readonly [string, number, RegExp])[] = [
    [
      'server gateway start --endpoints=localhost:1 --listen-addr 127.0.0.1:1',
      1,
      /localhost:1, which/,
    ],
    ['gateway --endpoints=nowhere', 2, /want host:port/],
    ['gateway stop', 2, /want start, or nothing/],
  ]
  for (const [line, code, err] of cases)
    t.match(await keelson(t, line.split(' ')), { code, err }, line)
})
