import { createSocket, type Socket as UdpSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, isIPv6, type Server, type Socket } from 'node:net'
import { errorText, ThrottledLog, type Clock } from '../../../base/index.ts'
import type { DnsDeps } from './dns-forwarder.ts'
import type { DnsResponder } from './responder.ts'
import { framed, framesOf } from './wire.ts'

type DnsRespondFunction = DnsResponder['respond']

const CONNECTIONS_MAX = 256
const IDLE_MS = 10_000

/** Serves DNS over UDP and TCP. Port 0 stands for a free one. */
export async function listen(
  deps: DnsDeps,
  address: string,
  port: number,
  responder: DnsResponder,
): Promise<{ readonly port: number; readonly close: () => void }> {
  const log = new ThrottledLog(deps.clock, deps.log)
  const onError = (error: unknown): undefined => {
    log.warn('cannot answer a DNS query', { error: errorText(error) })
  }
  const respond: DnsRespondFunction = (...query) => responder.respond(...query).catch(onError)
  const connections = new Set<Socket>()
  const udp = udpServer(address, respond, onError)
  const tcp = tcpServer(respond, connections, deps.clock)
  const close = (): void => {
    udp.close()
    tcp.close()
    for (const socket of connections) socket.destroy()
  }
  try {
    await once(udp.bind(port, address), 'listening')
    await once(tcp.listen(udp.address().port, address), 'listening')
  } catch (error) {
    close()
    throw error
  }
  udp.on('error', onError)
  tcp.on('error', onError)
  return { port: udp.address().port, close }
}

function udpServer(
  own: string,
  respond: DnsRespondFunction,
  onError: (error: unknown) => void,
): UdpSocket {
  const socket = createSocket(isIPv6(own) ? 'udp6' : 'udp4')
  return socket.on('message', (message, { port, address }) => {
    respond(message, 'udp', address)
      .then((response) => response && socket.send(response, port, address))
      .catch(onError)
  })
}

/** At the limit the oldest connection is closed, so that idle clients cannot lock others out. */
function tcpServer(respond: DnsRespondFunction, connections: Set<Socket>, clock: Clock): Server {
  return createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    const [oldest] = connections
    if (oldest !== undefined && connections.size >= CONNECTIONS_MAX) {
      connections.delete(oldest)
      oldest.destroy()
    }
    connections.add(socket)
    // A broken connection concerns only its client.
    void serveConnection(socket, respond, clock)
      .catch(() => undefined)
      .then(() => connections.delete(socket.destroy()))
  })
}

/** Answers one query at a time, and reads the next only when the client has taken the response. */
async function serveConnection(
  socket: Socket,
  respond: DnsRespondFunction,
  clock: Clock,
): Promise<void> {
  let idle = clock.after(IDLE_MS, () => socket.destroy())
  try {
    for await (const message of framesOf(socket)) {
      idle.cancel()
      idle = clock.after(IDLE_MS, () => socket.destroy())
      const response = await respond(message, 'tcp', socket.remoteAddress)
      if (response === undefined) return
      await new Promise((resolve) => socket.write(framed(response), resolve))
    }
  } finally {
    idle.cancel()
  }
}
