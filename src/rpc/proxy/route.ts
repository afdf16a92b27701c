import { once } from 'node:events'
import type { OutgoingHttpHeaders } from 'node:http'
import type { RequestOptions } from 'node:https'
import type { Socket } from 'node:net'
import { connect, type ConnectionOptions } from 'node:tls'
import { connectToProxy, endpointOf, isHttpProxy, loginOf, openTunnel } from './tunnel.ts'

/** The options with which a request goes through a proxy, over a connection of its own. */
export async function throughProxy(
  proxyUrl: string,
  server: URL,
  options: RequestOptions,
): Promise<RequestOptions> {
  const proxy = new URL(proxyUrl)
  const isSecure = server.protocol === 'https:'
  const headers = (options.headers ?? {}) as OutgoingHttpHeaders
  const common = { ...options, agent: undefined, defaultPort: isSecure ? 443 : 80 }
  // Node applies `timeout` only to the sockets that it makes itself.
  const timed = (socket: Socket): Socket => socket.setTimeout(options.timeout ?? 0)
  // Proxies usually allow tunnels only to port 443, so plain HTTP is sent to them as Go sends it.
  if (!isSecure && isHttpProxy(proxy) && !('upgrade' in headers)) {
    const socket = await connectToProxy(proxy, server, options.signal, async () => {})
    const login = loginOf(proxy)
    return {
      ...common,
      path: server.origin + (options.path ?? server.pathname + server.search),
      headers: { ...headers, ...(login && { 'proxy-authorization': login }) },
      createConnection: () => timed(socket),
    }
  }
  const tunnel = await openTunnel(proxyUrl, server, options.signal)
  const socket = isSecure ? await handshake(tunnel, server, options) : tunnel
  return { ...common, createConnection: () => timed(socket) }
}

/**
 * Node fails a request with "socket hang up" if its socket has unread bytes when the request takes
 * it. A quick server's half of the handshake would be such bytes, so the handshake ends first.
 */
async function handshake(tunnel: Socket, server: URL, options: RequestOptions): Promise<Socket> {
  const { path: _path, signal, timeout = 0, ...tls } = options
  const socket = connect({ ...endpointOf(server), ...(tls as ConnectionOptions), socket: tunnel })
  const giveUp = (): void => void socket.destroy(new Error(`no traffic for ${timeout / 1000} s`))
  socket.setTimeout(timeout).once('timeout', giveUp)
  try {
    await once(socket, 'secureConnect', { signal })
    return socket.off('timeout', giveUp)
  } catch (error) {
    socket.destroy()
    throw error
  }
}
