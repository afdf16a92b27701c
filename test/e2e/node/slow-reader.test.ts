import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import { createServer as createHttps, request } from 'node:https'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { Readable, type Duplex } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { mock } from 'node:test'
import { setTimeout as wait } from 'node:timers/promises'
import t, { test } from 'tap'
import { WebSocket } from 'ws'
import {
  dataFrames,
  endFrame,
  readSpdy,
  splitFrames,
} from '../../../src/kube/client/streams/spdy.ts'
import { acceptWebSocket } from '../../../src/kube/apiserver/connect/websocket.ts'
import type { ApiRequest } from '../../../src/kube/apiserver/http/message.ts'
import { ExecStatusGuard } from '../../../src/kube/client/streams/exec-status-guard.ts'
import { findProgram } from '../../../src/os/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import {
  listen,
  NODE_IP,
  PODS,
  runOf,
  startStreams,
} from '../../kube/node/streams/start-streams.ts'

const PING = Buffer.from('800300060000000400000001', 'hex')
const SYN_STREAM = 0x80_03_00_01
const UPGRADE = { connection: 'Upgrade', upgrade: 'SPDY/3.1' }
/** More than the sockets between the runtime and the client take at once. */
const OUTPUT_BYTES = 24 << 20

const rig = await startStreams(t)
const runtimes = createServer()
rig.node.runs = [runOf(0, 'running')]
rig.node.streamUrl = `http://127.0.0.1:${await listen(t, runtimes)}/token`

/** The two ends of an `exec` over SPDY, through the API server and the agent. */
async function openExec(): Promise<{ client: Duplex; runtime: Duplex }> {
  const url = `${rig.apiUrl}${PODS}/web/exec?command=cat&stdin=true&stdout=true`
  const sent = request(url, { ...rig.admin, method: 'POST', headers: UPGRADE, agent: false }).end()
  const [, runtime] = (await once(runtimes, 'upgrade')) as [IncomingMessage, Duplex]
  runtime.on('error', () => {})
  runtime.write('HTTP/1.1 101 Switching\r\nconnection: Upgrade\r\nupgrade: SPDY/3.1\r\n\r\n')
  const [, client, head] = (await once(sent, 'upgrade')) as [IncomingMessage, Duplex, Buffer]
  client.on('error', () => {}).unshift(head)
  return { client, runtime }
}

await test('a slow exec client that sends SPDY pings receives all of the output', async (t) => {
  const { client, runtime } = await openExec()
  const output = Buffer.alloc(OUTPUT_BYTES, 'keelson')
  // As containerd, which closes as soon as the kernel has taken the last byte.
  runtime.resume().end(output, () => runtime.destroy())
  let received = 0
  client.on('data', (chunk: Buffer) => {
    received += chunk.length
    if (client.writable) client.write(PING)
    client.pause()
    void wait(1).then(() => client.resume())
  })
  await new Promise((resolve) => client.once('close', resolve))
  t.equal(received, output.length)
})

await test('the exec relay forwards both stdin data and a delayed SPDY ping as whole frames', async (t) => {
  const { client, runtime } = await openExec()
  // The payload looks like a ping, and each header is split between two writes.
  const sent = Buffer.concat([PING, dataFrames(3, PING)])
  client.write(sent.subarray(0, 3))
  await wait(20)
  client.write(sent.subarray(3, PING.length + 5))
  await wait(20)
  client.write(sent.subarray(PING.length + 5))
  const events: Record<string, Buffer> = {}
  for await (const event of readSpdy(runtime)) {
    if (event.type === 'ping') events['ping'] = event.frame
    if (event.type === 'data') events['data'] = event.data
    if (Object.keys(events).length === 2) break
  }
  t.same(events, { ping: PING, data: PING })
  client.destroy()
})

await test('the server keeps a finished WebSocket open for a client that is minutes behind', async (t) => {
  const server = createServer()
  const socket = new WebSocket(`ws://127.0.0.1:${await listen(t, server)}`)
  socket.once('open', () => socket.pause())
  const [incoming, connection] = (await once(server, 'upgrade')) as [ApiRequest, Duplex]
  const { body } = acceptWebSocket(incoming, undefined, async () => Buffer.from('the status'))
  if (body.type !== 'takeover') throw new Error(`the response is of type ${body.type}`)
  mock.timers.enable({ apis: ['setTimeout'] })
  const served = body.run(connection)
  await Promise.all([once(connection, 'finish'), once(socket, 'open')])
  mock.timers.tick(300_000)
  mock.timers.reset()
  t.notOk(connection.destroyed, 'a ping would now be answered with a reset')
  socket.resume()
  await served
})

const V4_HEAD = [
  'HTTP/1.1 101 Switching Protocols',
  'Connection: Upgrade',
  'Upgrade: SPDY/3.1',
  'X-Stream-Protocol-Version: v4.channel.k8s.io\r\n\r\n',
].join('\r\n')
const SUCCESS = dataFrames(1, Buffer.from('{"status":"Success"}'))
const OUTPUT = dataFrames(3, Buffer.from('whole'))
const INCOMPLETE = 'the output may be incomplete'

