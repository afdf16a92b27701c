import { parseEndpoint, type Endpoint } from '../endpoint-url.ts'
import { RpcError } from '../status.ts'

/**
 * Said of a connection that the other side has ended in the midst of TLS: Node lets go where others
 * say why. Etcd's words, which are looked for.
 */
export const PERHAPS_DISTRUST = 'which may mean: remote error: tls: bad certificate'

export type TlsVersion = 'TLSv1.2' | 'TLSv1.3'

/** How TLS is spoken; without these, as Node does, but never less than TLS 1.2. */
export interface TlsRange {
  readonly minVersion?: TlsVersion
  readonly maxVersion?: TlsVersion
  /** Of TLS 1.2, by OpenSSL's names, separated by colons. */
  readonly ciphers?: string
}

/**
 * What a server shows its clients, and asks of them. Files are PEM; they are read anew for the next
 * connection once they have changed.
 */
export interface ServerTls extends TlsRange {
  /** The certificate, followed by those between it and the root. */
  readonly certFile: string
  readonly keyFile: string
  /**
   * Each client must show a certificate that one of `clientCaFile` has signed; one that any client
   * trusts, where that is absent.
   */
  readonly clientCertRequired?: boolean
  readonly clientCaFile?: string
  /** What else that certificate must say. */
  readonly clientRules?: ClientRules
}

/** Whom a certificate that is signed well must name. */
export interface NameRules {
  /** The common name is one of these. */
  readonly names?: readonly string[]
  /** The certificate is good for one of these hosts. */
  readonly hosts?: readonly string[]
}

/** Who may come in, of those whose certificates are signed well. */
export interface ClientRules extends NameRules {
  /** A certificate that names hosts or addresses names the one that the client calls from. */
  readonly atItsAddress?: boolean
  /** Revoked certificates (a CRL, PEM or DER), known by their serial numbers as in etcd. */
  readonly crlFile?: string
}

/** What becomes of a server's connections before they speak, for its log. */
export type DoorEvent =
  | {
      readonly type: 'refused'
      /** Its address. */
      readonly peer: string
      /** One of few texts: nothing in it is the client's. */
      readonly reason: string
      /** What the client said, where that tells more. */
      readonly detail?: string
      /** It only went away, as those do that look whether a port is open. */
      readonly silent: boolean
    }
  | { readonly type: 'reloaded' }
  /** New files are of no use: those of before are. */
  | { readonly type: 'notReloaded'; readonly reason: string }

/**
 * Where to serve. Throws RpcError `InvalidArgument`, as for any bad URL, where TLS lacks its keys.
 */
export function servedEndpoint(url: string, tls: ServerTls | undefined): Endpoint {
  const endpoint = parseEndpoint(url)
  if (!endpoint.secure || tls !== undefined) return endpoint
  throw new RpcError('InvalidArgument', `${url}: TLS needs a certificate and its key`)
}

/** What a client shows, and whom it trusts. All texts are PEM. */
export interface ClientTls extends TlsRange {
  /** Who must have signed the server's certificate; without it, whom Node trusts. */
  readonly ca?: string
  readonly cert?: string
  readonly key?: string
  /** What the server's certificate must be for, if not the host of the URL. */
  readonly serverName?: string
  /** Any certificate will do: whoever answers is believed. */
  readonly trustsAnybody?: boolean
  /** What else the server's certificate must say. */
  readonly serverRules?: NameRules
}
