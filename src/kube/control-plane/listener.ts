import { createServer, type Server, type Socket } from 'node:net'
import { deferred, endpointUrl } from '../../base/index.ts'
import { parseEndpoint } from '../../rpc/index.ts'
import type { ObjectServer } from '../apiserver/index.ts'

/** An address of the object API. Who comes before that is loaded waits here, and is not refused. */
export class ObjectDoor {
  readonly url: string
  readonly listener: Server
  /** Resolves when the first comes. */
  readonly knocked: Promise<void>
  readonly #waiting: ReadonlySet<Socket>

  private constructor(
    url: string,
    listener: Server,
    waiting: ReadonlySet<Socket>,
    knocked: Promise<void>,
  ) {
    this.url = url
    this.listener = listener
    this.#waiting = waiting
    this.knocked = knocked
  }

  /** Rejects when the port cannot be had. */
  static async listen(url: string): Promise<ObjectDoor> {
    const endpoint = parseEndpoint(url)
    if (endpoint.type !== 'tcp') throw new Error(`${url}: objects are served over TCP`)
    const { host, port, secure } = endpoint
    const waiting = new Set<Socket>()
    const knocked = deferred<void>()
    const listener = createServer((socket) => {
      waiting.add(socket)
      socket.on('error', () => {}).once('close', () => waiting.delete(socket))
      knocked.resolve()
    })
    const listening = deferred<void>()
    listener.once('error', listening.reject).listen(port, host, listening.resolve)
    await listening.promise
    const address = listener.address()
    const bound = typeof address === 'object' && address !== null ? address.port : port
    return new ObjectDoor(endpointUrl(host, bound, secure), listener, waiting, knocked.promise)
  }

  /** `server` has taken the address over, and now gets those who have waited. */
  open(server: ObjectServer): void {
    for (const socket of this.#waiting) server.enter(socket)
  }

  /** Where nobody has taken it over. */
  close(): void {
    this.listener.close()
    for (const socket of this.#waiting) socket.destroy()
  }
}
