import type { X509Certificate } from 'node:crypto'
import type { TLSSocket } from 'node:tls'
import { reachesAnchor } from './chain-rules.ts'
import { anchorsIn, clientChainOf } from './trust.ts'

/** OpenSSL's code, or the words that `verifyClients` makes of it. */
const UNTIMELY = /^cert.(not.yet.valid|has.expired)$/i
const UNTIMELY_MS = 10_000

/** A server's open TLS connections. A handshake checks a client once, and its access may end. */
export class OpenTlsConnections {
  readonly #sockets = new Set<TLSSocket>()
  #anchors: readonly X509Certificate[]
  #dropped: readonly X509Certificate[] = []

  /** `ca` is the PEM that verifies the clients. */
  constructor(ca: string) {
    this.#anchors = anchorsIn(ca)
  }

  get sockets(): ReadonlySet<TLSSocket> {
    return this.#sockets
  }

  /** Closes the socket and returns false if its CA was dropped during the handshake. */
  add(socket: TLSSocket): boolean {
    if (this.#hasLostCa(socket)) socket.destroy()
    if (socket.destroyed) return false
    // The clock may be wrong, and a client that retries on this connection would stay anonymous.
    if (UNTIMELY.test(String(socket.authorizationError))) {
      setTimeout(() => socket.destroy(), UNTIMELY_MS).unref()
    }
    this.#sockets.add(socket.once('close', () => this.#sockets.delete(socket)))
    return true
  }

  /** Closes the connections whose certificates are from a CA that `ca` no longer has. */
  setCa(ca: string): void {
    const anchors = anchorsIn(ca)
    this.#dropped = [...this.#dropped, ...this.#anchors].filter(({ publicKey }) => {
      return !anchors.some((anchor) => anchor.publicKey.equals(publicKey))
    })
    this.#anchors = anchors
    for (const socket of this.#sockets) if (this.#hasLostCa(socket)) socket.destroy()
  }

  #hasLostCa(socket: TLSSocket): boolean {
    if (this.#dropped.length === 0 || !socket.authorized || socket.destroyed) return false
    return !reachesAnchor(clientChainOf(socket), this.#anchors)
  }
}
