import { jobRunner } from '../../store/backup/jobs/run-job.ts'
import type { ClusterCidrRanges } from '../layout/ranges.ts'
import type { VolumeBackupMarkRequest, VolumeBackupRequest } from './volumes/scheduled.ts'

/** What `up` and `init` must know of a backup before they start on it. */
export interface BackupContentsSummary {
  /** Whether it has Kubernetes objects. */
  readonly hasObjects: boolean
  readonly hasEncryptedObjects: boolean
  /** The numbers of `up`'s own nodes. */
  readonly realNodes: number
  readonly simulatedNodes: number
  /** The address ranges, if a cluster of `init` has published them without encryption. */
  readonly ranges?: ClusterCidrRanges | undefined
  readonly hasEncryptedRanges: boolean
  /** Whether it seems to be from k3s or kubeadm, and no cluster of `init` has run on it. */
  readonly isForeign: boolean
  /** The revision of its last write. */
  readonly revision: number
  /** The CAs of its cluster as PEM, unless they are encrypted or not published yet. */
  readonly ca?: string | undefined
  /** The cluster's setting `like`. */
  readonly like?: string | undefined
}

/** The jobs that the cluster half adds to those of the store. */
export interface ClusterJobCalls {
  /** The result is the number of volumes that were saved. */
  readonly volumes: (input: VolumeBackupRequest) => Promise<number>
  readonly marks: (input: VolumeBackupMarkRequest) => Promise<void>
  readonly inspect: (input: { readonly file: string }) => Promise<BackupContentsSummary>
}

export const runClusterJob = jobRunner<ClusterJobCalls>()
