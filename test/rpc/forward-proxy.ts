import { once } from 'node:events'
import { createServer, request, type IncomingMessage } from 'node:http'
import { connect, type AddressInfo, type Socket } from 'node:net'
import type { Test } from 'tap'

/** The URL of a proxy with its login, and what it was asked, such as `CONNECT a.test:443`. */
export interface ForwardProxy {
  readonly url: string
  readonly asked: string[]
}

/** A proxy on loopback that demands a login, and leads every name to one port of this host. */
export async function startForwardProxy(
  t: Test,
  port: number,
  host = '127.0.0.1',
): Promise<ForwardProxy> {
  const asked: string[] = []
  const admits = ({ method, url, headers }: IncomingMessage): boolean => {
    asked.push(`${method} ${url}`)
    return headers['proxy-authorization'] === `Basic ${btoa('user:p@ss')}`
  }
  const server = createServer((incoming, response) => {
    if (!admits(incoming)) return void response.writeHead(407).end()
    const { method, headers, url = '' } = incoming
    const path = url.replace(/^http:\/\/[^/]+/, '')
    const sent = request({ host, port, method, path, headers, agent: false }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
    )
    incoming.pipe(sent.on('error', () => response.destroy()))
  })
  server.on('connect', (incoming: IncomingMessage, near: Socket) => {
    near.on('error', () => {}).unref()
    if (!admits(incoming)) return void near.end('HTTP/1.1 407 No\r\n\r\n')
    const far = connect(port, host).on('error', () => near.destroy())
    near.write('HTTP/1.1 200 OK\r\n\r\n')
    near.pipe(far.unref()).pipe(near)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return { url: `http://user:p%40ss@127.0.0.1:${(server.address() as AddressInfo).port}`, asked }
}

/** Sets variables of this process, and so of its children, until the test ends. */
export function setVariables(t: Test, variables: Readonly<Record<string, string>>): void {
  const before = { ...process.env }
  Object.assign(process.env, variables)
  t.teardown(() => {
    for (const name of Object.keys(variables)) delete process.env[name]
    Object.assign(process.env, before)
  })
}
