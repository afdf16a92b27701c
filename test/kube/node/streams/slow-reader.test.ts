import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { request } from 'node:https'
import type { Duplex } from 'node:stream'
import { mock } from 'node:test'
import { setTimeout as wait } from 'node:timers/promises'
import t from 'tap'
import { WebSocket } from 'ws'
import { dataFrames, readSpdy } from '../../../../src/kube/apiserver/connect/spdy.ts'
import { acceptWebSocket } from '../../../../src/kube/apiserver/connect/websocket.ts'
import type { ApiRequest } from '../../../../src/kube/apiserver/http/message.ts'
import { listen, PODS, runOf, startStreams } from './streams-rig.ts'

const PING = Buffer.from('800300060000000400000001', 'hex')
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

await t.test('a slow reader that pings gets all of the output', async (t) => {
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

await t.test('input passes a held ping, which follows between two frames', async (t) => {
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

await t.test('a WebSocket stays open for a reader that is minutes behind', async (t) => {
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
