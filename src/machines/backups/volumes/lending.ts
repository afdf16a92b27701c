// Gives a node the repository for the time of one job. No credentials of S3 ever go to a node.
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { sleep } from '../../../base/index.ts'
import { BACKUPS_ROUTE, RELAY_PROTOCOL } from '../../../kube/addons/local-volumes/backups/orders.ts'
import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'
import { realClock } from '../../../os/index.ts'
import { ResticRestServer, type RepositoryAccessMode } from './restic-rest-server.ts'

/** The unused connections that wait at the agent. Each is replaced when restic uses it. */
const SPARES = 3
const RETRY_MS = 1000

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
  const first = await open()
  const server = new ResticRestServer(repository, access)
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
    close: () => {
      ending.abort()
      for (const socket of sockets) socket.destroy()
      return server.close()
    },
  }
}
