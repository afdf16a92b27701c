import { Namespace } from '../../../api/generated/core.ts'
import { keyOf, type Resource } from '../../../api/objects/resource.ts'
import type { ApiServerConnectionConfig } from '../../../client/access.ts'
import type { KubeComponentDeps } from '../../../client/cache/informers.ts'
import type { KubeTransport } from '../../../client/transport.ts'
import { accessIn, CREDENTIALS, credentialsName } from '../credentials.ts'
import { kindsOf } from '../kinds.ts'
import type { MemberClusterHealth, ObservedFederatedCopies } from '../plan/observation.ts'
import { MemberCluster, SYSTEM_NAMESPACE } from '../resources.ts'
import { MemberClusterLink } from './member-cluster-link.ts'
import type { FederatedClusterCaches } from './federated-cluster-caches.ts'

/** Makes a transport to a member. `probeMs` says how soon a dead connection should end. */
export type MemberClusterDialer = (
  access: ApiServerConnectionConfig,
  probeMs: number,
) => KubeTransport

/** What the hub knows of one member at the moment. */
export interface FederatedClusterState {
  readonly health: MemberClusterHealth
  readonly session?: FederatedClusterCaches | undefined
  readonly version?: string | undefined
}

/** Is told of a change in a cluster. Without `placement`, it may concern every Placement. */
export type MemberClusterListener = (cluster: string, placement?: string) => void

interface MemberClusterLinkEntry {
  /** All that the link was made from. */
  readonly settings: string
  readonly member: FederatedClusterState
  readonly ending: AbortController
}

const UNKNOWN: FederatedClusterState = {
  health: { state: 'Connecting', since: 0, reason: '', message: '' },
}

/** Keeps a link to each MemberCluster. The informers of what it reads must be synced. */
export class MemberClusterLinks {
  readonly #deps: KubeComponentDeps
  readonly #dial: MemberClusterDialer
  readonly #entries = new Map<string, MemberClusterLinkEntry>()
  readonly #listeners: MemberClusterListener[] = []

  constructor(deps: KubeComponentDeps, dial: MemberClusterDialer) {
    this.#deps = deps
    this.#dial = dial
    const inputs: readonly Resource[] = [MemberCluster, CREDENTIALS, Namespace]
    for (const resource of inputs) deps.informers.of(resource).subscribe(() => this.#update())
    deps.signal.addEventListener('abort', () => this.#update())
  }

  /** The hub's id, which marks its copies. */
  get hub(): string {
    return this.#deps.informers.of(Namespace).cache.get(SYSTEM_NAMESPACE.name)?.metadata.uid ?? ''
  }

  /** Adds a listener. */
  subscribe(listener: MemberClusterListener): void {
    this.#listeners.push(listener)
  }

  /** The member of this name. */
  get(cluster: string): FederatedClusterState {
    return this.#entries.get(cluster)?.member ?? UNKNOWN
  }

  /** What a member has of a Placement. */
  observe(cluster: string, placement: string): ObservedFederatedCopies {
    const { health, session } = this.get(cluster)
    return { health, copies: [], ...session?.observe(placement) }
  }

  #update(): void {
    const { informers, signal } = this.#deps
    const clusters =
      signal.aborted || this.hub === '' ? [] : informers.of(MemberCluster).cache.list()
    for (const [name, { ending }] of this.#entries) {
      if (clusters.some(({ metadata }) => metadata.name === name)) continue
      ending.abort()
      this.#entries.delete(name)
    }
    for (const cluster of clusters) this.#follow(cluster)
  }

  #follow(cluster: MemberCluster): void {
    const { clock, informers, log } = this.#deps
    const { name } = cluster.metadata
    const key = keyOf(credentialsName(name))
    const secret = informers.of(CREDENTIALS).cache.get(key)
    const settings = JSON.stringify([cluster.spec, secret?.data])
    if (this.#entries.get(name)?.settings === settings) return
    this.#entries.get(name)?.ending.abort()
    const ending = new AbortController()
    const onChange = (placement?: string): void => {
      for (const listener of this.#listeners) listener(name, placement)
    }
    const access = accessIn(secret)
    let member: FederatedClusterState
    if (typeof access === 'string') {
      const message = `the Secret ${key} ${access}`
      const since = clock.wallTime()
      member = { health: { state: 'Down', since, reason: 'InvalidCredentials', message } }
    } else {
      const probeMs = cluster.spec.probeSeconds * 1000
      const deps = { ...this.#deps, log: log.with({ cluster: name }), signal: ending.signal }
      const dial = (): KubeTransport => this.#dial(access, probeMs)
      const kinds = kindsOf(cluster)
      member = new MemberClusterLink(deps, {
        hub: this.hub,
        cluster: name,
        dial,
        kinds,
        probeMs,
        onChange,
      })
    }
    this.#entries.set(name, { settings, member, ending })
    onChange()
  }
}
