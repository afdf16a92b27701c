// The rules that hold at every moment, under any faults.
import type { PlacementRecord } from '../../../kube/addons/local-volumes/node/state.ts'
import type { Point } from '../../../kube/addons/local-volumes/pool/points.ts'
import type { PlacementSpec } from '../../../kube/api/objects/volume-placement.ts'
import type { Lineage, VolumeVersion } from '../../../kube/api/objects/volume-version.ts'

/** The content of a volume. Bit n is set if it has write n. */
export type Writes = bigint

export interface Snapshot extends Omit<Point, 'kind'> {
  readonly isHistory: boolean
  readonly writes: Writes
  readonly version: VolumeVersion | undefined
}

/** What a node has of the volume. */
export interface VolumeDisk {
  files?: { writes: Writes; lineage?: Lineage | undefined } | undefined
  staged?: { writes: Writes; token: string; version: VolumeVersion | undefined } | undefined
  /** The target's folder in the move of a plain volume. A power cut leaves only `synced`. */
  incoming?: { writes: Writes; synced: Writes; sealed?: string | undefined } | undefined
  /** Ordered by serial. */
  points: readonly Snapshot[]
  aside: readonly Writes[]
  record?: PlacementRecord | undefined
  isFull?: boolean
  /** Its node is off for good. */
  isLost?: boolean
}

const ONE_WRITER = 'never two writers'
const ONLY_COPY = 'the only good copy is never deleted'

/** Sees every write of a pod, every change of a disk, and every epoch. */
export class Judge {
  /** The first broken rule. It is not thrown, since the keeper would catch that and try again. */
  problem: string | undefined
  readonly #disks: VolumeDisk[] = []
  #nextWrite: Writes = 1n
  /** The acknowledged writes that some disk must have. */
  #owed: Writes = 0n
  /** The writes that the next pod must find. */
  #expected: Writes = 0n
  /** The content of the last transfer that has succeeded, by receiver. */
  readonly #copied = new Map<string | undefined, Writes>()

  addDisk(): VolumeDisk {
    const disk = { points: [], aside: [] }
    this.#disks.push(disk)
    return disk
  }

  /** The holder may start a pod at any moment, so a pod on any other node is a second writer. */
  checkWriter(node: string, holder: string): void {
    if (node !== holder)
      this.#fail(ONE_WRITER, `a pod runs on ${node}, and ${holder} is the holder`)
  }

  /** Makes a durable write of a pod, and acknowledges it. */
  write(node: string, { files }: VolumeDisk): void {
    if (files === undefined) return this.#fail(ONLY_COPY, `the pod on ${node} has no files`)
    if (this.#expected & ~files.writes) this.#fail(ONLY_COPY, `the pod on ${node} misses writes`)
    files.writes |= this.#nextWrite
    this.#nextWrite <<= 1n
    this.#expected = files.writes
    this.#owed |= files.writes
  }

  checkDisks(change: string): void {
    let kept = 0n
    let isUsable = false
    for (const { files, points, aside, isLost } of this.#disks) {
      for (const writes of aside) kept |= writes
      for (const { writes } of points) kept |= writes
      kept |= files?.writes ?? 0n
      isUsable ||= !isLost && (files !== undefined || points.length > 0)
    }
    if (this.#owed & ~kept) this.#fail(ONLY_COPY, `${change}, and acknowledged writes are gone`)
    if (!isUsable) this.#fail(ONLY_COPY, `${change}, and no node can go on`)
  }

  onCopied(receiver: string | undefined, writes: Writes): void {
    this.#copied.set(receiver, writes)
  }

  /** A failover may lack what was not copied. One that an operator forces takes any copy. */
  onFailover({ holder }: PlacementSpec, isForced: boolean): void {
    this.#expected &= isForced ? 0n : (this.#copied.get(holder) ?? this.#expected)
  }

  /** The displaced writes are history now, which a new copy does not get. */
  onRewound(to: Writes, displaced: Writes): void {
    this.#expected &= to
    this.#owed &= ~displaced | to
  }

  #fail(rule: string, what: string): void {
    this.problem ??= `${rule}: ${what}`
  }
}
