import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { shownCertificate } from '../../api/objects/revocations.ts'
import { authenticatedUser } from '../authn/user.ts'
import type { ApiCallerConnectionInfo } from '../http/message.ts'

/** A peer, and the time at which its certificate expires. */
interface ApiCallerWithCertExpiry {
  readonly peer: ApiCallerConnectionInfo
  readonly validUntil: number
}

/** Reading a certificate costs more than serving a small request, and it cannot change. */
const PEERS = new WeakMap<Socket, ApiCallerWithCertExpiry>()

/** The client of a connection. Call it for each request: a connection may outlive a certificate. */
export function peerOf(socket: Socket): ApiCallerConnectionInfo {
  if (!(socket instanceof TLSSocket)) return { type: 'insecure', address: addressOf(socket) }
  const known = PEERS.getOrInsertComputed(socket, () => readPeer(socket))
  // The system's time, by which the handshake has checked the certificate too.
  return Date.now() <= known.validUntil ? known.peer : unidentified(socket)
}

/** In a verified certificate CN is the name, and each O is a group. */
function readPeer(socket: TLSSocket): ApiCallerWithCertExpiry {
  const certificate = socket.authorized ? socket.getPeerCertificate() : undefined
  if (certificate?.subject?.CN === undefined)
    return { peer: unidentified(socket), validUntil: Infinity }
  const { subject, valid_to: validTo } = certificate
  // Node returns an array for a repeated attribute, contrary to its types.
  const groups = [subject.O ?? []].flat()
  const id = `X509SHA256=${certificate.fingerprint256.replaceAll(':', '').toLowerCase()}`
  const extra = { 'authentication.kubernetes.io/credential-id': [id] }
  const user = authenticatedUser({ name: [subject.CN].flat()[0] ?? '', groups, extra })
  const shown = shownCertificate(certificate)
  return {
    peer: { type: 'identified', user, certificate: shown, address: addressOf(socket) },
    validUntil: Date.parse(validTo),
  }
}

function unidentified(socket: Socket): ApiCallerConnectionInfo {
  return { type: 'unidentified', address: addressOf(socket) }
}

/** A port that serves both families shows an IPv4 client as an IPv6 address. */
function addressOf({ remoteAddress }: Socket): string | undefined {
  return remoteAddress?.replace(/^::ffff:(?=\d+\.)/, '')
}
