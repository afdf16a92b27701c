import { createSocket, type Socket as UdpSocket } from 'node:dgram'
import { createServer, type Socket } from 'node:net'
import type { Lan } from './lan.ts'
import { splice } from './relay.ts'

const LOOPBACK = '127.0.0.1'
/** A machine may drop the connection, so the next one is tried after this time. */
const NEXT_TRY_MS = 300
const FLOW_IDLE_MS = 30_000
const FLOWS_MAX = 512

/** Where a port of the host's loopback leads. */
export interface PortTargets {
  readonly lan: Lan
  /** The addresses of the machines that may answer now, the best first. */
  addresses(): readonly string[]
}

/** Forwards a TCP port of the host's loopback to the same port of a machine. Returns its closer. */
export function publishTcp(
  port: number,
  targets: PortTargets,
  onError: (error: unknown) => void,
): () => void {
  const sockets = new Set<Socket>()
  const server = createServer({ allowHalfOpen: true }, (near) => {
    sockets.add(near)
    near.on('error', () => undefined).on('close', () => sockets.delete(near))
    connectToAny(targets.lan, targets.addresses(), port).then(
      (far) => splice(near, far),
      () => near.destroy(),
    )
  })
  server.on('error', onError).listen(port, LOOPBACK)
  return () => {
    server.close()
    for (const socket of sockets) socket.destroy()
  }
}

/** Like {@link publishTcp}, for UDP. Each client gets a socket in the LAN for its replies. */
export function publishUdp(
  port: number,
  targets: PortTargets,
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
    const [ip] = targets.addresses()
    if (!flows.has(client)) {
      const [oldest] = flows.keys()
      if (oldest !== undefined && flows.size >= FLOWS_MAX) end(oldest)
      const reply = (answer: Buffer): void => {
        if (flows.has(client)) near.send(answer, from.port, from.address, () => undefined)
      }
      const far = targets.lan.udpSocket().then(
        (socket) => socket.on('error', () => undefined).on('message', reply),
        () => undefined,
      )
      flows.set(client, { far, idle: setTimeout(() => end(client), FLOW_IDLE_MS) })
    }
    flows.get(client)?.idle.refresh()
    if (ip !== undefined) void flows.get(client)?.far.then((far) => far?.send(message, port, ip))
  })
  near.on('error', onError).bind(port, LOOPBACK)
  return () => {
    for (const client of flows.keys()) end(client)
    near.close()
  }
}

/** The first connection that succeeds. An attempt starts when the one before fails or is slow. */
async function connectToAny(lan: Lan, addresses: readonly string[], port: number): Promise<Socket> {
  const attempts: Promise<Socket>[] = []
  for (const ip of addresses) {
    attempts.push(lan.connect(ip, port))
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
