import { join } from 'node:path'
import type { Pod } from '../../api/generated/core.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import { HttpError } from '../streams/agent-api.ts'
import { RemovedContainerLogs } from './removed-container-logs.ts'
import type { PodObservationSources } from './observe.ts'
import { RecentValuesByPod } from './recent-values-by-pod.ts'

type NodeDiagnosticOptions = Readonly<Record<'rootDir' | 'clusterDomain', string>>

/** What a node keeps for `keelson why`. */
export class NodeDiagnosticRecords {
  readonly lookups: RecentValuesByPod<boolean>
  readonly lastLogs: RemovedContainerLogs
  readonly #refusals: RecentValuesByPod<true>
  readonly #clusterDomain: string

  constructor(deps: KubeClientDeps, { rootDir, clusterDomain }: NodeDiagnosticOptions) {
    this.lookups = new RecentValuesByPod(deps.clock)
    this.lastLogs = new RemovedContainerLogs(deps, join(rootDir, 'keelson-last-logs'))
    this.#refusals = new RecentValuesByPod(deps.clock)
    this.#clusterDomain = clusterDomain
  }

  /** Notes a refusal that an API server reports, or else answers with all observations. */
  async serve(
    runtime: PodObservationSources['runtime'],
    pod: Pod | undefined,
    refusal: string | undefined,
  ): Promise<object> {
    if (pod === undefined) throw new HttpError(404, 'the pod is not on this node')
    const refusals = this.#refusals
    if (refusal !== undefined) {
      refusals.add(pod.metadata.uid, refusal, true)
      return {}
    }
    const { observe } = await import('./observe.ts')
    const clusterDomain = this.#clusterDomain
    return observe(pod, { runtime, clusterDomain, refusals, lookups: this.lookups })
  }
}
