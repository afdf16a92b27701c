import type { Clock } from '../../../base/index.ts'
import type { Pod } from '../../api/generated/core.ts'
import type { ResourceAmounts } from '../../api/objects/requests.ts'
import type { CriClient } from '../cri/cri-client.ts'
import type { CriRuntime } from '../cri/cri-runtime.ts'
import type { NodeVolumeManager } from '../volumes/node-volume-manager.ts'

/** What the stats of a real node are read from. */
export interface NodeStatsDeps {
  readonly clock: Clock
  readonly nodeName: string
  readonly cri: Pick<CriClient, 'call'>
  readonly runtime: Pick<CriRuntime, 'podState' | 'logPathOf' | 'cgroupOf' | 'probeCounts'>
  readonly volumes: Pick<NodeVolumeManager, 'pathOf'>
  /** For a volume whose size a quota limits, and not its file system. */
  readonly quotaAt?: (
    path: string,
  ) => Promise<{ readonly usedBytes: number; readonly limitBytes: number } | undefined>
  readonly pods: () => readonly Pod[]
  readonly capacity: () => ResourceAmounts
  readonly rootDir: string
  /** Without cgroups of its own, the node's root cgroup would show other programs too. */
  readonly hasCgroups: boolean
  /** Stands for `/` in tests. */
  readonly root?: string
}
