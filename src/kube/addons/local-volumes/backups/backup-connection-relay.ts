// A node's way to a repository. The caller of a job opens connections to the agent through the API
// server, and serves restic's REST protocol on them. The agent joins each to one that restic makes.
import { EventEmitter, once } from 'node:events'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { pipeBothWays } from '../../../../rpc/index.ts'
import { RELAY_PROTOCOL, type ResticRepositoryAccess } from './orders.ts'

const SWITCHING = `HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\nupgrade: ${RELAY_PROTOCOL}\r\n\r\n`

/** The connections that the callers of an agent's jobs have opened. */
export class BackupConnectionRelay {
  /** The unused ones, with the id of their job. Their callers close them. */
  readonly #spares = new Map<Duplex, string>()
  readonly #arrivals = new EventEmitter().setMaxListeners(0)

  /** Answers an upgrade request, and keeps its connection for a job that may not be known yet. */
  offer(job: string, socket: Duplex): void {
    if (socket.destroyed) return
    this.#spares.set(socket, job)
    socket.once('close', () => this.#spares.delete(socket))
    socket.once('end', () => this.#spares.has(socket) && socket.destroy())
    // Only a socket that is read shows its end. The caller sends nothing until restic asks.
    socket.resume().write(SWITCHING)
    this.#arrivals.emit('spare')
  }

  /** Runs `work` with a repository that restic can open. */
  async during<Result>(
    job: string,
    repository: ResticRepositoryAccess,
    work: (repository: ResticRepositoryAccess) => Promise<Result>,
  ): Promise<Result> {
    const { token } = repository
    if (token === undefined) throw new Error('the job has no token for its repository')
    const ending = new AbortController()
    const sockets = new Set<Socket>()
    const server = createServer({ noDelay: true }, (local) => {
      sockets.add(local)
      local.on('error', () => undefined).once('close', () => sockets.delete(local))
      this.#take(job, ending.signal).then(
        (remote) => pipeBothWays(local, remote),
        () => local.destroy(),
      )
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    try {
      const { port } = server.address() as AddressInfo
      return await work({ ...repository, via: restUrl(`127.0.0.1:${port}`, token) })
    } finally {
      ending.abort()
      server.close()
      for (const socket of sockets) socket.destroy()
    }
  }

  async #take(job: string, signal: AbortSignal): Promise<Duplex> {
    for (; ; await once(this.#arrivals, 'spare', { signal })) {
      const [socket] = [...this.#spares].find(([, owner]) => owner === job) ?? []
      if (socket !== undefined && this.#spares.delete(socket)) return socket
    }
  }
}

/** How restic names a repository that is served at `HOST:PORT`. It logs no password of a URL. */
export function restUrl(address: string, token: string): string {
  return `rest:http://job:${token}@${address}/`
}