await test('the exec relay adds a failure status only if a v4 stream ends without a status', async (t) => {
  const passed = async (head: string, ...frames: Buffer[]) => {
    const sent = Buffer.concat([Buffer.from(head), ...frames])
    const bytes = Readable.from([...sent].map((byte) => Buffer.of(byte)))
    const got = await buffer(bytes.pipe(new ExecStatusGuard()))
    return got.equals(sent) ? 'the same' : got.toString('latin1', head.length)
  }
  t.equal(await passed(V4_HEAD, OUTPUT, SUCCESS, endFrame(1), PING.subarray(0, 9)), 'the same')
  t.equal(await passed(V4_HEAD.replace('v4', 'v3'), OUTPUT, endFrame(1)), 'the same')
  t.equal(await passed(V4_HEAD.replace('101', '403'), Buffer.from('no')), 'the same')
  t.match(
    await passed(V4_HEAD, OUTPUT, OUTPUT.subarray(0, 10)),
    /^.{8}whole.{8}\{.*incomplete"\}$/s,
  )
  const ended = await passed(V4_HEAD, endFrame(1))
  t.ok(
    ended.endsWith(`incomplete"}${endFrame(1).toString('latin1')}`),
    'before the end of its stream',
  )
})

const skip = findProgram('kubectl') === undefined && 'kubectl is not on PATH'

await test('kubectl exec fails if the output stream is cut off', { skip }, async (t) => {
  const dir = temporaryDir(t)
  const data = (pem: string): string => Buffer.from(pem).toString('base64')
  const { ca, cert, key } = rig.admin
  const config = {
    clusters: [
      { name: 'c', cluster: { server: rig.apiUrl, 'certificate-authority-data': data(ca) } },
    ],
    users: [
      { name: 'u', user: { 'client-certificate-data': data(cert), 'client-key-data': data(key) } },
    ],
    contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
    'current-context': 'c',
  }
  writeFileSync(join(dir, 'config'), JSON.stringify(config))
  /** Runs kubectl against a runtime or a node that sends one line, and then calls `finish`. */
  const exec = async (
    server: typeof runtimes,
    finish: (socket: Socket) => void,
    overWs = false,
  ) => {
    const env = {
      PATH: process.env['PATH'],
      HOME: dir,
      KUBECTL_REMOTE_COMMAND_WEBSOCKETS: `${overWs}`,
    }
    const child = spawn('kubectl', ['--kubeconfig=config', 'exec', 'web', '--', 'cat'], {
      env,
      cwd: dir,
    })
    const ended = Promise.all([once(child, 'exit'), text(child.stderr)])
    const [, socket] = (await once(server, 'upgrade')) as [IncomingMessage, Socket]
    socket.on('error', () => {}).write(V4_HEAD)
    const replies = confirmations()
    let sent = Buffer.alloc(0)
    socket.on('data', (chunk: Buffer) => {
      sent = Buffer.concat([sent, chunk])
      for (const frame of splitFrames(sent)) {
        sent = sent.subarray(frame.length)
        if (frame.readUInt32BE(0) !== SYN_STREAM) continue
        socket.write(replies.shift() ?? '')
        if (replies.length === 0) socket.write(OUTPUT)
      }
    })
    await once(child.stdout, 'data')
    finish(socket)
    const [[code], err] = await ended
    return { code: code as number, err }
  }
  const failed = { code: 1, err: INCOMPLETE }
  t.same(await exec(runtimes, (socket) => socket.end(SUCCESS)), { code: 0, err: '' })
  t.match(await exec(runtimes, (socket) => socket.resetAndDestroy()), failed, 'by the runtime')
  t.match(
    await exec(runtimes, (socket) => socket.resetAndDestroy(), true),
    failed,
    'over WebSocket',
  )

  const node = createHttps(await rig.authority.issue({ name: 'system:node:n1', hosts: [NODE_IP] }))
  const route = `${NODE_IP}:10250`
  const agentPort = rig.egress.routes.get(route) ?? 0
  rig.egress.routes.set(route, await listen(t, node))
  t.teardown(() => void rig.egress.routes.set(route, agentPort))
  t.match(await exec(node, (socket) => socket.end(OUTPUT.subarray(0, 10))), failed, 'by the node')
})

await test('exec over WebSocket interleaves pongs with the output for clients that lag', async (t) => {
  const accepted = once(runtimes, 'upgrade') as Promise<[IncomingMessage, Duplex]>
  const url = `${PODS}/web/exec?command=cat&stdout=true`
  const { socket, closed } = await rig.webSocket(url, ['v5.channel.k8s.io'])
  let pongs = 0
  socket.on('pong', () => pongs++)
  const [, runtime] = await accepted
  const output = Array.from({ length: 32 }, () => dataFrames(3, Buffer.alloc(32 << 10)))
  runtime.on('error', () => {}).resume()
  runtime.end(Buffer.concat([Buffer.from(V4_HEAD), ...output, SUCCESS]))
  await closed
  t.equal(pongs, 8)
})

/** The replies to the streams 1, 3 and 5. Their headers are one zlib stream of stored blocks. */
function confirmations(): Buffer[] {
  return [1, 3, 5].map((id) => {
    const payload = `0000000${id}${id === 1 ? '78bbe3c6a7c2' : ''}000400fbff00000000000000ffff`
    const length = (payload.length / 2).toString(16).padStart(8, '0')
    return Buffer.from(`80030002${length}${payload}`, 'hex')
  })
}
