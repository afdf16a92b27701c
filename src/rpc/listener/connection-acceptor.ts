import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { parseEndpoint } from '../endpoint-url.ts'
import type { RpcServerOptions } from '../engine.ts'
import { listenAt, type BoundListener } from './listener.ts'
import { refuseWith, strangerRefusal } from './local-owner.ts'
import { sniff } from './sniff.ts'
import { addressOf, TlsAcceptor } from '../tls/tls-acceptor.ts'
import { servedEndpoint } from '../tls/options.ts'

/** The server options that concern accepting connections. */
export type AcceptorOptions = Pick<
  RpcServerOptions,
  'connectionsMax' | 'isOwnerOnly' | 'onHttp1' | 'onAcceptorEvent' | 'sharesPorts' | 'tls'
>

/** The open connections of all servers, which draw on one limit of descriptors. */
let accepted = 0

const LOOPBACK = /^(localhost|127(\.\d+){3}|::1)$/i

/** The transports that one address accepts. */
interface PlainOrTlsAcceptance {
  plain: boolean
  secure: boolean
}

/**
 * Accepts a server's connections on any number of addresses. It detects each connection's protocol,
 * so that plain, TLS, HTTP/1 and HTTP/2 clients can share a port.
 */
export class ConnectionAcceptor {
  readonly #options: AcceptorOptions
  readonly #accept: ((socket: Socket) => void) | undefined
  readonly #tls: TlsAcceptor | undefined
  readonly #listeners = new Set<BoundListener>()
  /** Keyed both by the requested address and by the bound one. */
  readonly #addresses = new Map<string, PlainOrTlsAcceptance & { readonly url: string }>()
  /** Sockets whose protocol is not known yet. */
  readonly #unknown = new Set<Socket>()
  #closed = false

  /**
   * `accept` receives HTTP/2 connections and `onHttp1` the others, paused and with their first
   * bytes put back. If one of the two is absent, the other receives all connections and reports the
   * mismatch. Throws RpcError `InvalidArgument` for an invalid certificate or key.
   */
  constructor(options: AcceptorOptions, accept?: (socket: Socket) => void) {
    const { onHttp1, tls } = options
    this.#options = options
    this.#accept = accept
    if (tls === undefined) return
    const protocols = [
      ...(accept === undefined ? [] : ['h2']),
      ...(onHttp1 === undefined ? [] : ['http/1.1']),
    ]
    const enter = (socket: TLSSocket): void => this.#enterSecure(socket)
    this.#tls = new TlsAcceptor(tls, protocols, enter, (event) => options.onAcceptorEvent?.(event))
  }

  /** See `RpcServer.listen`. */
  async listen(url: string): Promise<string> {
    const { tls, sharesPorts } = this.#options
    const { secure, ...place } = servedEndpoint(url, tls)
    if (secure) await this.#tls?.ready()
    const key = JSON.stringify(place)
    const known = this.#addresses.get(key)
    // Plain and TLS may share an address. Binding the same kind twice fails in the kernel.
    if (known !== undefined && !(secure ? known.secure : known.plain)) {
      known[secure ? 'secure' : 'plain'] = true
      return known.url.replace(/^(http|unix)s?:/, secure ? '$1s:' : '$1:')
    }
    const transports = { plain: !secure, secure }
    const isGuarded = place.type === 'tcp' && this.#guards(place.host, secure)
    const enter = (socket: Socket): void => {
      if (accepted >= (this.#options.connectionsMax ?? Infinity)) {
        return this.#refuse(socket, 'the connections are near the limit of open files')
      }
      accepted += 1
      socket.once('close', () => (accepted -= 1))
      if (isGuarded) void this.#enterIfOwner(socket, transports)
      else this.#enter(socket, transports)
    }
    const listener = await listenAt(url, enter, sharesPorts)
    if (this.#closed) listener.close()
    this.#listeners.add(listener)
    const { secure: _, ...bound } = parseEndpoint(listener.url)
    const opened = Object.assign(transports, { url: listener.url })
    for (const at of [place, bound]) this.#addresses.set(JSON.stringify(at), opened)
    return listener.url
  }

  /** Stops accepting. Connections that were handed over stay open. */
  close(): void {
    this.#closed = true
    for (const listener of this.#listeners) listener.close()
    for (const socket of this.#unknown) socket.destroy()
    this.#tls?.close()
  }

  #guards(host: string, isSecure: boolean): boolean {
    const { isOwnerOnly = false, tls } = this.#options
    if (isOwnerOnly !== 'loopback') return isOwnerOnly
    const asksForCertificate = isSecure && tls?.clientCertRequired === true
    return process.platform === 'linux' && LOOPBACK.test(host) && !asksForCertificate
  }

  async #enterIfOwner(socket: Socket, transports: PlainOrTlsAcceptance): Promise<void> {
    const peer = addressOf(socket.on('error', () => {}))
    const refusal = await strangerRefusal(socket)
    if (socket.destroyed) return
    if (refusal === undefined) return this.#enter(socket, transports)
    const { detail, hasLeft } = refusal
    sniff(socket, (protocol) => {
      const reason = "it is not the owner's"
      this.#options.onAcceptorEvent?.({ type: 'refused', peer, reason, detail, silent: hasLeft })
      if (protocol === 'tls') socket.destroy()
      else void refuseWith(socket, protocol === 'http2', detail)
    })
  }

  #enter(socket: Socket, { plain, secure }: PlainOrTlsAcceptance): void {
    if (this.#closed) return void socket.destroy()
    // OpenSSL itself refuses bytes that are not a handshake.
    if (!plain) return this.#tls?.enter(socket)
    this.#unknown.add(socket)
    socket.once('close', () => this.#unknown.delete(socket))
    sniff(socket, (protocol) => {
      this.#unknown.delete(socket)
      if (protocol !== 'tls') this.#serve(socket, protocol === 'http2')
      else if (secure) this.#tls?.enter(socket)
      else this.#refuse(socket, 'it speaks TLS, and this address does not')
    })
  }

  /**
   * ALPN decides the protocol. HTTP/2 requires it (RFC 9113, 3.2), so a client without ALPN, such
   * as many health checks, speaks HTTP/1.1.
   */
  #enterSecure(socket: TLSSocket): void {
    if (socket.alpnProtocol === 'h2' || this.#options.onHttp1 !== undefined) {
      this.#serve(socket, socket.alpnProtocol === 'h2')
    } else this.#refuse(socket, 'it does not offer HTTP/2')
  }

  #serve(socket: Socket, isHttp2: boolean): void {
    const { onHttp1 } = this.#options
    const serve = isHttp2 ? (this.#accept ?? onHttp1) : (onHttp1 ?? this.#accept)
    serve?.(socket)
  }

  #refuse(socket: Socket, reason: string): void {
    this.#options.onAcceptorEvent?.({
      type: 'refused',
      peer: addressOf(socket),
      reason,
      silent: false,
    })
    socket.destroy()
  }
}
