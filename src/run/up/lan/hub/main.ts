// The hub's program. It runs in the LAN's network namespace, creates sockets there and hands them
// to its parent. A socket stays in the namespace in which it was made.
import { createSocket, type Socket as UdpSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'
import type { HubReply, HubRequest, SocketOrder } from './messages.ts'

const CONNECT_TIMEOUT_MS = 10_000

async function create(order: SocketOrder): Promise<Server | Socket | UdpSocket> {
  if (order.kind === 'udp') {
    const socket = createSocket(order.type).bind()
    await once(socket, 'listening')
    return socket
  }
  const { host, port } = order
  if (order.kind === 'listen') {
    // A client that comes before the hand-over must try again.
    const server = createServer((early) => early.resetAndDestroy()).listen({ host, port })
    await once(server, 'listening')
    return server
  }
  // Paused, so that a server's greeting stays in the kernel for the parent to read.
  const socket = connect({ host, port, noDelay: true }).pause()
  socket.setTimeout(CONNECT_TIMEOUT_MS, () => {
    socket.destroy(new Error(`connect ETIMEDOUT ${host}:${port}`))
  })
  await once(socket, 'connect')
  return socket.setTimeout(0)
}

async function answer({ id, ...order }: HubRequest): Promise<void> {
  try {
    const socket = await create(order)
    // Node.js closes this process's copy of a connection by itself.
    process.send?.({ id } satisfies HubReply, socket, {}, () => 'close' in socket && socket.close())
  } catch (error) {
    process.send?.({ id, error: (error as Error).message } satisfies HubReply)
  }
}

process.on('message', (request: HubRequest) => void answer(request))
process.on('disconnect', () => process.exit())
