import { Namespace, Pod } from '../../api/generated/core.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import { isSame } from '../../api/objects/same.ts'
import { hasSameLabels } from '../../api/objects/selectors.ts'
import { Informer } from '../../client/cache/informer.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import type { NetworkPolicyInputs } from './model.ts'

/** Watches all pods and namespaces. It runs only while the cluster has a policy. */
export class PodAndNamespaceWatcher {
  /** Resolves when both caches are complete. */
  readonly synced: Promise<unknown>
  readonly #ending = new AbortController()
  readonly #pods: Informer<Pod>
  readonly #namespaces: Informer<Namespace>

  /** `onChange` is called for the changes that can alter a rule. */
  constructor(outer: KubeClientDeps, onChange: () => void) {
    const deps = { ...outer, signal: AbortSignal.any([outer.signal, this.#ending.signal]) }
    this.#pods = new Informer(Pod, deps)
    this.#namespaces = new Informer(Namespace, deps)
    this.synced = Promise.all([this.#pods.synced, this.#namespaces.synced])
    this.#pods.subscribe((now, before) => {
      if (!now || !before || !isSamePeer(now, before)) onChange()
    })
    this.#namespaces.subscribe((now, before) => {
      if (!now || !before || !hasSameLabels(now, before)) onChange()
    })
  }

  list(): Pick<NetworkPolicyInputs, 'pods' | 'namespaces'> {
    return { pods: this.#pods.cache.list(), namespaces: this.#namespaces.cache.list() }
  }

  stop(): void {
    this.#ending.abort()
  }
}

/** The ports of a pod's containers cannot change. */
function isSamePeer(now: Pod, before: Pod): boolean {
  return (
    now.metadata.uid === before.metadata.uid &&
    now.status.podIP === before.status.podIP &&
    isSame(now.status.podIPs, before.status.podIPs) &&
    isTerminal(now) === isTerminal(before) &&
    hasSameLabels(now, before)
  )
}
