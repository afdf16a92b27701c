// Gives a node the repository for the time of one job. No credentials of S3 ever go to a node.
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { isIPv6, type AddressInfo } from 'node:net'
import type { Duplex } from 'node:stream'
import { hostAndPort, sleep } from '../../../base/index.ts'
import { BACKUPS_ROUTE, RELAY_PROTOCOL } from '../../../kube/addons/local-volumes/backups/orders.ts'
import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'
import { restUrl } from '../../../kube/addons/local-volumes/backups/backup-connection-relay.ts'
import { Node } from '../../../kube/api/generated/core.ts'
import { hasStatus, type KubeClient } from '../../../kube/client/kube-client.ts'
import { realClock } from '../../../os/index.ts'
import { ResticRestServer, type RepositoryAccessMode } from './restic-rest-server.ts'

/** The unused connections that wait at the agent. Each is replaced when restic uses it. */
const SPARES = 3
const RETRY_MS = 1000
/** How long an agent of 0.4 has to connect. Its restic would try for a quarter of an hour. */
const CONNECT_MS = 60_000

/** One job of one node. */
export interface NodeResticJobGrant {
  readonly node: string
  readonly job: string
  readonly access: RepositoryAccessMode
}

/** A repository that is being served. */
export interface ServedResticRepository {
  /** As the node gets it. */
  readonly repository: ResticRepositoryAccess
  /** Why the node cannot use it, if that is known here. */
  fault(): string | undefined
  /** Whether it is useless to wait for the node. */
  isUnreached(): boolean
  close(): Promise<void>
}

/** Rejects if the agent does not answer. */
export async function lend(
  client: KubeClient,
  repository: ResticRepositoryAccess,
  { node, job, access }: NodeResticJobGrant,
): Promise<ServedResticRepository> {
  const ending = new AbortController()
  const path = `/api/v1/nodes/${node}/proxy/${BACKUPS_ROUTE}/${job}`
  const open = (): Promise<Duplex> => client.upgrade(path, RELAY_PROTOCOL)
  const first = await open().catch((error: unknown) => {
    if (!hasStatus(error, 404)) throw error
  })
  const server = new ResticRestServer(repository, access)
  if (first === undefined) return lendToOldAgent(client, repository, node, server)
  const sockets = new Set<Duplex>()
  const onUse = new WeakMap<Duplex, () => void>()
  server.http.on('request', ({ socket }: IncomingMessage) => onUse.get(socket)?.())
  const keepSpare = async (given?: Duplex): Promise<void> => {
    for (let socket = given; !ending.signal.aborted; socket = undefined) {
      socket ??= await open().catch(() => undefined)
      if (ending.signal.aborted) return void socket?.destroy()
      if (socket === undefined || !(await serveUntilUsed(socket))) {
        await sleep(realClock, RETRY_MS, ending.signal).catch(() => undefined)
      }
    }
  }
  const serveUntilUsed = (socket: Duplex): Promise<boolean> =>
    new Promise((resolve) => {
      if (socket.destroyed) return resolve(false)
      sockets.add(socket)
      onUse.set(socket, () => resolve(true))
      socket.once('close', () => resolve(!sockets.delete(socket)))
      server.http.emit('connection', socket)
    })
  for (let count = 0; count < SPARES; count++) void keepSpare(count === 0 ? first : undefined)
  return {
    repository: {
      url: repository.url,
      password: repository.password,
      keyId: repository.keyId,
      token: server.token,
    },
    fault: () => server.fault,
    isUnreached: () => false,
    close: () => {
      ending.abort()
      for (const socket of sockets) socket.destroy()
      return server.close()
    },
  }
}

/**
 * An agent of 0.4 has no relay, and any node can pretend to be one. It opens a folder by its path.
 * For S3 it connects to a port of this machine, and all that crosses it is encrypted by restic.
 */
async function lendToOldAgent(
  client: KubeClient,
  { url, password, s3 }: ResticRepositoryAccess,
  node: string,
  server: ResticRestServer,
): Promise<ServedResticRepository> {
  const loan = { fault: () => server.fault, isUnreached: () => false, close: () => server.close() }
  if (s3 === undefined) return { ...loan, repository: { url, password } }
  const host = await addressToward(client, node)
  await once(server.http.listen(0, host), 'listening')
  const address = hostAndPort(host, (server.http.address() as AddressInfo).port)
  let deadline = realClock.now() + CONNECT_MS
  server.http.once('request', () => (deadline = Infinity))
  const isUnreached = (): boolean => realClock.now() > deadline
  const advice = `its agent runs Keelson 0.4 and has not connected to ${address}, so upgrade it`
  return {
    repository: { url: restUrl(address, server.token), password },
    fault: () => (isUnreached() ? advice : loan.fault()),
    isUnreached,
    close: loan.close,
  }
}

/** The address from which this machine would call a node. Connecting by UDP sends nothing. */
async function addressToward(client: KubeClient, name: string): Promise<string> {
  const addresses = (await client.get(Node, { name }))?.status?.addresses ?? []
  const ip = addresses.find(({ type }) => type === 'InternalIP')?.address
  if (ip === undefined) throw new Error('the node does not exist, or has no address')
  const socket = createSocket(isIPv6(ip) ? 'udp6' : 'udp4')
  try {
    socket.connect(1, ip)
    await once(socket, 'connect')
    return socket.address().address
  } finally {
    socket.close()
  }
}
