// The points of a claim: each set of its files that could be restored, and which one to take. Pure.
import { createHash } from 'node:crypto'
import { UsageError } from '../../../base/index.ts'
import type { ResticVolumeSnapshot } from '../../../kube/addons/local-volumes/backups/restic.ts'
import type {
  NodeRestorePoint,
  NodeRestorePointRef,
} from '../../../kube/addons/local-volumes/restores/requests.ts'
import {
  bestFirst,
  compareSets,
  isNewer,
  rivalsOf,
  type VolumeFileSet,
} from '../../../kube/api/backups/claim-data.ts'
import type { VolumeAncestry } from '../../../kube/api/objects/lineage/descent.ts'
import { timeText } from '../../../kube/api/times.ts'

const ID_LENGTH = 8
const ID_LENGTH_MIN = 4

/** `retained` is the volume of a deleted claim. The store does not know of an `orphan`. */
export type RestorePointKind =
  'live' | 'replica' | 'history' | 'volume-snapshot' | 'aside' | 'retained' | 'orphan' | 'backup'

/** A set of a claim's files. */
export type RestorePoint = VolumeFileSet & {
  /** The same in each listing, until a replica receives newer files. A backup has restic's. */
  readonly id: string
  readonly kind: RestorePointKind
  readonly capacityBytes?: number | undefined
  /**
   * Of a retained volume: its time is that of its claim's deletion, and not that of the listing.
   */
  readonly isDated?: boolean | undefined
  /** Of the backup, the VolumeSnapshot, or the folder that is set aside. */
  readonly name?: string | undefined
} & (
    | { readonly saved: ResticVolumeSnapshot; readonly place: string; readonly node?: undefined }
    | { readonly address: NodeRestorePointRef; readonly node: string; readonly saved?: undefined }
  )

/** How a user names a point. With neither, it is the newest backup of the present files. */
export interface RestorePointSelector {
  readonly point?: string | undefined
  /** Unix milliseconds. */
  readonly time?: number | undefined
}

export function backupPoint(saved: ResticVolumeSnapshot, place: string): RestorePoint {
  const { id, time, version, volume, claim, ancestors, capacityBytes, backup: name } = saved
  const common = { time, version, volume, claim, ancestors, capacityBytes, name }
  return { ...common, id: id.slice(0, ID_LENGTH), kind: 'backup', saved, place }
}

/** `filesKind` is what the store makes of the files that pods would mount on this node. */
export function nodePoint(
  found: NodeRestorePoint,
  node: string,
  filesKind: RestorePointKind,
): RestorePoint {
  const { kind, volume, name, time, version, capacityBytes, ancestors } = found
  const isOrphan = kind === 'files' && filesKind === 'orphan'
  // A snapshot of the history is the same on each node that has it.
  const identity = [kind, volume, name, kind === 'history' ? '' : node].join(' ')
  return {
    id: createHash('sha256').update(identity).digest('hex').slice(0, ID_LENGTH),
    kind: kind === 'files' ? filesKind : kind,
    time,
    version,
    volume,
    ancestors,
    isInUse: kind === 'files' && filesKind === 'live',
    isOrphan,
    isClaimed: isOrphan && found.isClaimed,
    capacityBytes,
    name: kind === 'history' || kind === 'replica' ? undefined : name,
    node,
    address: { kind, volume, name },
  }
}

/** What a volume descends from once it has received the files of a point. */
export function descentOfPoint(
  { volume, ancestors = [], time, version }: RestorePoint,
  askedAt?: number,
): VolumeAncestry {
  const source = { volume, time, epoch: version?.epoch, position: version?.position, askedAt }
  return { ancestors: [volume, ...ancestors], sources: [source] }
}

/** Whether a point is the first of sorted ones, or may be as new as that. */
export function isNewest(point: RestorePoint, sorted: readonly RestorePoint[]): boolean {
  if (point === sorted[0]) return true
  const isComparable = point.version !== undefined && point.volume === sorted[0]?.volume
  return (
    (isComparable || point.isClaimed === true) && !sorted.some((other) => isNewer(other, point))
  )
}

/**
 * The point that a user means, among sorted ones. Throws if there is none, no single one, or only a
 * damaged one.
 */
