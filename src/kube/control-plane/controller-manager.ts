import { randomUUID } from 'node:crypto'
import { hostname } from 'node:os'
import { sleep } from '../../base/index.ts'
import { ApiError, type ApiRequest, type ObjectStorage } from '../apiserver/index.ts'
import type { ApiAccess } from '../client/access.ts'
import { ApiClient } from '../client/api-client.ts'
import { httpTransport } from '../client/http/http-transport.ts'
import type { QueueWorld } from '../client/work-queue.ts'
import { announceServer } from '../controllers/apiserver-identity.ts'
import { bootstrapCluster, type ClusterAddresses } from '../controllers/bootstrap.ts'
import type { Authorities } from '../controllers/root-ca-publisher.ts'
import { runControllers } from './controllers.ts'

/** The user name and user agent of the built-in controllers. */
export const CONTROLLER_USER = 'keelson-controllers'
/** How long a request waits for the bootstrap before it is told to retry. */
const BOOTSTRAP_WAIT_MS = 10_000

/** Options of a {@link ControllerManager}. */
export interface ControllerManagerOptions {
  readonly access: ApiAccess
  readonly addresses: ClusterAddresses
  readonly authorities: Authorities
  /** The API server's cache of the main store. */
  readonly registry: ObjectStorage['registry']
}

/**
 * Bootstraps the cluster and runs the controllers, but only once the Kubernetes API is in use. A
 * store that serves only etcd clients gets no keys that they did not write.
 */
export class ControllerManager {
  readonly #options: ControllerManagerOptions
  readonly #world: QueueWorld
  #bootstrap: Promise<void> | undefined
  #holdsRequests = true

  constructor(options: ControllerManagerOptions, world: QueueWorld) {
    this.#options = options
    this.#world = world
  }

  /** Starts when the store holds objects, from an earlier run or from another API server. */
  startOnceObjectsExist(): void {
    const { registry } = this.#options
    const check = (): void => {
      if (this.#bootstrap === undefined && registry.index.count('') > 0) void this.#start()
    }
    this.#world.signal.addEventListener('abort', registry.listen('namespaces/', check))
    check()
  }

  /**
   * Starts on the first request for a resource, and holds requests until the system namespaces and
   * the Service `kubernetes` exist. Rejects with a retryable `ApiError` if that takes too long.
   */
  async waitForBootstrap({ headers }: ApiRequest): Promise<void> {
    if (!this.#holdsRequests || headers['user-agent']?.startsWith(CONTROLLER_USER) === true) return
    const waiting = new AbortController()
    const late = sleep(this.#world.clock, BOOTSTRAP_WAIT_MS, waiting.signal).catch(() => undefined)
    await Promise.race([this.#start(), late])
    waiting.abort()
    // A store that refuses writes, as under NOSPACE, must still serve an existing cluster.
    const { index } = this.#options.registry
    if (index.get('namespaces/default') !== undefined) this.#holdsRequests = false
    if (!this.#holdsRequests) return
    const message = 'the system namespaces are not created yet'
    throw new ApiError('ServiceUnavailable', message, { retryAfterSeconds: 1 })
  }

  #start(): Promise<void> {
    this.#bootstrap ??= this.#run()
    return this.#bootstrap
  }

  async #run(): Promise<void> {
    const { access, addresses, authorities } = this.#options
    const { clock } = this.#world
    const api = new ApiClient({ transport: httpTransport(access), clock, name: CONTROLLER_USER })
    const world = { ...this.#world, api }
    await bootstrapCluster(world, addresses)
    this.#holdsRequests = false
    const { address, port } = addresses
    if (address !== undefined) void announceServer(world, address, port)
    void runControllers(world, `${hostname()}_${randomUUID()}`, authorities)
  }
}
