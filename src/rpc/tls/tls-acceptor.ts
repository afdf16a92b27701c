import type { Socket } from 'node:net'
import { createServer, type Server, type TLSSocket } from 'node:tls'
import { errorText } from '../../base/index.ts'
import { checkClients, type TlsClientCheck, type TlsClientRefusal } from './client-check.ts'
import { checkCaFile, checkKeyPair } from './pem-files.ts'
import { FileBackedValue } from './file-backed-value.ts'
import { NameRevocationEnforcer } from './name-revocation-enforcer.ts'
import { handshakeMs, handshakesMax } from '../limits.ts'
import { RpcError } from '../status.ts'
import { PERHAPS_DISTRUST, type TlsAcceptorEvent, type RpcServerTls } from './options.ts'
import { systemCas } from './system-cas.ts'
import { VERIFY_CLIENTS_OPTIONS, verifyClients } from './trust.ts'

/** The minimum for HTTP/2 (RFC 9113, 9.2). */
const VERSION_MIN = 'TLSv1.2'

/** Runs the server side of TLS handshakes, bounded in number and in time. */
export class TlsAcceptor {
  /** Replaced when the files change. A handshake finishes on the server that started it. */
  readonly #server: FileBackedValue<Server>
  readonly #check: Promise<TlsClientCheck> | undefined
  readonly #revoked: NameRevocationEnforcer | undefined
  /** Sockets in a handshake, by peer address, oldest first. */
  readonly #underWay = new Map<string, Socket>()
  readonly #enter: (socket: TLSSocket) => void
  readonly #tell: (event: TlsAcceptorEvent) => void
  readonly #requiresCertificate: boolean
  #closed = false

  /**
   * `enter` receives each connection that completed its handshake with an acceptable certificate. A
   * client whose ALPN list has none of `protocols` is refused; `enter` decides about one without
   * ALPN. Throws RpcError `InvalidArgument` for invalid files.
   */
  constructor(
    tls: RpcServerTls,
    protocols: readonly string[],
    enter: (socket: TLSSocket) => void,
    tell: (event: TlsAcceptorEvent) => void,
  ) {
    this.#enter = enter
    this.#tell = tell
    this.#requiresCertificate = tls.clientCertRequired === true
    const onChange = (failure: unknown): void => {
      if (failure === undefined) tell({ type: 'reloaded' })
      else tell({ type: 'notReloaded', reason: errorText(failure) })
    }
    this.#server = openTls(tls, protocols, (server) => this.#listen(server), onChange)
    this.#check = tls.clientRules && checkClients(tls.clientRules, onChange)
    const { revokedNamesFile: file } = tls
    try {
      this.#revoked =
        file === undefined ? undefined : new NameRevocationEnforcer(file, tls, onChange)
    } catch (error) {
      throw loadError('the revoked names', error)
    }
    // `ready` reports the failure.
    this.#check?.catch(() => {})
  }

