// The rules that hold at every moment, under any faults.
import type { LastActedVolumePlacement } from '../../../kube/addons/local-volumes/node/state.ts'
import type { BtrfsSnapshot } from '../../../kube/addons/local-volumes/pool/btrfs-volume-snapshots.ts'
import type { VolumeEpochLineage, VolumeVersion } from '../../../kube/api/objects/volume-version.ts'

/** The content of a volume. Bit n is set if it has write n. */
export type VolumeWriteBitset = bigint

export interface SimVolumeSnapshot extends Omit<BtrfsSnapshot, 'kind'> {
  readonly isHistory: boolean
  readonly writes: VolumeWriteBitset
  readonly version: VolumeVersion | undefined
}

/** Files that a failover or a restore has displaced. */
export interface SimDisplacedFiles {
  readonly writes: VolumeWriteBitset
  readonly version: VolumeVersion | undefined
  readonly time: number
}

/** What a node has of the volume. */
export interface SimVolumeDisk {
  files?:
    | {
        writes: VolumeWriteBitset
        lineage?: VolumeEpochLineage | undefined
        position?: number
        capacityBytes?: number
      }
    | undefined
  staged?:
    { writes: VolumeWriteBitset; token: string; version: VolumeVersion | undefined } | undefined
  /** The target's folder in the move of a plain volume. A power cut leaves only `synced`. */
  incoming?:
    | { writes: VolumeWriteBitset; synced: VolumeWriteBitset; sealed?: string | undefined }
    | undefined
  /** Ordered by serial. */
  points: readonly SimVolumeSnapshot[]
  /** The snapshots whose deletion is not synced yet, so that a power cut brings them back. */
  dropped: readonly SimVolumeSnapshot[]
  aside: readonly SimDisplacedFiles[]
  record?: LastActedVolumePlacement | undefined
  isFull?: boolean
  /** Its node is off for good. */
  isLost?: boolean
}

/** The files in a backup, and how many backups were taken until then. */
export interface SimBackupContents {
  readonly count: number
  readonly writes: VolumeWriteBitset
}

const ONE_WRITER = 'never two writers'
const NOT_DELETED = 'the newest data is never deleted'
const NOT_PASSED_OVER = 'the newest data is never passed over without a question'
const RESTORABLE = 'what is called saved can be restored'

/** What a node tells about one volume. */
export type VolumeSimJudgeHooks = Pick<
  VolumeSimJudge,
  'addDisk' | 'write' | 'checkDisks' | 'onOpened' | 'onRewound' | 'onRestored'
>

/** Sees every write of a pod, every change of a disk, every epoch and every backup. */
export class VolumeSimJudge {
  /** The first broken rule. It is not thrown, since the runner would catch that and try again. */
  problem: string | undefined
  readonly #disks: SimVolumeDisk[] = []
  #nextWrite: VolumeWriteBitset = 1n
  /** The acknowledged writes that some disk must have. */
  #owed: VolumeWriteBitset = 0n
  /** The writes that the next pod must find. */
  #expected: VolumeWriteBitset = 0n
  /** For each epoch that a failover has begun, the writes that it must keep. */
  readonly #floors = new Map<string, VolumeWriteBitset>()

  addDisk(): SimVolumeDisk {
    const disk = { points: [], dropped: [], aside: [] }
    this.#disks.push(disk)
    return disk
  }

  /** The primary may start a pod at any moment, so a pod on any other node is a second writer. */
  checkWriters(nodes: readonly string[], primary: string | undefined): void {
    const [first, second] = nodes
    if (second !== undefined) this.#fail(ONE_WRITER, `pods run on ${first} and ${second}`)
    if (first !== undefined && first !== (primary ?? first)) {
      this.#fail(ONE_WRITER, `a pod runs on ${first}, and ${primary} is the primary`)
    }
  }

  /** Makes a durable write of a pod, and acknowledges it. */
  write(node: string, { files, isFull }: SimVolumeDisk): void {
    if (files === undefined) return this.#fail(NOT_DELETED, `the pod on ${node} has no files`)
    if (this.#expected & ~files.writes)
      this.#fail(NOT_PASSED_OVER, `the pod on ${node} misses writes`)
    if (isFull) return
    files.writes |= this.#nextWrite
    this.#nextWrite <<= 1n
    this.#expected = files.writes
    this.#owed |= files.writes
  }

  checkDisks(change: string): void {
    let kept = 0n
    let isUsable = false
    for (const { files, points, staged, aside, isLost } of this.#disks) {
      for (const { writes } of aside) kept |= writes
      for (const { writes } of points) kept |= writes
      kept |= (files?.writes ?? 0n) | (staged?.writes ?? 0n)
      isUsable ||= !isLost && (files !== undefined || staged !== undefined || points.length > 0)
    }
    if (this.#owed & ~kept) this.#fail(NOT_DELETED, `${change}, and acknowledged writes are gone`)
    if (!isUsable) this.#fail(NOT_DELETED, `${change}, and no node can go on`)
  }

  /** A restore must bring the backup that the volume names, or one that has replaced it. */
  checkSaved(named: SimBackupContents, restored: SimBackupContents | undefined): void {
    const isGood = restored && (restored.count > named.count || !(named.writes & ~restored.writes))
    if (!isGood)
      this.#fail(RESTORABLE, `the volume names backup ${named.count}, and none has its writes`)
  }

  /** `floor` has the writes of all copies and backups that the failover could have gone on with. */
  onFailover(epoch: string, floor: VolumeWriteBitset): void {
    if (!this.#floors.has(epoch)) this.#floors.set(epoch, floor)
  }

  /** A failover counts only when a node opens its epoch, since a recovery may undo it before. */
  onOpened({ epoch }: VolumeEpochLineage): void {
    this.#expected &= this.#floors.get(epoch) ?? this.#expected
  }

  /** The user has given up the only node with the newest epoch. Its writes are still owed. */
  onDeclaredOff(floor: VolumeWriteBitset): void {
    this.#expected &= floor
  }

  /** The displaced writes are history now, which a new copy does not get. */
  onRewound(to: VolumeWriteBitset, displaced: VolumeWriteBitset): void {
    this.#expected &= to
    this.#owed &= ~displaced | to
  }

  /** The displaced writes are still owed, since they are set aside. */
  onRestored(to: VolumeWriteBitset): void {
    this.#expected = to
  }

  #fail(rule: string, what: string): void {
    this.problem ??= `${rule}: ${what}`
  }
}
