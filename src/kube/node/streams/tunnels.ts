// Keeps an unused connection at each API server, so that the agent needs no open port.
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { request } from 'node:https'
import type { Socket } from 'node:net'
import { backoffMs, errorText, sleep, type BackoffDelays } from '../../../base/index.ts'
import { TUNNEL_PATH, TUNNEL_PROTOCOL } from '../../api/objects/node-tunnel.ts'
import type { ApiServerConnectionConfig } from '../../client/access.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import { accessAt } from '../../client/http/api-server-failover.ts'
import { trustOptions } from '../../client/http/http-transport.ts'

const RETRY: BackoffDelays = { firstMs: 250, maxMs: 10_000 }
/** After the refusal by a server that has no tunnels, until it is upgraded. */
const REFUSED_MS = 60_000
const CONNECT_MS = 15_000
/**
 * TCP probes keep the way through a NAT open, and find a server that has vanished. When the API's
 * address has moved, its new holder resets the first probe, and so gets a tunnel.
 */
const PROBE_AFTER_MS = 3000

type AgentTunnelDeps = Omit<KubeClientDeps, 'client'>

/** Returns the function that takes the servers' URLs. `serve` gets each connection that is used. */
export function keepTunnels(
  deps: AgentTunnelDeps,
  access: ApiServerConnectionConfig,
  serve: (socket: Socket) => void,
): (urls: readonly string[]) => void {
  const path = `${TUNNEL_PATH}?run=${randomUUID()}`
  const kept = new Map<string, AbortController>()
  const setServers = (urls: readonly string[]): void => {
    for (const [url, ending] of kept) if (!urls.includes(url) && kept.delete(url)) ending.abort()
    for (const url of urls) {
      if (kept.has(url) || deps.signal.aborted) continue
      const ending = new AbortController()
      kept.set(url, ending)
      void keepTunnel({ ...deps, signal: ending.signal }, accessAt(access, url), path, serve)
    }
  }
  deps.signal.addEventListener('abort', () => setServers([]), { once: true })
  return setServers
}

async function keepTunnel(
  { clock, random, log, signal }: AgentTunnelDeps,
  access: ApiServerConnectionConfig,
  path: string,
  serve: (socket: Socket) => void,
): Promise<void> {
  const pause = (ms: number): Promise<void> => sleep(clock, ms, signal).catch(() => undefined)
  for (let failures = 0; !signal.aborted;) {
    let socket: Socket | undefined
    try {
      socket = await open(access, path)
      failures = 0
      if (socket === undefined) {
        await pause(REFUSED_MS)
        continue
      }
      await once(socket, 'readable', { signal })
      if (socket.readableLength === 0) throw new Error('the server has closed it')
      serve(socket)
    } catch (error) {
      socket?.destroy()
      log.debug('no tunnel to an API server', { server: access.url, error: errorText(error) })
      await pause(backoffMs(RETRY, ++failures, random))
    }
  }
}

/** Undefined if the server has no tunnels. */
async function open(access: ApiServerConnectionConfig, path: string): Promise<Socket | undefined> {
  const { cert, key, ca = access.ca } = (await access.credentials?.get()) ?? {}
  const headers = { connection: 'Upgrade', upgrade: TUNNEL_PROTOCOL }
  const tls = { ...trustOptions({ ...access, ca }), cert, key }
  const sent = request(access.url, { ...tls, path, headers, agent: false, timeout: CONNECT_MS })
  return new Promise((resolve, reject) => {
    sent.on('error', reject).once('timeout', () => sent.destroy(new Error('it does not answer')))
    sent.once('response', ({ statusCode }) => {
      if (statusCode === 403 || statusCode === 404) resolve(undefined)
      else reject(new Error(`it has answered ${statusCode}`))
      sent.destroy()
    })
    sent.end().once('upgrade', (_, socket, head) => {
      socket.on('error', () => undefined).unshift(head)
      resolve(socket.setTimeout(0).setKeepAlive(true, PROBE_AFTER_MS))
    })
  })
}
