// A probe is a UDP packet of the size that it tests. Its first byte says whether it is an answer,
// and the next eight are the asker's secret. The answer is as large, so it tests the way back.
import { randomBytes } from 'node:crypto'
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { once } from 'node:events'
import type { Subnet } from '../../subnets.ts'
import { PROBE_PORTS, PROBE_SOURCE_PORT, type Carrier } from '../backends.ts'
import type { Path } from './choice.ts'

const ANSWER = 1
const SECRET_END = 9
const HEADERS = { IPv4: 28, IPv6: 48 }
const PACKET_MAX = 65_535

/** Takes what arrives. Returns whether the address is a peer's, since only those get answers. */
export type OnPacket = (from: string, path: Path, isAnswer: boolean) => boolean

/** Sends and answers the probes of one node, with a socket for each carrier. */
export class ProbeSockets {
  readonly subnet: Subnet
  readonly #onPacket: OnPacket
  readonly #sockets = new Map<number, Socket>()
  readonly #probe = Buffer.alloc(PACKET_MAX).fill(randomBytes(SECRET_END - 1), 1, SECRET_END)

  constructor(subnet: Subnet, onPacket: OnPacket) {
    this.subnet = subnet
    this.#onPacket = onPacket
  }

  /** The host must have the subnet's first address. */
  async open(carrier: Carrier): Promise<void> {
    await this.#bind(PROBE_SOURCE_PORT)
    await this.#bind(PROBE_PORTS[carrier], carrier)
  }

  async #bind(port: number, carrier?: Carrier): Promise<void> {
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

  send(to: string, { carrier, mtu }: Path): void {
    // A carrier without its socket may lack its routing rules too.
    if (!this.#sockets.has(PROBE_PORTS[carrier])) return
    const length = mtu - HEADERS[this.subnet.family]
    this.#sockets.get(PROBE_SOURCE_PORT)?.send(this.#probe, 0, length, PROBE_PORTS[carrier], to)
  }

  close(): void {
    for (const socket of this.#sockets.values()) socket.close()
    this.#sockets.clear()
  }

  #receive(carrier: Carrier, packet: Buffer, { address, port }: RemoteInfo): void {
    if (port !== PROBE_SOURCE_PORT || packet.length < SECRET_END) return
    const isAnswer = packet[0] === ANSWER
    if (isAnswer && packet.compare(this.#probe, 1, SECRET_END, 1, SECRET_END) !== 0) return
    const path = { carrier, mtu: packet.length + HEADERS[this.subnet.family] }
    if (!this.#onPacket(address, path, isAnswer) || isAnswer) return
    packet[0] = ANSWER
    this.#sockets.get(PROBE_SOURCE_PORT)?.send(packet, PROBE_PORTS[carrier], address)
  }
}