  /** Rejects with RpcError `InvalidArgument` if the CRL cannot be read. */
  async ready(): Promise<void> {
    await this.#check?.catch((error: unknown) => {
      throw loadError('the list of revoked certificates', error)
    })
  }

  /** Begins the handshake. */
  enter(socket: Socket): void {
    const address = addressOf(socket)
    this.#underWay.set(address, socket)
    socket.on('error', () => {})
    socket.once('close', () => {
      if (this.#underWay.get(address) === socket) this.#underWay.delete(address)
    })
    this.#server.get().emit('connection', socket)
    if (this.#underWay.size <= handshakesMax) return
    // A real handshake is short, so the oldest is the least likely to finish.
    const [oldest] = this.#underWay.values()
    oldest?.destroy()
  }

  /** Aborts the handshakes in progress. */
  close(): void {
    this.#closed = true
    this.#revoked?.close()
    for (const socket of this.#underWay.values()) socket.destroy()
  }

  #listen(server: Server): void {
    server.on('secureConnection', (socket) => this.#done(socket))
    server.on('tlsClientError', (error, socket) => {
      if (!this.#closed) this.#tell(refusalOf(error, socket))
      socket.destroy()
    })
  }

  #done(socket: TLSSocket): void {
    this.#underWay.delete(addressOf(socket))
    socket.on('error', () => {})
    if (this.#closed) socket.destroy()
    else if (this.#requiresCertificate && !socket.authorized) {
      const reason = `its certificate is refused: ${String(socket.authorizationError)}`
      this.#tell({ type: 'refused', peer: addressOf(socket), reason, silent: false })
      socket.destroy()
    } else if (this.#revoked?.admit(socket) === false) {
      const reason = 'its certificate is revoked'
      this.#tell({ type: 'refused', peer: addressOf(socket), reason, silent: false })
      socket.destroy()
    } else if (this.#check === undefined) this.#enter(socket)
    else void this.#judge(socket, this.#check)
  }

  async #judge(socket: TLSSocket, check: Promise<TlsClientCheck>): Promise<void> {
    const peer = addressOf(socket)
    const refusal = await check.then((judge) => judge(socket)).catch(unjudged)
    if (refusal !== undefined) {
      this.#tell({ type: 'refused', peer, silent: false, ...refusal })
      socket.destroy()
    } else if (this.#closed) socket.destroy()
    // The client may have left during a slow DNS lookup, and its certificate is gone with it.
    else if (!socket.destroyed) this.#enter(socket)
  }
}

/** A check that throws refuses this client only. */
function unjudged(error: unknown): TlsClientRefusal {
  return { reason: 'its certificate cannot be judged', detail: errorText(error) }
}

/** A TLS server for the current files. `onMade` is called with each new one before it is used. */
function openTls(
  tls: RpcServerTls,
  protocols: readonly string[],
  onMade: (server: Server) => void,
  onChange: (failure?: unknown) => void,
): FileBackedValue<Server> {
  const { certFile, keyFile, clientCaFile } = tls
  const files = [certFile, keyFile, ...(clientCaFile === undefined ? [] : [clientCaFile])]
  const make = (contents: readonly Buffer[]): Server => {
    const server = createTlsServer(tls, contents, protocols)
    onMade(server)
    return server
  }
  try {
    return new FileBackedValue(files, make, onChange)
  } catch (error) {
    throw loadError('the TLS files', error)
  }
}

function loadError(what: string, cause: unknown): RpcError {
  const text = `cannot load ${what}: ${errorText(cause)}`
  return new RpcError('InvalidArgument', text, { cause })
}

function createTlsServer(
  tls: RpcServerTls,
  [cert = Buffer.alloc(0), key = Buffer.alloc(0), ca]: readonly Buffer[],
  protocols: readonly string[],
): Server {
  const { clientCertRequired = false, minVersion = VERSION_MIN, maxVersion, ciphers } = tls
  checkKeyPair(tls, { cert, key })
  if (tls.clientCaFile !== undefined) checkCaFile(tls.clientCaFile, String(ca))
  const server = createServer({
    cert,
    key,
    ca: ca ?? (clientCertRequired ? systemCas() : undefined),
    requestCert: clientCertRequired,
    rejectUnauthorized: clientCertRequired,
    ...(clientCertRequired ? { secureOptions: VERIFY_CLIENTS_OPTIONS } : {}),
    ALPNProtocols: [...protocols],
    handshakeTimeout: handshakeMs,
    minVersion,
    ...(maxVersion === undefined ? {} : { maxVersion }),
    ...(ciphers === undefined ? {} : { ciphers }),
  })
  const caText = ca?.toString()
  if (clientCertRequired) verifyClients(server, () => caText)
  return server
}

/** OpenSSL's errors for bytes that are no handshake. */
const NO_TLS = /HTTP_REQUEST|WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG|BAD_RECORD_TYPE/

function refusalOf(error: NodeJS.ErrnoException, socket: TLSSocket): TlsAcceptorEvent {
  // A closed TLS socket has lost its address. The private TCP socket below still has it.
  const below = (socket as { readonly _parent?: Socket })._parent ?? socket
  const common = { type: 'refused', peer: addressOf(below) } as const
  const { code = '' } = error
  if (NO_TLS.test(code)) {
    return { ...common, reason: 'it does not speak TLS, as this address does', silent: false }
  }
  if ('reason' in error) return { ...common, reason: String(error.reason), silent: false }
  const gone = 'it went away before TLS was agreed on'
  // A port probe sends nothing.
  if (below.bytesRead === 0) return { ...common, reason: gone, silent: true }
  return { ...common, reason: `${gone}, ${PERHAPS_DISTRUST}`, silent: false }
}

/**
 * The peer's address, which links a TCP socket to the TLS socket on it; Node has no public link.
 * All Unix socket clients share one value, which is harmless because they are local.
 */
export function addressOf({ remoteAddress = '', remotePort = 0 }: Socket): string {
  return `${remoteAddress}:${remotePort}`
}
