import type { Duplex } from 'node:stream'
import { TLSSocket } from 'node:tls'
import { commonNameOf } from '../tls/common-name.ts'

/** What is asked of a connection's socket beside its bytes. */
export interface SocketFacts {
  readonly remoteAddress?: string | undefined
  readonly remotePort?: number | undefined
  /** Whether it is TLS. */
  readonly encrypted?: boolean | undefined
  /** Whom the client's certificate names. */
  readonly commonName?: string | undefined
}

/** Has `socket`, which stands for another one, tell the facts of that one. */
export function describeSocket(socket: Duplex, facts: SocketFacts): void {
  Object.assign(socket, facts)
}

/** The facts of a socket, or of the one that it stands for. */
export function factsOf(socket: Duplex): SocketFacts {
  const { commonName, encrypted, remoteAddress, remotePort } = socket as SocketFacts
  const name = socket instanceof TLSSocket ? commonNameOf(socket) : commonName
  return { commonName: name, encrypted, remoteAddress, remotePort }
}
