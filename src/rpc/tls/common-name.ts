import type { Duplex } from 'node:stream'
import { TLSSocket, type PeerCertificate } from 'node:tls'

/** The common name of the client's certificate, if that certificate is trusted. */
export function commonNameOf(socket: Duplex): string | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined
  return commonNameIn(socket.getPeerCertificate())
}

/** The certificate's common name. Of several the last counts, as in Go. */
export function commonNameIn(certificate: PeerCertificate): string | undefined {
  // Node returns an empty object without a certificate, and a list for several names.
  const { subject }: Partial<PeerCertificate> = certificate
  return [subject?.CN].flat().at(-1)
}
