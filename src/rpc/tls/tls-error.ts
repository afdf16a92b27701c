/** A handshake that Keelson's own checks have refused. */
export class TlsError extends Error {
  constructor(reason: string, options?: ErrorOptions) {
    super(`TLS failed: ${reason}`, options)
  }
}
