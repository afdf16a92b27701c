// Tells which user is at the other end of a TCP connection within this machine. Linux only.
import type { ServerHttp2Stream } from 'node:http2'
import { readFile } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { endianness } from 'node:os'
import { hostOfUrl } from '../../base/index.ts'

const TABLES = ['/proc/net/tcp', '/proc/net/tcp6']
/** The kernel may skip a row while other sockets come and go. */
const READS_MAX = 3
/** A refused client has this long to ask, and to read the answer. */
const REFUSAL_MS = 5000
const PERMISSION_DENIED = '7'

/** A connection, as its server sees it. */
interface ConnectionAddresses {
  readonly localAddress?: string | undefined
  readonly localPort?: number | undefined
  readonly remoteAddress?: string | undefined
  readonly remotePort?: number | undefined
}

/** Why a client is refused. */
export interface SocketOwnerCheckRefusal {
  readonly detail: string
  /** The client is on this machine and has closed its socket, so its user is no longer known. */
  readonly hasLeft: boolean
}

/** Undefined if the client runs as this process's user, or as root. */
export async function strangerRefusal(
  socket: ConnectionAddresses,
): Promise<SocketOwnerCheckRefusal | undefined> {
  const { localAddress, localPort, remoteAddress, remotePort } = socket
  const ends = { localAddress, localPort, remoteAddress, remotePort }
  const own = process.geteuid?.()
  let uid: number | undefined
  for (let read = 0; uid === undefined && read < READS_MAX * TABLES.length; read++) {
    const table = await readTable(TABLES[read % TABLES.length] ?? '')
    uid = clientUid(table, ends)
  }
  if (uid === 0 || (uid !== undefined && uid === own)) return undefined
  const client = uid === undefined ? 'no local user has this connection' : `this is user ${uid}`
  return {
    detail: `only its owner (user ${own}) and root may use this port, and ${client}`,
    hasLeft: uid === undefined && remoteAddress === localAddress,
  }
}

let lastRead: Promise<unknown> = Promise.resolve()
/** The reads that have not begun, and will therefore show a connection that exists now. */
const waitingReads = new Map<string, Promise<string>>()

/** One read at a time, which a burst of connections shares. */
function readTable(path: string): Promise<string> {
  const read =
    waitingReads.get(path) ??
    lastRead.then(() => {
      waitingReads.delete(path)
      return readFile(path, 'latin1').catch(() => '')
    })
  if (!waitingReads.has(path)) lastRead = read
  waitingReads.set(path, read)
  return read
}

/** The uid of the client's socket in the text of /proc/net/tcp or tcp6. */
export function clientUid(table: string, ends: ConnectionAddresses): number | undefined {
  const { localAddress = '', localPort = 0, remoteAddress = '', remotePort = 0 } = ends
  const port = `:${remotePort.toString(16).toUpperCase().padStart(4, '0')} `
  for (const row of table.split('\n')) {
    if (!row.includes(port)) continue
    const [, near = '', far = '', , , , , uid, , inode] = row.trim().split(/\s+/)
    // A socket that its process has closed has no inode, and shows as root's.
    if (inode === '0' || !isAt(near, remoteAddress, remotePort)) continue
    if (isAt(far, localAddress, localPort)) return Number(uid)
  }
  return undefined
}

/** Answers the requests of a connection with the reason, in HTTP/1.1 or in gRPC. */
export async function refuseWith(socket: Socket, isHttp2: boolean, reason: string): Promise<void> {
  setTimeout(() => socket.destroy(), REFUSAL_MS).unref()
  if (!isHttp2) {
    const head = `HTTP/1.1 403 Forbidden\r\nconnection: close\r\ncontent-length: ${reason.length + 1}`
    return void socket.resume().end(`${head}\r\n\r\n${reason}\n`)
  }
  const server = (await import('node:http2')).createServer()
  const status = { 'grpc-status': PERMISSION_DENIED, 'grpc-message': reason }
  server.on('stream', (stream: ServerHttp2Stream) => {
    const headers = { ':status': 200, 'content-type': 'application/grpc', ...status }
    if (!stream.on('error', () => {}).destroyed) stream.respond(headers, { endStream: true })
  })
  if (!socket.destroyed) server.emit('connection', socket)
}

/** The table prints each 32 bits of an address as a number of this machine. */
function isAt(field: string, address: string, port: number): boolean {
  const [hex = '', portHex = ''] = field.split(':')
  const bytes = Buffer.from(hex, 'hex')
  if (endianness() === 'LE') bytes.swap32()
  const text =
    bytes.length === 4 ? bytes.join('.') : bytes.toString('hex').match(/.{4}/g)?.join(':')
  return Number.parseInt(portHex, 16) === port && asIpv6(text ?? '') === asIpv6(address)
}

function asIpv6(address: string): string {
  const plain = address.replace(/%.*/, '')
  const url = `http://[${plain.includes(':') ? plain : `::ffff:${plain}`}]`
  return URL.canParse(url) ? hostOfUrl(url) : plain
}
