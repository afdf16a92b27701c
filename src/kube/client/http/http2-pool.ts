import { once } from 'node:events'
import { connect, type ConnectionOptions } from 'node:tls'
import { endpointOf, openTunnel } from '../../../rpc/index.ts'
import { TransportError, type TransportRequest, type TransportResponse } from '../transport.ts'
import { Http2Connection } from './http2-connection.ts'

/** A TCP connect and a TLS handshake may take two ping intervals, and at least this long. */
const CONNECT_LEAST_MS = 5000
/** How often a request is sent that the server turns away unprocessed, as when it shuts down. */
const ATTEMPTS_MAX = 3

/**
 * The HTTP/2 connections to one server with one client certificate. There is one, unless more
 * requests are open than the server allows on a connection.
 */
export class Http2Pool {
  readonly #url: URL
  readonly #tls: ConnectionOptions
  readonly #pingMs: number
  readonly #proxy: string | undefined
  #connections: readonly Http2Connection[] = []
  /** The attempt that all waiting requests share. */
  #connecting: Promise<void> | undefined
  #isOffered = true

  constructor(url: URL, tls: ConnectionOptions, pingMs: number, proxy?: string) {
    this.#proxy = proxy
    this.#url = url
    this.#tls = tls
    this.#pingMs = pingMs
  }

  /** Resolves with undefined, and sends nothing, if the server does not offer HTTP/2. */
  async send(request: TransportRequest): Promise<TransportResponse | undefined> {
    for (let attempts = 0; this.#isOffered;) {
      request.signal.throwIfAborted()
      const connection = this.#connections.find(({ isOpen, hasRoom }) => isOpen && hasRoom)
      if (connection === undefined) {
        this.#connecting ??= this.#connect().finally(() => (this.#connecting = undefined))
        await awaitUnlessAborted(this.#connecting, request.signal)
        continue
      }
      const response = await connection.send(request)
      if (response !== undefined) return response
      if (++attempts === ATTEMPTS_MAX) throw refused()
    }
    return undefined
  }

  async #connect(): Promise<void> {
    const socket = connect({
      ...endpointOf(this.#url),
      ...(this.#proxy && { socket: await openTunnel(this.#proxy, this.#url) }),
      ...this.#tls,
      ALPNProtocols: ['h2', 'http/1.1'],
    })
    const giveUp = (): void => {
      socket.destroy(new TransportError('ETIMEDOUT', `cannot connect to ${this.#url.host} in time`))
    }
    const timer = setTimeout(giveUp, Math.max(2 * this.#pingMs, CONNECT_LEAST_MS)).unref()
    socket.unref()
    try {
      await once(socket.setNoDelay().setKeepAlive(true, this.#pingMs), 'secureConnect')
      this.#isOffered = socket.alpnProtocol === 'h2'
      if (!this.#isOffered) return void socket.on('error', () => {}).destroy()
      const connection = new Http2Connection(this.#url, socket, this.#pingMs)
      await connection.ready
      // Otherwise the waiting requests would connect again and again without a pause.
      if (!connection.isOpen || !connection.hasRoom) throw refused()
      this.#connections = [...this.#connections.filter(({ isOpen }) => isOpen), connection]
    } finally {
      clearTimeout(timer)
    }
  }
}

/**
 * An attempt outlives a request that gives up, since the next one may need it. So it is the waiting
 * request that keeps the process alive, and a command can end although a server is frozen.
 */
async function awaitUnlessAborted(attempt: Promise<void>, signal: AbortSignal): Promise<void> {
  const ended = Promise.withResolvers<void>()
  const onAbort = (): void => ended.resolve()
  const keepAlive = setInterval(() => {}, CONNECT_LEAST_MS)
  signal.addEventListener('abort', onAbort)
  try {
    await Promise.race([attempt, ended.promise])
  } finally {
    signal.removeEventListener('abort', onAbort)
    clearInterval(keepAlive)
  }
}

function refused(): TransportError {
  return new TransportError('ECONNRESET', 'the server accepts no requests on its connection')
}
