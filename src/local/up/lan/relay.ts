import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import { isIP, type Socket } from 'node:net'
import { errorText } from '../../../base/index.ts'
import { openSocketPath, pipeBothWays } from '../../../rpc/index.ts'

/** Copies bytes both ways. The end of one direction leaves the other open. */
export function splice(one: Socket, other: Socket): void {
  for (const socket of [one, other]) socket.setNoDelay(true).allowHalfOpen = true
  void pipeBothWays(one, other)
}

/**
 * Serves HTTP CONNECT on a unix socket, as kube-apiserver's egress selector expects. Resolves with
 * the function that closes it.
 */
export async function serveEgress(
  path: string,
  connect: (ip: string, port: number) => Promise<Socket>,
): Promise<() => void> {
  const tunnel = async (target: string, near: Socket, head: Buffer): Promise<void> => {
    near.on('error', () => undefined)
    const [, ipv6, ip = ipv6 ?? '', port] = /^(?:\[(.*)\]|([^:]*)):(\d+)$/.exec(target) ?? []
    if (isIP(ip) === 0) return refuse(near, 400, 'the target must be IP:PORT')
    try {
      const far = await connect(ip, Number(port))
      near.write('HTTP/1.1 200 OK\r\n\r\n')
      far.write(head)
      splice(near, far)
    } catch (error) {
      refuse(near, 502, errorText(error))
    }
  }
  const server = createServer({ connectionsCheckingInterval: 600_000 }, (_request, response) => {
    response.writeHead(405, { allow: 'CONNECT' }).end()
  })
  server.on('connect', ({ url = '' }, near: Socket, head: Buffer) => void tunnel(url, near, head))
  const place = openSocketPath(path)
  await rm(path, { force: true })
  await once(server.listen(place.path), 'listening')
  // An accept error, such as EMFILE, loses one connection and must not end the server.
  server.on('error', () => undefined)
  return () => {
    server.close()
    place.close()
  }
}

/** The cause is the reason phrase, because clients of a proxy show that and drop the body. */
function refuse(socket: Socket, status: number, cause: string): void {
  socket.write(`HTTP/1.1 ${status} ${cause.replaceAll(/\s+/g, ' ')}\r\nContent-Length: 0\r\n\r\n`)
  socket.destroySoon()
}
