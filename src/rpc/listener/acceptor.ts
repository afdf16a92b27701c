import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { parseEndpoint } from '../endpoint-url.ts'
import type { ServerOptions } from '../engine.ts'
import { listenAt, type Listener } from './listener.ts'
import { sniff } from './sniff.ts'
import { addressOf, TlsDoor } from '../tls/tls-acceptor.ts'
import { servedEndpoint } from '../tls/options.ts'

/** Of a server's options, those that are about coming in. */
export type DoorOptions = Pick<ServerOptions, 'onHttp1' | 'onDoor' | 'sharesPorts' | 'tls'>

/** What one address takes. */
interface Way {
  plain: boolean
  secure: boolean
}

/**
 * Where a server's connections come in, on any number of addresses, plain or over TLS: each is told
 * apart by what it speaks, so that all may share a port.
 */
export class FrontDoor {
  readonly #options: DoorOptions
  readonly #accept: ((socket: Socket) => void) | undefined
  readonly #tls: TlsDoor | undefined
  readonly #listeners = new Set<Listener>()
  /** By the address as it was asked for, and as it was bound. */
  readonly #ways = new Map<string, Way & { readonly url: string }>()
  /** Those that have not said what they speak. */
  readonly #unknown = new Set<Socket>()
  #closed = false

  /**
   * `accept` gets each HTTP/2 connection, as `onHttp1` gets its own: paused, with its first bytes
   * put back. Where one of them is left out, the other tells its clients so in its own way. Throws
   * RpcError `InvalidArgument` where the certificate or its key is of no use.
   */
  constructor(options: DoorOptions, accept?: (socket: Socket) => void) {
    const { onHttp1, tls } = options
    this.#options = options
    this.#accept = accept
    if (tls === undefined) return
    const protocols = [
      ...(accept === undefined ? [] : ['h2']),
      ...(onHttp1 === undefined ? [] : ['http/1.1']),
    ]
    const enter = (socket: TLSSocket): void => this.#enterSecure(socket)
    this.#tls = new TlsDoor(tls, protocols, enter, (event) => options.onDoor?.(event))
  }

  /** As `RpcServer.listen` says. */
  async listen(url: string): Promise<string> {
    const { tls, sharesPorts } = this.#options
    const { secure, ...place } = servedEndpoint(url, tls)
    if (secure) await this.#tls?.ready()
    const key = JSON.stringify(place)
    const known = this.#ways.get(key)
    // Both on one address; the same twice is refused by the system.
    if (known !== undefined && !(secure ? known.secure : known.plain)) {
      known[secure ? 'secure' : 'plain'] = true
      return known.url.replace(/^(http|unix)s?:/, secure ? '$1s:' : '$1:')
    }
    const way = { plain: !secure, secure }
    const listener = await listenAt(url, (socket) => this.#enter(socket, way), sharesPorts)
    if (this.#closed) listener.close()
    this.#listeners.add(listener)
    const { secure: _, ...bound } = parseEndpoint(listener.url)
    const opened = Object.assign(way, { url: listener.url })
    for (const at of [place, bound]) this.#ways.set(JSON.stringify(at), opened)
    return listener.url
  }

  /** Nobody comes in any more; who is in is not touched. */
  close(): void {
    this.#closed = true
    for (const listener of this.#listeners) listener.close()
    for (const socket of this.#unknown) socket.destroy()
    this.#tls?.close()
  }

  #enter(socket: Socket, { plain, secure }: Way): void {
    if (this.#closed) return void socket.destroy()
    // OpenSSL tells by itself what is no handshake.
    if (!plain) return this.#tls?.enter(socket)
    this.#unknown.add(socket)
    socket.once('close', () => this.#unknown.delete(socket))
    sniff(socket, (speech) => {
      this.#unknown.delete(socket)
      if (speech !== 'tls') this.#serve(socket, speech === 'http2')
      else if (secure) this.#tls?.enter(socket)
      else this.#refuse(socket, 'it speaks TLS, and this address does not')
    })
  }

  /**
   * What a client speaks has been agreed on in the handshake. HTTP/2 must be (RFC 9113, 3.2); who
   * says nothing there can only mean HTTP/1.1, as many a health check does.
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
    this.#options.onDoor?.({ type: 'refused', peer: addressOf(socket), reason, silent: false })
    socket.destroy()
  }
}