export function choosePoint(
  sorted: readonly RestorePoint[],
  { point: id, time }: RestorePointSelector,
  { claim, isPrimaryLost }: { readonly claim: string; readonly isPrimaryLost: boolean },
): RestorePoint {
  const advice = `keelson volume points ${claim} lists its restore points`
  if (id !== undefined) {
    const [found, other] = sorted.filter((one) => hasId(one, id))
    if (found === undefined) {
      const hasReplica = sorted.some(({ kind }) => kind === 'replica')
      const cause = hasReplica ? ' (a replica gets a new ID whenever it receives newer files)' : ''
      throw new UsageError(`${claim} has no restore point ${id}${cause}; ${advice}`)
    }
    if (other === undefined) return found
    throw new UsageError(
      `several restore points of ${claim} have an ID that begins with ${id}; ${advice}`,
    )
  }
  if (time !== undefined) {
    // An older set can have a later time, as when it was set aside, so the clock decides here.
    const dated = sorted.filter(hasTime)
    const fit = dated.filter((one) => one.time <= time).toSorted((a, b) => b.time - a.time)
    if (fit[0] !== undefined) return unlessDamaged(fit[0], fit, claim)
    throw new Error(`${claim} has no restore point from ${timeText(time)} or earlier; ${advice}`)
  }
  const backup = newestBackup(sorted, claim)
  const isOwnReplica = (one: RestorePoint): boolean =>
    one.kind === 'replica' && one.isOfBoundVolume !== false
  const replica = isPrimaryLost ? sorted.find(isOwnReplica) : undefined
  const chosen = replica && backup ? newerOf(replica, backup, claim) : (replica ?? backup)
  const others = bestFirst(sorted).filter((one) => one.kind === 'backup' || one === replica)
  if (chosen !== undefined) return unlessDamaged(chosen, others, claim)
  throw new Error(
    `no backup of ${claim} was found; check the claim's name, pass a backup location with --from, ` +
      `or choose a --point: ${advice}`,
  )
}

/**
 * Only a user may choose a damaged backup, or pass over it. `sorted` has the best other point
 * first.
 */
export function unlessDamaged(
  point: RestorePoint,
  sorted: readonly RestorePoint[],
  claim: string,
): RestorePoint {
  const damage = damageText(point)
  if (damage === undefined) return point
  const next = sorted.find((one) => one.saved?.damage === undefined)
  const other = next ? `--point ${next.id} for ${pointText(next)}, or ` : ''
  const advice =
    `run keelson restore claim or volume extract with ${other}--point ${point.id} to try the ` +
    'damaged backup anyway'
  throw new Error(`${claim}: ${damage}; ${next ? '' : 'no other backup is intact; '}${advice}`)
}

/** Undefined unless the point is a backup whose last proof has failed. */
export function damageText(point: RestorePoint): string | undefined {
  const damage = point.saved?.damage
  return damage === undefined ? undefined : `${pointText(point)} is damaged: ${damage}`
}

/** The replica wins a tie, since it needs no download. Throws if only the user can tell. */
export function newerOf(replica: RestorePoint, backup: RestorePoint, claim: string): RestorePoint {
  const order = compareSets(replica, backup)
  if (order === 'unordered') throw questionFor([replica, backup], claim)
  return order === 'older' ? backup : replica
}

/** Such as `the replica on node-2 of 2026-01-02T03:04:05Z`. */
export function pointText(point: RestorePoint): string {
  const time = timeText(point.time)
  const { name, node } = point
  switch (point.kind) {
    case 'backup':
      return `the backup ${name} of ${time}`
    case 'replica':
      return `the replica on ${node} of ${time}`
    case 'history':
      return `the snapshot on ${node} of ${time}`
    case 'volume-snapshot':
      return `the VolumeSnapshot ${name} on ${node} of ${time}`
    case 'aside':
      return `the files that were set aside on ${node} at ${time}`
    case 'retained':
      return `the files of the deleted claim on ${node}`
    case 'orphan':
      return `the files on ${node} that the store has no record of`
    case 'live':
      return `the present files on ${node}`
  }
}

/** Files that pods could mount are dated by the listing, whenever they were last written. */
export function hasTime(point: RestorePoint): boolean {
  return point.saved !== undefined || point.address.kind !== 'files' || point.isDated === true
}

function newestBackup(sorted: readonly RestorePoint[], claim: string): RestorePoint | undefined {
  const [first, ...others] = bestFirst(sorted.filter(({ kind }) => kind === 'backup'))
  const [rival] = first ? rivalsOf(first, [first, ...others]) : []
  if (first && rival) throw questionFor([first, rival], claim)
  return first
}

function hasId(point: RestorePoint, id: string): boolean {
  return id.length >= ID_LENGTH_MIN && (point.saved?.id ?? point.id).startsWith(id)
}

function questionFor(points: readonly RestorePoint[], claim: string): Error {
  const choices = points.map((one) => `--point ${one.id} for ${pointText(one)}`)
  const question = `Keelson cannot tell which files of ${claim} are newer`
  return new Error(`${question}; run keelson restore claim ${claim} with ${choices.join(', or ')}`)
}
