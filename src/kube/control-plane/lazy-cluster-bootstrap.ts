import { sleep, type Clock } from '../../base/index.ts'
import { ApiError, type ApiStorageBackend } from '../apiserver/index.ts'

/** How long a request waits for the bootstrap before it is told to retry. */
const BOOTSTRAP_WAIT_MS = 10_000

/**
 * Bootstraps the cluster, but only once the Kubernetes API is in use. A store that serves only etcd
 * clients gets no keys that they did not write.
 */
export class LazyClusterBootstrap {
  readonly #registry: ApiStorageBackend['registry']
  readonly #clock: Clock
  readonly #bootstrap: () => Promise<void>
  #bootstrapped: Promise<void> | undefined
  #holdsRequests = true

  /** `registry` is the API server's cache of the main store. `bootstrap` is called at most once. */
  constructor(
    registry: ApiStorageBackend['registry'],
    clock: Clock,
    bootstrap: () => Promise<void>,
  ) {
    this.#registry = registry
    this.#clock = clock
    this.#bootstrap = bootstrap
  }

  /** Starts when the store holds objects, from an earlier run or from another API server. */
  startOnceObjectsExist(signal: AbortSignal): void {
    const check = (): void => {
      if (this.#bootstrapped === undefined && this.#registry.index.count('') > 0) void this.#start()
    }
    signal.addEventListener('abort', this.#registry.listen('namespaces/', check))
    check()
  }

  /**
   * Starts on the first request for a resource, and holds requests until the system namespaces and
   * the Service `kubernetes` exist. Rejects with a retryable `ApiError` if that takes too long.
   */
  async waitForBootstrap(): Promise<void> {
    if (!this.#holdsRequests) return
    const waiting = new AbortController()
    const late = sleep(this.#clock, BOOTSTRAP_WAIT_MS, waiting.signal).catch(() => undefined)
    await Promise.race([this.#start(), late])
    waiting.abort()
    // A store that refuses writes, as under NOSPACE, must still serve an existing cluster.
    if (this.#registry.index.get('namespaces/default') !== undefined) this.#holdsRequests = false
    if (!this.#holdsRequests) return
    const message = 'the system namespaces are not created yet'
    throw new ApiError('ServiceUnavailable', message, { retryAfterSeconds: 1 })
  }

  #start(): Promise<void> {
    this.#bootstrapped ??= this.#bootstrap().then(() => {
      this.#holdsRequests = false
    })
    return this.#bootstrapped
  }
}
