import type { Clock } from '../../../base/index.ts'
import type {
  ResticRepositoryAccess,
  VolumeBackupJobResult,
  VolumeBackupWork,
} from '../../../kube/addons/local-volumes/backups/orders.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'
import type { RestorePointAgentClient } from './restore-point-agent-client.ts'

/** What a restore works with. All its I/O goes through this, so the simulator can run it. */
export interface RestoreCommandDeps {
  readonly client: KubeClient
  readonly agents: RestorePointAgentClient
  /** With the user's password. Undefined if no place or no password is known. */
  readonly repository: ResticRepositoryAccess | undefined
  readonly signal: AbortSignal
  readonly tell: (progress: string) => void
  readonly clock: Clock
  readonly newId: () => string
  /** Has an agent restore from the repository. */
  readonly download: (
    node: string,
    work: VolumeBackupWork & { readonly type: 'restore' },
  ) => Promise<VolumeBackupJobResult>
  /** Records in the PersistentVolumes which backups they can count on. */
  readonly markSaved: () => Promise<void>
}
