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
  const socket = await openTunnel(proxyUrl, server, options.signal)
  const { path: _path, signal: _signal, ...tls } = options
  const secured = (): Socket =>
    connect({ ...endpointOf(server), ...(tls as ConnectionOptions), socket })
  return { ...common, createConnection: () => timed(isSecure ? secured() : socket) }
}
