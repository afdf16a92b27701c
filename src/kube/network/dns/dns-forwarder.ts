import { createSocket } from 'node:dgram'
import { connect, isIPv6 } from 'node:net'
import { ThrottledLog } from '../../../base/index.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import { DnsResponseCache } from './dns-response-cache.ts'
import { RCODE } from './resolve.ts'
import { framed, framesOf, isResponseTo, rcodeOf, type DnsTransport } from './wire.ts'

/** A server needs no API. */
export type DnsDeps = Omit<KubeClientDeps, 'client'>

interface DnsUpstreamServer {
  readonly host: string
  readonly port: number
}

/** Sends a query, and reports each message that arrives, or a failure. Returns how to close. */
type DnsQuerySender = (
  server: DnsUpstreamServer,
  query: Buffer,
  report: (message?: Buffer) => void,
) => () => void

/** Three tries end before the five seconds after which a stub resolver gives up. */
const TRY_MS = 1500
const TRIES = 3
const IN_FLIGHT_MAX = 512

/** Relays queries to DNS servers, and caches. Each try has a new port and a random id. */
export class DnsForwarder {
  readonly #deps: DnsDeps
  readonly #servers: readonly DnsUpstreamServer[]
  readonly #log: ThrottledLog
  readonly #cache: DnsResponseCache
  /** The server that answered last. It is asked first. */
  #preferred = 0
  #inFlight = 0

  /** A server is `IP`, `IPv4:PORT` or `[IPv6]:PORT`. */
  constructor(deps: DnsDeps, servers: readonly string[]) {
    this.#deps = deps
    this.#servers = servers.map(parseServer)
    this.#log = new ThrottledLog(deps.clock, deps.log)
    this.#cache = new DnsResponseCache(deps.clock)
  }

  /** An upstream server's response, or else the response code that the client should get. */
  async forward(query: Buffer, transport: DnsTransport): Promise<Buffer | number> {
    // Not SERVFAIL, on which musl waits out its timeout and then skips the other search domains.
    if (this.#servers.length === 0) return RCODE.NXDOMAIN
    const known = this.#cache.get(query, transport)
    if (known !== undefined) return known
    if (this.#inFlight >= IN_FLIGHT_MAX) return RCODE.REFUSED
    this.#inFlight++
    try {
      const response = await this.#firstResponse(query, transport)
      if (response === undefined) return RCODE.SERVFAIL
      response.writeUInt16BE(query.readUInt16BE(0), 0)
      this.#cache.set(query, transport, response)
      return response
    } finally {
      this.#inFlight--
    }
  }

  async #firstResponse(query: Buffer, transport: DnsTransport): Promise<Buffer | undefined> {
    const all = [...this.#servers.entries()]
    const order = [...all.slice(this.#preferred), ...all, ...all, ...all].slice(0, TRIES)
    const refusals = new Map<DnsUpstreamServer, Buffer>()
    for (const [at, server] of order) {
      if (refusals.has(server)) continue
      const response = await this.#ask(server, query, transport === 'udp' ? sendUdp : sendTcp)
      if (response === undefined) {
        this.#log.warn('an upstream DNS server did not answer', { server: server.host })
      } else if (rcodeOf(response) === RCODE.SERVFAIL || rcodeOf(response) === RCODE.REFUSED) {
        refusals.set(server, response)
      } else {
        this.#preferred = at
        return response
      }
    }
    return [...refusals.values()][0]
  }

  async #ask(
    server: DnsUpstreamServer,
    original: Buffer,
    send: DnsQuerySender,
  ): Promise<Buffer | undefined> {
    const { clock, random } = this.#deps
    const query = Buffer.from(original)
    query.writeUInt16BE(random.below(0x10000), 0)
    const { promise, resolve } = Promise.withResolvers<Buffer | undefined>()
    const close = send(server, query, (message) => {
      if (message === undefined || isResponseTo(query, message)) resolve(message)
    })
    const timer = clock.after(TRY_MS, () => resolve(undefined))
    const response = await promise
    timer.cancel()
    close()
    return response
  }
}

/** The socket is connected, so the kernel drops what other addresses send to it. */
const sendUdp: DnsQuerySender = ({ host, port }, query, report) => {
  const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4')
  socket.on('message', report).on('error', () => report())
  socket.once('connect', () => socket.send(query)).connect(port, host)
  return () => socket.close()
}

const sendTcp: DnsQuerySender = (server, query, report) => {
  const socket = connect(server)
  socket.write(framed(query))
  const read = async (): Promise<void> => {
    for await (const message of framesOf(socket)) report(message)
  }
  const end = (): void => report()
  read().then(end, end)
  return () => socket.destroy()
}

function parseServer(text: string): DnsUpstreamServer {
  const [, host = text, port = 53] = isIPv6(text) ? [] : (/^\[?(.*?)\]?:(\d+)$/.exec(text) ?? [])
  return { host, port: Number(port) }
}
