import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { NetworkError } from '../../base/index.ts'
import { ConnectionAcceptor, LINGER_MS } from '../../rpc/index.ts'
import { acceptorOptions } from '../settings/options/listener-options.ts'
import { dataDirOf } from '../settings/options/member-options.ts'
import { bindFailures, findMembers, portOf, type ProbedSourceMember } from './facts.ts'
import type { SourceClient } from './source-client.ts'
import type { EtcdMoveHost } from './move-target.ts'

/** Long enough to keep reconnects cheap, and short for a client that has no other connection. */
const HOLD_MS = 2500
/** gRPC's longest pause between two attempts to connect: 120 s, and a fifth of jitter. */
const BACKOFF_MS_MAX = 145_000
const SETTINGS = Buffer.from('000000040000000000', 'hex')
/** With the last stream 0, which tells a client that none of its calls was taken. */
const GOAWAY = Buffer.from('0000080700000000000000000000000000', 'hex')

/**
 * Keeps clients close to an address that is new to them. gRPC backs off from one that refuses, so
 * it would find the opened cluster minutes late, when its leases are gone. Here each connection
 * waits in its handshake, which then succeeds and ends at once. That resets the backoff.
 */
export class WaitingRoom {
  /** The addresses that it has bound. */
  readonly urls: string[] = []
  readonly #held = new Set<Socket>()
  #acceptor: ConnectionAcceptor | undefined
  #openedAt = -Infinity

  /** How much longer a client may stay away that was refused before this room opened. */
  get settleMs(): number {
    return Math.max(this.#openedAt + BACKOFF_MS_MAX - performance.now(), 0)
  }

  /** Binds the client addresses that are not etcd's. Returns false if it cannot tell those yet. */
  async open(
    { flags, log }: EtcdMoveHost,
    source: SourceClient,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { cluster } = await source.head()
    const members = await findMembers(source, cluster)
    const etcdUrls = [...flags.moveFrom, ...members.flatMap(({ clientUrls }) => clientUrls)]
    if (flags.advertiseClientUrls.some((url) => etcdUrls.includes(url))) return true
    const urls = flags.listenClientUrls
    if (await mayNeed(members, urls)) return false
    const options = await acceptorOptions(flags, 'client', dataDirOf(flags), log)
    signal.throwIfAborted()
    const onHttp1 = (socket: Duplex): void => void socket.destroy()
    const hold = (socket: Socket): void => this.#hold(socket)
    this.#acceptor = new ConnectionAcceptor({ ...options, sharesPorts: false, onHttp1 }, hold)
    for (const url of urls) {
      try {
        await this.#acceptor.listen(url)
        this.urls.push(url)
        this.#openedAt = performance.now()
      } catch (error) {
        // etcd has it, or else the check names the cause.
        if (!(error instanceof NetworkError)) throw error
      }
    }
    return true
  }

  /** Frees the addresses. The clients stay until `release`, or their time is up. */
  close(): void {
    this.#acceptor?.close()
  }

  /** Makes the clients connect again now. */
  release(): void {
    for (const socket of this.#held) this.#dismiss(socket)
  }

  #hold(socket: Socket): void {
    this.#held.add(socket.on('error', () => {}).resume())
    setTimeout(() => this.#dismiss(socket), HOLD_MS).unref()
  }

  #dismiss(socket: Socket): void {
    if (!this.#held.delete(socket)) return
    socket.end(Buffer.concat([SETTINGS, GOAWAY]))
    setTimeout(() => socket.destroy(), LINGER_MS).unref()
  }
}

/** Whether a member of etcd on this host is down, and may want one of these ports back. */
async function mayNeed(
  members: readonly ProbedSourceMember[],
  urls: readonly string[],
): Promise<boolean> {
  const absent = members.flatMap(({ reach, clientUrls }) => (reach === 'answers' ? [] : clientUrls))
  const samePort = absent.filter((url) => urls.map(portOf).includes(portOf(url)))
  const elsewhere = (await bindFailures(samePort)).filter(({ isInUse }) => !isInUse)
  return elsewhere.length < samePort.length
}
