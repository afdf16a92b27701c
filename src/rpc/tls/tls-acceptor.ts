import type { Socket } from 'node:net'
import { createServer, type Server, type TLSSocket } from 'node:tls'
import { errorText } from '../../base/index.ts'
import { checkClients, type ClientCheck, type ClientRefusal } from './client-check.ts'
import { checkCaFile, checkKeyPair } from './pem-files.ts'
import { FreshFiles } from './reloading-files.ts'
import { handshakeMs, handshakesMax } from '../limits.ts'
import { RpcError } from '../status.ts'
import { PERHAPS_DISTRUST, type DoorEvent, type ServerTls } from './options.ts'
import { VERIFY_CLIENTS_OPTIONS, verifyClients } from './trust.ts'

/** HTTP/2 over TLS asks for no less (RFC 9113, 9.2). */
const VERSION_MIN = 'TLSv1.2'

/** Where plain sockets become TLS ones: a bounded number of handshakes of bounded time. */
export class TlsDoor {
  /** Made anew with new files; a handshake ends where it began. */
  readonly #server: FreshFiles<Server>
  readonly #check: Promise<ClientCheck> | undefined
  /** Whose handshake is under way, by their address: the oldest first. */
  readonly #underWay = new Map<string, Socket>()
  readonly #enter: (socket: TLSSocket) => void
  readonly #tell: (event: DoorEvent) => void
  readonly #requiresCertificate: boolean
  #closed = false

  /**
   * `enter` gets each connection whose handshake is done and whose certificate will do. Who offers
   * only other protocols than `protocols` is refused in it; who offers none is for `enter` to
   * judge. Throws RpcError `InvalidArgument` for files that are of no use.
   */
  constructor(
    tls: ServerTls,
    protocols: readonly string[],
    enter: (socket: TLSSocket) => void,
    tell: (event: DoorEvent) => void,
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
    // Told by `ready`.
    this.#check?.catch(() => {})
  }

  /**
   * Rejects with an RpcError `InvalidArgument` when the list of revoked certificates does not read.
   */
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
    // Honest handshakes are short: who has begun first is the least likely to come to an end.
    const [oldest] = this.#underWay.values()
    oldest?.destroy()
  }

  /** Ends those that are under way. */
  close(): void {
    this.#closed = true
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
    } else if (this.#check === undefined) this.#enter(socket)
    else void this.#judge(socket, this.#check)
  }

  async #judge(socket: TLSSocket, check: Promise<ClientCheck>): Promise<void> {
    const peer = addressOf(socket)
    const refusal = await check.then((judge) => judge(socket)).catch(unjudged)
    if (refusal !== undefined) {
      this.#tell({ type: 'refused', peer, silent: false, ...refusal })
      socket.destroy()
    } else if (this.#closed) socket.destroy()
    else this.#enter(socket)
  }
}

/** What cannot be judged stays out, and harms nobody else. */
function unjudged(error: unknown): ClientRefusal {
  return { reason: 'its certificate cannot be judged', detail: errorText(error) }
}

/** Throws RpcError `InvalidArgument` where the certificate, its key or the CA is of no use. */
export function checkTls(tls: ServerTls): void {
  openTls(
    tls,
    [],
    () => {},
    () => {},
  )
}

/** Node's server of the files as they are; each new one is handed to `onMade` first. */
function openTls(
  tls: ServerTls,
  protocols: readonly string[],
  onMade: (server: Server) => void,
  onChange: (failure?: unknown) => void,
): FreshFiles<Server> {
  const { certFile, keyFile, clientCaFile } = tls
  const files = [certFile, keyFile, ...(clientCaFile === undefined ? [] : [clientCaFile])]
  const make = (contents: readonly Buffer[]): Server => {
    const server = createTlsServer(tls, contents, protocols)
    onMade(server)
    return server
  }
  try {
    return new FreshFiles(files, make, onChange)
  } catch (error) {
    throw loadError('the TLS files', error)
  }
}

function loadError(what: string, cause: unknown): RpcError {
  const text = `cannot load ${what}: ${errorText(cause)}`
  return new RpcError('InvalidArgument', text, { cause })
}

function createTlsServer(
  tls: ServerTls,
  [cert = Buffer.alloc(0), key = Buffer.alloc(0), ca]: readonly Buffer[],
  protocols: readonly string[],
): Server {
  const { clientCertRequired = false, minVersion = VERSION_MIN, maxVersion, ciphers } = tls
  checkKeyPair(tls, { cert, key })
  if (tls.clientCaFile !== undefined) checkCaFile(tls.clientCaFile, String(ca))
  const server = createServer({
    cert,
    key,
    ...(ca === undefined ? {} : { ca }),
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

function refusalOf(error: NodeJS.ErrnoException, socket: TLSSocket): DoorEvent {
  // A closed one has forgotten its address, but not the socket below, which Node shows to nobody.
  const below = (socket as { readonly _parent?: Socket })._parent ?? socket
  const common = { type: 'refused', peer: addressOf(below) } as const
  const { code = '' } = error
  if (NO_TLS.test(code)) {
    return { ...common, reason: 'it does not speak TLS, as this address does', silent: false }
  }
  if ('reason' in error) return { ...common, reason: String(error.reason), silent: false }
  const gone = 'it went away before TLS was agreed on'
  // Who only looks whether a port is open says nothing.
  if (below.bytesRead === 0) return { ...common, reason: gone, silent: true }
  return { ...common, reason: `${gone}, ${PERHAPS_DISTRUST}`, silent: false }
}

/**
 * The same for a socket and for the TLS on it, which Node does not link openly. Clients on unix
 * sockets have none, and are no strangers.
 */
export function addressOf({ remoteAddress = '', remotePort = 0 }: Socket): string {
  return `${remoteAddress}:${remotePort}`
}
