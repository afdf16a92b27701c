import { randomUUID } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { hostname } from 'node:os'
import { sleep } from '../../base/index.ts'
import { announceServer } from '../controllers/apiserver-identity.ts'
import { ApiClient, type ApiAccess } from '../client/api-client.ts'
import { foundCluster, type ServedPlace } from '../controllers/bootstrap.ts'
import { runControllers } from './controllers.ts'
import type { Authorities } from '../controllers/root-ca-publisher.ts'
import type { ObjectPlace } from '../apiserver/index.ts'
import type { QueueWorld } from '../client/work-queue.ts'

const NAME = 'keelson-controllers'
const PATIENCE_MS = 5000

/**
 * Has the controllers run once there is something for them to do: who uses the store for other
 * things finds nothing in it that he has not put there.
 */
export class ObjectCaretaker {
  readonly #access: ApiAccess
  readonly #place: ServedPlace
  readonly #authorities: Authorities
  readonly #world: QueueWorld
  #founded: Promise<void> | undefined

  constructor(
    access: Omit<ApiAccess, 'name'>,
    place: ServedPlace,
    authorities: Authorities,
    world: QueueWorld,
  ) {
    this.#access = { ...access, name: NAME }
    this.#place = place
    this.#authorities = authorities
    this.#world = world
  }

  /** Begins where there are objects, from before or by another server of the same store. */
  follow({ registry }: ObjectPlace): void {
    const look = (): void => {
      if (this.#founded === undefined && registry.index.count('') > 0) void this.#begin()
    }
    const forget = registry.listen('namespaces/', look)
    this.#world.signal.addEventListener('abort', forget)
    look()
  }

  /** Begins with the first who asks, and has him wait for what every cluster has. */
  async prepare({ headers }: IncomingMessage): Promise<void> {
    if (headers['user-agent']?.startsWith(NAME) === true) return
    const patience = new AbortController()
    const waited = sleep(this.#world.clock, PATIENCE_MS, patience.signal).catch(() => undefined)
    await Promise.race([this.#begin(), waited])
    patience.abort()
  }

  #begin(): Promise<void> {
    this.#founded ??= this.#run()
    return this.#founded
  }

  async #run(): Promise<void> {
    const world = { ...this.#world, api: new ApiClient(this.#access) }
    await foundCluster(world, this.#place)
    const { address, port } = this.#place
    if (address !== undefined) void announceServer(world, address, port)
    void runControllers(world, `${hostname()}_${randomUUID()}`, this.#authorities)
  }
}
