/** The first step of the agent's path for backups: `POST /volume-backups`. */
export const BACKUPS_ROUTE = 'volume-backups'

/** A restic repository, with all that opens it. It holds secrets. */
export interface Repository {
  readonly url: string
  readonly password: string
  readonly s3?:
    | Readonly<Record<'region' | 'accessKeyId' | 'secretAccessKey' | 'sessionToken', string>>
    | undefined
}

/** The size and the class of a PersistentVolume. */
export interface VolumeShape {
  readonly capacityBytes: number | undefined
  readonly storageClass: string | undefined
}

/** What an agent does with its volumes, which are named by their handles. */
export type Work =
  | {
      readonly type: 'save'
      readonly backup: string
      readonly volumes: readonly string[]
      /** The claim of each volume that has one, as `NAMESPACE/NAME`. */
      readonly claims?: Readonly<Record<string, string>>
      /** What a restore needs of each volume when its PersistentVolume is gone. */
      readonly shapes?: Readonly<Record<string, VolumeShape>>
      /** Of the repository that the caller sees. The node may have another at the same path. */
      readonly repositoryId: string
    }
  | {
      readonly type: 'restore'
      readonly volume: string
      readonly capacityBytes: number
      /** restic's id. Undefined if the repository has none, which matters if the volume is lost. */
      readonly snapshot: string | undefined
      /** The volume was last on another node, so a copy on this one is outdated. */
      readonly isMoved?: boolean
    }

/** The caller repeats an order until it has an answer with results. `id` makes that one job. */
export type Order = Work & { readonly id: string; readonly repository: Repository }

/** What became of one volume. A restore leaves a volume that is `present` as it is. */
export type Result = { readonly volume: string } & (
  | { readonly outcome: 'saved' | 'restored' | 'present'; readonly setAside?: string | undefined }
  | { readonly outcome: 'failed'; readonly error: string }
)

/** Without results, the job still runs. */
export interface Answer {
  readonly results?: readonly Result[]
}
