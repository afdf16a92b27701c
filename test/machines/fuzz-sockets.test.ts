import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'
import { test, type Test } from 'tap'
import { SILENT_LOG } from '../../src/base/index.ts'
import { serveControlSocket } from '../../src/local/up/control/control-socket.ts'
import { serveDebugSocket, switchable } from '../../src/store/member/index.ts'
import { ConnectionAcceptor } from '../../src/rpc/index.ts'
import type { LocalCluster } from '../../src/store/process/local-cluster/index.ts'
import { temporaryDir } from '../harness/processes.ts'
import { MemoryLog } from '../store/raft/core/memory-log.ts'
import { makeCertificates } from '../harness/certificates.ts'
import { network } from '../store/raft/transport/test-members.ts'
import { fuzz, inputsAt, mutated, pick, random } from '../harness/fuzzing.ts'

// What listens on real sockets and speaks a language of its own: the unix sockets of a member and
// of `keelson up`, and TLS before anybody is let in.

/** So many connections share the turns of the event loop. */
const AT_ONCE = 20

/** Throws bytes at an address; answers what came back once the other side has hung up, or soon. */
function thrown(path: string, bytes: Buffer): Promise<string> {
  const leaves = random.below(8) === 0
  return new Promise((resolve) => {
    let heard = ''
    const socket = connect(path, () => {
      if (leaves) socket.destroy()
      else socket.end(bytes)
    })
    socket.on('data', (more) => (heard += more.toString('latin1')))
    socket.on('error', () => {})
    socket.once('close', () => resolve(heard))
  })
}

/** All inputs at one address; some must be answered so. */
async function judge(t: Test, path: string, corpus: readonly Buffer[], answer: RegExp) {
  let answered = 0
  const one = async (): Promise<void> => {
    const bytes = random.below(4) === 0 ? pick(corpus) : mutated(corpus)
    if (answer.test(await thrown(path, bytes))) answered += 1
  }
  const { slowest, grown } = await fuzz(inputsAt(100) / AT_ONCE, async () => {
    await Promise.all(Array.from({ length: AT_ONCE }, one))
  })
  t.ok(answered > 0, `${answered} were answered`)
  t.ok(slowest < 2000, `the slowest took ${slowest.toFixed(1)} ms`)
  t.ok(grown < 20 * 1024 * 1024, `${grown} bytes more`)
}

const lines = (commands: readonly string[]): readonly Buffer[] =>
  commands.map((command) => Buffer.from(`${JSON.stringify({ command, member: 'm1' })}\n`))

void test("a member's debug socket handles fuzzed input in bounded time and memory", async (t) => {
  const path = join(temporaryDir(t), 'debug.sock')
  const data = new Uint8Array(100)
  const entries = [1, 2, 3].map((index) => ({ type: 'normal', index, term: 1, data }) as const)
  const raftLog = new MemoryLog({ term: 1, vote: 0n, commit: 3 }, entries)
  const target = { raftLog, commit: () => 3, network: switchable(network) }
  const server = await serveDebugSocket(path, target, SILENT_LOG)
  // The heap is left out: it takes a second.
  const corpus = [...lines(['log', 'isolate', 'heal', 'none']), Buffer.alloc(10_000, 'x')]
  await judge(t, path, corpus, /^\{.*\}\n$/s)
  await server.close()
})

void test('the control socket of keelson up handles fuzzed input in bounded time and memory', async (t) => {
  let launched = 0
  const member = {
    spec: { name: 'm1' },
    launch: async () => (launched += 1),
    ready: async () => {},
  }
  const dir = temporaryDir(t)
  const server = await serveControlSocket({
    dir,
    members: [member],
  } as unknown as LocalCluster)
  // `stop` would end this very process.
  await judge(t, join(dir, 'control.sock'), lines(['start', 'none']), /"ok":/)
  t.ok(launched > 0)
  await server.close()
})

/** What a client says first. */
async function clientHello(): Promise<Buffer> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connectTls({ port: (server.address() as AddressInfo).port, host: '127.0.0.1' })
  client.on('error', () => {})
  const [socket] = (await once(server, 'connection')) as [Socket]
  const [hello] = (await once(socket, 'data')) as [Buffer]
  client.destroy()
  server.close()
  return hello
}

void test('the TLS listener handles fuzzed handshakes in bounded time and memory', async (t) => {
  const { server: files } = await makeCertificates()
  const hello = await clientHello()
  const acceptor = new ConnectionAcceptor({ tls: files, onAcceptorEvent: () => {} }, (socket) =>
    socket.destroy(),
  )
  // A port would be taken for a minute after each of them.
  const path = join(temporaryDir(t), 'tls.sock')
  await acceptor.listen(`unixs://${path}`)
  const plain = [Buffer.from('GET / HTTP/1.1\r\n\r\n'), Buffer.from('PRI * HTTP/2.0\r\n\r\n')]
  // An alert, or a handshake.
  // eslint-disable-next-line no-control-regex
  await judge(t, path, [hello, hello, hello, ...plain], /^[\x15\x16]\x03/)
  acceptor.close()
})
