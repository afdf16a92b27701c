// A probe is a UDP packet of the size that it tests. Its first byte is its kind, and the next eight
// are the asker's secret. The answer is as large, so it tests the way back, and adds a byte with
// the node's presence. A hint has the text of an address after its first byte.
import { randomBytes } from 'node:crypto'
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { once } from 'node:events'
import type { Subnet } from '../../subnets.ts'
import { PROBE_PORTS, PROBE_SOURCE_PORT, type PodNetworkCarrier } from '../backends.ts'
import type { PodNetworkPath } from './choice.ts'
import { PRESENCES, type SelfReportedHealth } from '../../failover/peer-node-health-table.ts'
import { tcpProbe } from '../../failover/tcp-probe.ts'

const ANSWER = 1
const HINT = 2
const SECRET_END = 9
const HEADERS = { IPv4: 28, IPv6: 48 }
const PACKET_MAX = 65_535

/** Takes what arrives. */
export interface PathProbeListener {
  /** Returns the presence to answer with, if the address is a peer's. */
  readonly onProbe: (from: string, path: PodNetworkPath) => SelfReportedHealth | undefined
  readonly onAnswer: (from: string, path: PodNetworkPath, presence: SelfReportedHealth) => void
  readonly onHint: (from: string, about: string) => void
}

/** Sends and answers the probes of one node, with a socket for each carrier. */
export class PathProbeSockets {
  readonly subnet: Subnet
  readonly #listener: PathProbeListener
  readonly #sockets = new Map<number, Socket>()
  readonly #probe = Buffer.alloc(PACKET_MAX).fill(randomBytes(SECRET_END - 1), 1, SECRET_END)

  constructor(subnet: Subnet, listener: PathProbeListener) {
    this.subnet = subnet
    this.#listener = listener
  }

  /** The host must have the subnet's first address. */
  async open(carrier: PodNetworkCarrier): Promise<void> {
    await this.#bind(PROBE_SOURCE_PORT)
    await this.#bind(PROBE_PORTS[carrier], carrier)
  }

  async #bind(port: number, carrier?: PodNetworkCarrier): Promise<void> {
    if (this.#sockets.has(port)) return
    const { family, firstAddress } = this.subnet
    const socket = createSocket({
      type: family === 'IPv6' ? 'udp6' : 'udp4',
      // All addresses are numbers, and Node's own lookup costs more than the packet.
      lookup: (address, _, done) => done(null, address, family === 'IPv6' ? 6 : 4),
    })
    // A probe that cannot be sent counts as lost.
    socket.on('error', () => undefined).unref()
    if (carrier) socket.on('message', (packet, from) => this.#receive(carrier, packet, from))
    const listening = once(socket, 'listening')
    socket.bind(port, firstAddress)
    await listening.catch((error: unknown) => {
      socket.close()
      throw error
    })
    this.#sockets.set(port, socket)
  }

  send(to: string, { carrier, mtu }: PodNetworkPath): void {
    // A carrier without its socket may lack its routing rules too.
    if (!this.#sockets.has(PROBE_PORTS[carrier])) return
    const length = mtu - HEADERS[this.subnet.family]
    this.#sockets.get(PROBE_SOURCE_PORT)?.send(this.#probe, 0, length, PROBE_PORTS[carrier], to)
  }

  hint(to: string, carrier: PodNetworkCarrier, about: string): void {
    if (!this.#sockets.has(PROBE_PORTS[carrier])) return
    const packet = [Buffer.of(HINT), Buffer.from(about)]
    this.#sockets.get(PROBE_SOURCE_PORT)?.send(packet, PROBE_PORTS[carrier], to)
  }

  tcpProbe(to: string, onAnswer: () => void): void {
    void tcpProbe(to, this.subnet.firstAddress).then((isUp) => isUp && onAnswer())
  }

  close(): void {
    for (const socket of this.#sockets.values()) socket.close()
    this.#sockets.clear()
  }

  #receive(carrier: PodNetworkCarrier, packet: Buffer, { address, port }: RemoteInfo): void {
    if (port !== PROBE_SOURCE_PORT) return
    if (packet[0] === HINT) return this.#listener.onHint(address, packet.toString('latin1', 1))
    if (packet.length <= SECRET_END) return
    const path = { carrier, mtu: packet.length + HEADERS[this.subnet.family] }
    if (packet[0] === ANSWER) {
      if (packet.compare(this.#probe, 1, SECRET_END, 1, SECRET_END) !== 0) return
      return this.#listener.onAnswer(address, path, PRESENCES[packet[SECRET_END] ?? 0] ?? 'trusted')
    }
    const presence = this.#listener.onProbe(address, path)
    if (presence === undefined) return
    packet[SECRET_END] = PRESENCES.indexOf(presence)
    packet[0] = ANSWER
    this.#sockets.get(PROBE_SOURCE_PORT)?.send(packet, PROBE_PORTS[carrier], address)
  }
}
