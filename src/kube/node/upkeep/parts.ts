import type { Pod } from '../../api/generated/core.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import type { KubeEventDraft } from '../../client/event-recorder.ts'
import type { LocalVolumeDiskUsage } from '../../csi-protocol/driver.ts'
import type { CriClient } from '../cri/cri-client.ts'
import type { NodeHealthTracker } from '../node-health.ts'
import type { NodePodManager } from '../node-pod-manager.ts'
import type { ContainerRuntime } from '../runtime/runtime.ts'
import type { SoftEvictionPolicy, EvictionThresholds } from './thresholds.ts'

/** The percentages of disk use at which image collection begins and ends. */
export interface ImageGcPolicy {
  readonly high: number
  readonly low: number
}

/** When a container's log is rotated, and how much of it stays. */
export interface ContainerLogPolicy {
  readonly fileBytesMax: number
  /** Includes the file that is being written, so it is at least 2. */
  readonly filesMax: number
}

/** What the periodic tasks of a real node work on. */
export interface NodeHousekeepingDeps extends Pick<KubeClientDeps, 'clock' | 'log' | 'signal'> {
  readonly cri: Pick<CriClient, 'call'>
  readonly runtime: Pick<ContainerRuntime, 'podState'> & {
    logPathOf(runId: string): string | undefined
  }
  readonly pods: Pick<NodePodManager, 'pods' | 'evict' | 'isReleased'>
  readonly health: NodeHealthTracker
  readonly rootDir: string
  readonly podDir: (podUid: string) => string
  /** The memory that the node was told to offer, in bytes. */
  readonly declaredMemory: number | undefined
  /** The cgroup of all pods, if reserved memory limits it. */
  readonly limitedCgroup?: string | undefined
  readonly thresholds: EvictionThresholds
  readonly soft?: SoftEvictionPolicy | undefined
  /** How long a pressure condition outlasts its cause, so that it does not flap. */
  readonly transitionMs: number
  readonly imagePolicy: ImageGcPolicy
  /** The names of images that stay even if no pod uses them. */
  readonly keptImages?: readonly string[] | undefined
  readonly logPolicy: ContainerLogPolicy
  /** Measures the mounted volumes of the built-in driver. */
  readonly localVolumes?: () => Promise<readonly LocalVolumeDiskUsage[]>
  /** Gives a pod an Event. */
  readonly report?: (pod: Pod, event: KubeEventDraft) => void
  /** Whether the control plane may erase something here when it sees the disk's pressure. */
  readonly hasErasable?: () => boolean
}
