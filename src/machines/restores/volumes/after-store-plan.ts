// Which volumes a cluster takes whose store has just been restored on a new machine. Pure.
import { megabytes } from '../../../kube/addons/local-volumes/room.ts'

/** A local volume that the restored store names. */
export interface VolumeToRestore {
  readonly name: string
  readonly node: string
  /** The other nodes that had a replica of it. */
  readonly replicas: readonly string[]
  /** The room that it needs on the new machine. Undefined if no backup has it. */
  readonly bytes: number | undefined
}

/** What is known of the machines. */
export interface VolumeRestoreMachines {
  /** The nodes that the restore has started. The first takes the volumes of lost ones. */
  readonly own: readonly string[]
  /** The other nodes whose machines still run. */
  readonly running: ReadonlySet<string>
  readonly freeBytes: number
}

/**
 * Why each volume is left for later, by its name. All others are restored. The volumes of one node
 * go together or not at all, because a pod may need several of them.
 */
export function reasonsToLeave(
  volumes: readonly VolumeToRestore[],
  { own, running, freeBytes }: VolumeRestoreMachines,
): ReadonlyMap<string, string> {
  const reasons = new Map<string, string>()
  let room = freeBytes
  for (const [node, all] of Map.groupBy(volumes, (one) => one.node)) {
    const alive = [node, ...all.flatMap(({ replicas }) => replicas)].find((one) => running.has(one))
    const needed = own.includes(node) ? 0 : all.reduce((sum, { bytes = 0 }) => sum + bytes, 0)
    let reason: string | undefined
    if (alive === node) reason = `its machine ${node} still runs, and may have newer data`
    else if (alive) reason = `${alive} still runs, and has a replica of a volume of ${node}`
    else if (needed > room) {
      const free = `${own[0]} has room for ${megabytes(room)}`
      reason = `the volumes of ${node} need ${megabytes(needed)}, and ${free}`
    } else room -= needed
    for (const { name, bytes } of all) {
      const why =
        reason ?? (bytes === undefined ? 'no complete backup contains this volume' : undefined)
      if (why !== undefined) reasons.set(name, why)
    }
  }
  return reasons
}
