import { createSocket, type Socket as UdpSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, isIPv6, type Server, type Socket } from 'node:net'
import { aborted, errorText, ThrottledLog, type Clock } from '../../../base/index.ts'
import { ConfigMap } from '../../api/generated/core.ts'
import { KUBE_DNS } from '../../api/objects/cluster-dns.ts'
import { narrowed, type KubeDeps } from '../../client/cache/informers.ts'
import { EventRecorder, warning } from '../../client/events.ts'
import { hostAddresses, runProgram } from '../../../os/index.ts'
import type { NetworkDeps } from '../host/host-watch.ts'
import { Responder } from './responder.ts'
import { dnsSettingsOf } from './settings.ts'
import { framed, framesOf, type Transport } from './wire.ts'

/** Options of {@link runClusterDns}. */
export interface ClusterDnsOptions {
  /** It is added to the node's loopback device if the node lacks it. */
  readonly address: string
  /** 53 by default. */
  readonly port?: number | undefined
  /** Such as `cluster.local`. */
  readonly domain: string
  /** The servers for all other names, as `IP` or `IP:PORT`. */
  readonly upstreams: readonly string[]
}

type Respond = (message: Buffer, transport: Transport) => Promise<Buffer | undefined>

const CONNECTIONS_MAX = 256
const IDLE_MS = 10_000
const SETTINGS = narrowed(ConfigMap, {
  namespace: KUBE_DNS.namespace,
  fieldSelector: `metadata.name=${KUBE_DNS.name}`,
})

/** Serves the cluster's DNS over UDP and TCP until the signal aborts. */
export async function runClusterDns(deps: KubeDeps, options: ClusterDnsOptions): Promise<void> {
  const { address, port = 53 } = options
  const domain = options.domain.toLowerCase().replace(/\.$/, '')
  const responder = new Responder(deps, { address, port, domain }, options.upstreams)
  followSettings(deps, responder)
  const log = new ThrottledLog(deps.clock, deps.log)
  const onError = (error: unknown): undefined => {
    log.warn('cannot answer a DNS query', { error: errorText(error) })
  }
  const respond: Respond = (message, transport) =>
    responder.respond(message, transport).catch(onError)
  await addAddress(address)
  const connections = new Set<Socket>()
  const udp = udpServer(address, respond, onError)
  const tcp = tcpServer(respond, connections, deps.clock)
  try {
    await once(udp.bind(port, address), 'listening')
    await once(tcp.listen(port, address), 'listening')
    udp.on('error', onError)
    tcp.on('error', onError)
    await aborted(deps.signal).catch(() => undefined)
  } finally {
    udp.close()
    tcp.close()
    for (const socket of connections) socket.destroy()
  }
}

function followSettings(deps: KubeDeps, responder: Responder): void {
  const events = new EventRecorder(deps, { component: 'kube-dns' })
  deps.informers.of(SETTINGS).subscribe((now) => {
    const settings = dnsSettingsOf(now?.data)
    responder.configure(settings)
    if (now === undefined || settings.problems.length === 0) return
    events.record(now, warning('InvalidSettings', `Left out: ${settings.problems.join('; ')}`))
  })
}

/** Puts the server's address back when it is removed, until the signal aborts. */
export function keepDnsAddress(deps: NetworkDeps, address: string): void {
  const requestSync = deps.host.syncOnDemand("the address of the node's DNS", async () => {
    if (await addAddress(address)) deps.host.reportRestored([`address ${address}`])
  })
  deps.host.watchLinks((event) => event.includes(` ${address}/`), requestSync)
}

/** Resolves with whether the node lacked the address. */
async function addAddress(address: string): Promise<boolean> {
  if (hostAddresses().includes(address)) return false
  // The kernel must not pick it as the source of an outgoing packet. An IPv6 address has no scope
  // to choose, but is passed over once it is deprecated.
  const unpicked = isIPv6(address) ? ['nodad', 'preferred_lft', '0'] : ['scope', 'host']
  await runProgram(['ip', 'address', 'replace', address, 'dev', 'lo', ...unpicked])
  return true
}

function udpServer(own: string, respond: Respond, onError: (error: unknown) => void): UdpSocket {
  const socket = createSocket(isIPv6(own) ? 'udp6' : 'udp4')
  return socket.on('message', (message, { port, address }) => {
    respond(message, 'udp')
      .then((response) => response && socket.send(response, port, address))
      .catch(onError)
  })
}

/** At the limit the oldest connection is closed, so that idle clients cannot lock others out. */
function tcpServer(respond: Respond, connections: Set<Socket>, clock: Clock): Server {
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
async function serveConnection(socket: Socket, respond: Respond, clock: Clock): Promise<void> {
  let idle = clock.after(IDLE_MS, () => socket.destroy())
  try {
    for await (const message of framesOf(socket)) {
      idle.cancel()
      idle = clock.after(IDLE_MS, () => socket.destroy())
      const response = await respond(message, 'tcp')
      if (response === undefined) return
      await new Promise((resolve) => socket.write(framed(response), resolve))
    }
  } finally {
    idle.cancel()
  }
}
