import type { VolumeVersion } from '../../../api/objects/volume-version.ts'

/** The first step of the agent's path for backups: `POST /volume-backups`. */
export const BACKUPS_ROUTE = 'volume-backups'
/** What a connection to `/volume-backups/JOB` is upgraded to. */
export const RELAY_PROTOCOL = 'keelson-restic'

/** A restic repository, with all that opens it. It holds secrets. */
export interface ResticRepositoryAccess {
  readonly url: string
  readonly password: string
  /** The key that restic tries first. Each try takes half a second; a wrong one costs no more. */
  readonly keyId?: string | undefined
  /** Only the caller of a job has it. */
  readonly s3?: ResticS3Access | undefined
  /** Rejects if the S3 server does not answer. restic would wait for a quarter of an hour. */
  readonly probe?: ((signal?: AbortSignal) => Promise<void>) | undefined
  /** A node then reaches the repository through the caller of its job, which asks for this. */
  readonly token?: string | undefined
  /** What restic opens in place of `url`. */
  readonly via?: string | undefined
  /** The folder in which restic may keep the repository's index and trees, encrypted. */
  readonly cacheDir?: string | undefined
}

/** Where a repository is in S3, and the credentials for it. */
export interface ResticS3Access {
  /** `s3://BUCKET/PREFIX`. */
  readonly url: string
  /** Empty for Amazon's. */
  readonly endpoint: string
  readonly region: string
  readonly accessKeyId: string
  readonly secretAccessKey: string
  readonly sessionToken: string
}

/** The size, the class and the ancestors of a PersistentVolume. */
export interface VolumeBackupMetadata {
  readonly capacityBytes: number | undefined
  readonly storageClass: string | undefined
  readonly ancestors?: readonly string[] | undefined
}

/** What an agent does with its volumes, which are named by their handles. */
export type VolumeBackupWork =
  | {
      readonly type: 'save'
      readonly backup: string
      readonly volumes: readonly string[]
      /** The claim of each volume that has one, as `NAMESPACE/NAME`. */
      readonly claims?: Readonly<Record<string, string>>
      /** What a restore needs of each volume when its PersistentVolume is gone. */
      readonly shapes?: Readonly<Record<string, VolumeBackupMetadata>>
      /** Of the repository that the caller sees. The node may have another at the same path. */
      readonly repositoryId: string
    }
  | {
      readonly type: 'restore'
      readonly volume: string
      readonly capacityBytes: number
      /** restic's id. Undefined if the repository has none, which matters if the volume is lost. */
      readonly snapshot: string | undefined
      /** The size of the saved files without their holes, if the backup has recorded it. */
      readonly bytes?: number | undefined
      /** Stages the files beside the present ones, for the restore in place of this name. */
      readonly token?: string | undefined
      readonly version?: VolumeVersion | undefined
    }

/** The caller repeats an order until it has an answer with results. `id` makes that one job. */
export type VolumeBackupJobRequest = VolumeBackupWork & {
  readonly id: string
  readonly repository: ResticRepositoryAccess
}

/** What became of one volume. A restore leaves a volume that is `present` as it is. */
export type VolumeBackupJobResult = { readonly volume: string } & (
  | {
      readonly outcome: 'saved' | 'restored' | 'present'
      readonly setAside?: string | undefined
      /** Of a replicated volume that was restored. It can be above the claim's size. */
      readonly limitBytes?: number | undefined
    }
  | { readonly outcome: 'failed'; readonly error: string }
)

/** Without results, the job still runs. */
export interface VolumeBackupJobResponse {
  readonly results?: readonly VolumeBackupJobResult[]
}
