import type { Node } from '../../api/generated/core.ts'
import type { ClientWorld } from '../../client/world.ts'
import type { PodConfigurer } from '../config/pod-configurer.ts'
import type { PodSources } from '../sources/pod-sources.ts'
import type { PodVolumes } from '../volumes/pod-volumes.ts'
import type { Call } from './calls.ts'
import type { CriClient } from './client.ts'
import type { Images } from './images.ts'
import type { ShimSweeper } from './orphaned-shims.ts'
import type { PodCache } from './pod-cache.ts'
import type { PodCgroups } from './pod-cgroups.ts'

/** The part of an agent's world that its runtime uses. */
export type RuntimeWorld = Pick<ClientWorld, 'clock' | 'log' | 'signal'>

/** Options of `CriRuntime.open`. */
export interface CriRuntimeOptions {
  readonly cri: CriClient
  readonly config: Pick<
    PodConfigurer,
    'review' | 'sandbox' | 'sandboxConfig' | 'container' | 'terminationMessage'
  >
  readonly volumes: Pick<PodVolumes, 'podDir' | 'setUp' | 'update' | 'tearDown' | 'listPods'>
  readonly sources: Pick<PodSources, 'get' | 'subscribe'>
  readonly node: () => Node
  readonly hostIp: string
  /** Holds a directory `NAMESPACE_NAME_UID` for each pod. */
  readonly logsDir: string
  /** False where the agent may not make cgroups, as without root. */
  readonly cgroups: boolean
}

/** What the operations on sandboxes and containers share. */
export interface Parts extends RuntimeWorld, Omit<CriRuntimeOptions, 'cgroups'> {
  readonly call: Call
  readonly cache: PodCache
  readonly images: Images
  readonly shims: ShimSweeper
  readonly cgroups: PodCgroups | undefined
}
