import { createSocket, type Socket as UdpSocket } from 'node:dgram'
import { createServer, type Socket } from 'node:net'
import { familyOf } from '../../../base/net/addresses.ts'
import type { NamespaceLan } from './namespace-lan.ts'
import { splice } from './relay.ts'

/** A machine may drop the connection, so the next one is tried after this time. */
const NEXT_TRY_MS = 300
const FLOW_IDLE_MS = 30_000
const FLOWS_MAX = 512

/** An IP address and a port. */
export interface PublishedPortAddress {
  readonly address: string
  readonly port: number
}

/** Where a port of the host's loopback leads. */
export interface PublishedPortTargets {
  readonly lan: NamespaceLan
  /** The places in the LAN that may answer a client now, the best first. */
  readonly targets: (client: PublishedPortAddress) => readonly PublishedPortAddress[]
}

/** Forwards a TCP port of the host's loopback into the LAN. Returns its closer. */
export function publishTcp(
  at: PublishedPortAddress,
  { lan, targets }: PublishedPortTargets,
  onError: (error: unknown) => void,
): () => void {
  const sockets = new Set<Socket>()
  const server = createServer({ allowHalfOpen: true }, (near) => {
    sockets.add(near)
    near.on('error', () => undefined).on('close', () => sockets.delete(near))
    const client = { address: near.remoteAddress ?? '', port: near.remotePort ?? 0 }
    connectToAny(lan, targets(client)).then(
      (far) => splice(near, far),
      () => near.destroy(),
    )
  })
  server.on('error', onError).listen(at.port, at.address)
  return () => {
    server.close()
    for (const socket of sockets) socket.destroy()
  }
}

/** Like {@link publishTcp}, for UDP. Each client gets a socket in the LAN for its replies. */
export function publishUdp(
  at: PublishedPortAddress,
  { lan, targets }: PublishedPortTargets,
  onError: (error: unknown) => void,
): () => void {
  const flows = new Map<string, { far: Promise<UdpSocket | undefined>; idle: NodeJS.Timeout }>()
  const end = (client: string): void => {
    clearTimeout(flows.get(client)?.idle)
    void flows.get(client)?.far.then((far) => far?.close())
    flows.delete(client)
  }
  const near = createSocket('udp4', (message, from) => {
    const client = `${from.address}:${from.port}`
    const [target] = targets(from)
    if (target === undefined) return
    if (!flows.has(client)) {
      const [oldest] = flows.keys()
      if (oldest !== undefined && flows.size >= FLOWS_MAX) end(oldest)
      const reply = (answer: Buffer): void => {
        if (flows.has(client)) near.send(answer, from.port, from.address, () => undefined)
      }
      const far = lan.udpSocket(familyOf(target.address)).then(
        (socket) => socket.on('error', () => undefined).on('message', reply),
        () => undefined,
      )
      flows.set(client, { far, idle: setTimeout(() => end(client), FLOW_IDLE_MS) })
    }
    flows.get(client)?.idle.refresh()
    void flows.get(client)?.far.then((far) => far?.send(message, target.port, target.address))
  })
  near.on('error', onError).bind(at.port, at.address)
  return () => {
    for (const client of flows.keys()) end(client)
    near.close()
  }
}

/** The first connection that succeeds. An attempt starts when the one before fails or is slow. */
async function connectToAny(
  lan: NamespaceLan,
  targets: readonly PublishedPortAddress[],
): Promise<Socket> {
  const attempts: Promise<Socket>[] = []
  for (const { address, port } of targets) {
    attempts.push(lan.connect(address, port))
    let timer: NodeJS.Timeout | undefined
    const slow = new Promise<undefined>(
      (resolve) => (timer = setTimeout(() => resolve(undefined), NEXT_TRY_MS)),
    )
    const socket = await Promise.race([Promise.any(attempts).catch(() => undefined), slow])
    clearTimeout(timer)
    if (socket !== undefined) break
  }
  const winner = await Promise.any(attempts)
  for (const attempt of attempts) {
    attempt.then(
      (socket) => socket === winner || socket.destroy(),
      () => undefined,
    )
  }
  return winner
}
