import { setMaxListeners } from 'node:events'
import { errorText, sleep } from '../../../../base/index.ts'
import { Namespace } from '../../../api/generated/core.ts'
import { textIn } from '../../../api/json.ts'
import type { Resource } from '../../../api/objects/resource.ts'
import { ApiClient } from '../../../client/api-client.ts'
import { hasStatus, KubeClient } from '../../../client/kube-client.ts'
import type { KubeTransport } from '../../../client/transport.ts'
import type { KubeClientDeps } from '../../../client/deps.ts'
import type { HubAndClusterName } from '../plan/copies.ts'
import type { MemberClusterHealth } from '../plan/observation.ts'
import { SYSTEM_NAMESPACE } from '../resources.ts'
import { endingWith } from './ending-with.ts'
import {
  FederatedClusterCaches,
  type FederatedCopyChangeCallback,
} from './federated-cluster-caches.ts'

/** One late answer does not make a member unreachable. */
const FAILURES_MAX = 2
/** The timeout of writes and lists, which admission webhooks or their size may delay. */
const CALL_MS = 30_000
/** How long a member that answers may take for its first lists before it is used without some. */
const LIST_MS = 10_000

/** How to follow one member. */
export interface MemberClusterLinkOptions extends HubAndClusterName {
  /** Returns a transport with connections of its own. */
  readonly dial: () => KubeTransport
  readonly kinds: readonly Resource[]
  readonly probeMs: number
  readonly onChange: FederatedCopyChangeCallback
}

/** Probes one member, and keeps a session with it while it answers. */
export class MemberClusterLink {
  health: MemberClusterHealth
  /** Set while the member is up. */
  session: FederatedClusterCaches | undefined
  version: string | undefined
  readonly #deps: Omit<KubeClientDeps, 'client'>
  readonly #options: MemberClusterLinkOptions
  #failures = 0
  #failingSince = 0

  /** Runs until the signal aborts. */
  constructor(deps: Omit<KubeClientDeps, 'client'>, options: MemberClusterLinkOptions) {
    this.#deps = deps
    this.#options = options
    this.health = { state: 'Connecting', since: deps.clock.wallTime(), reason: '', message: '' }
    void this.#run()
  }

  /** Each session dials anew, because a connection that was cut off may never recover. */
  async #run(): Promise<void> {
    const { signal } = this.#deps
    while (!signal.aborted) {
      const ending = new AbortController()
      const end = (): void => ending.abort()
      setMaxListeners(0, ending.signal)
      signal.addEventListener('abort', end)
      await this.#connect(ending).catch(() => undefined)
      signal.removeEventListener('abort', end)
    }
  }

  /** Probes until the member fails, or `ending` aborts and the pause therefore rejects. */
  async #connect(ending: AbortController): Promise<void> {
    const { clock, signal } = this.#deps
    const { dial, probeMs } = this.#options
    const transport = endingWith(ending.signal, dial)
    const clientOf = (callMs: number): KubeClient =>
      new KubeClient(new ApiClient({ transport, clock, name: 'keelson-federation', callMs }))
    const prober = clientOf(probeMs)
    for (let isOpen = false; !ending.signal.aborted;) {
      const startedAt = clock.now()
      const isAnswered = await this.#probe(prober, !isOpen)
      if (isAnswered && !isOpen) void this.#open(clientOf(CALL_MS), ending.signal)
      isOpen ||= isAnswered
      if (!isOpen || this.#failures >= FAILURES_MAX) ending.abort()
      await sleep(clock, Math.max(0, startedAt + probeMs - clock.now()), signal)
    }
  }

  /** Reads an object, which takes the member's store and the hub's credentials, unlike /readyz. */
  async #probe(client: KubeClient, readsVersion: boolean): Promise<boolean> {
    const startedAt = this.#deps.clock.wallTime()
    try {
      await client.get(Namespace, SYSTEM_NAMESPACE)
      if (readsVersion)
        this.version = textIn(await client.api.call('GET', '/version'), 'gitVersion')
      this.#failures = 0
      return true
    } catch (error) {
      if (++this.#failures === 1) this.#failingSince = startedAt
      if (this.#failures >= FAILURES_MAX) this.#fail(error)
      return false
    }
  }

  async #open(client: KubeClient, signal: AbortSignal): Promise<void> {
    const { clock } = this.#deps
    const { kinds, onChange } = this.#options
    const session = new FederatedClusterCaches(
      { ...this.#deps, client, signal },
      this.#options,
      kinds,
      onChange,
    )
    await Promise.race([session.synced, sleep(clock, LIST_MS, signal).catch(() => undefined)])
    if (signal.aborted) return
    if (!session.isUsable) {
      this.#failingSince = clock.wallTime()
      this.#fail(new Error('the member answers, but the hub cannot list its namespaces'))
      await session.usable
    }
    if (signal.aborted) return
    this.session = session
    const message = 'The cluster answers'
    this.#set({ state: 'Up', since: clock.wallTime(), reason: 'Reachable', message })
  }

  #fail(error: unknown): void {
    const reason = hasStatus(error, 401, 403) ? 'Unauthorized' : 'Unreachable'
    const wasDown = this.health.state === 'Down'
    // A failure to connect to every address of a name has a code but no message.
    const message = errorText(error) || String((error as NodeJS.ErrnoException).code)
    const isKnown = wasDown && reason === this.health.reason && message === this.health.message
    if (isKnown || this.#deps.signal.aborted) return
    this.session = undefined
    const since = wasDown ? this.health.since : this.#failingSince
    this.#set({ state: 'Down', since, reason, message })
  }

  #set(health: MemberClusterHealth): void {
    const { state, message } = health
    if (state !== this.health.state) {
      this.#deps.log.info(`a member cluster is ${state.toLowerCase()}`, { cause: message })
    }
    this.health = health
    this.#options.onChange()
  }
}
