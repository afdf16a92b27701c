import type { Socket } from 'node:net'
import { TLSSocket, type PeerCertificate } from 'node:tls'

/** What the certificate of a client calls him, if somebody who is trusted has signed it. */
export function commonNameOf(socket: Socket): string | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined
  return commonNameIn(socket.getPeerCertificate())
}

/** Of several names the last counts, as for Go. */
export function commonNameIn(certificate: PeerCertificate): string | undefined {
  // Node answers with an empty object where there is none, and with a list where there are several.
  const { subject }: Partial<PeerCertificate> = certificate
  return [subject?.CN].flat().at(-1)
}
