// Which snapshots of a repository stay, and which one a volume counts on. Pure.
import { originOf } from '../../../backup/archive/index.ts'
import { newestComplete, type Saved } from '../../../kube/addons/local-volumes/backups/restic.ts'
import type { VolumeBackup } from '../../../kube/api/objects/volume-backup.ts'
import { compareVersions, newestOf } from '../../../kube/api/objects/volume-version.ts'

/** What decides which snapshots stay. */
export interface Retention {
  readonly clusterId: string
  /** The names of the store's backups that still exist. */
  readonly backups: readonly string[]
  /** The handles of the volumes that still exist. */
  readonly volumes: readonly string[]
}

/**
 * The cluster's scheduled snapshots whose backup is gone. What a restore would take for a volume
 * that exists stays with its group, so a run of failures leaves it one. Takes the oldest first.
 */
export function expiredSnapshots(saved: readonly Saved[], rules: Retention): readonly Saved[] {
  const newest = newestComplete(saved)
  const needed = new Set(
    rules.volumes.flatMap((volume) => {
      const own = saved.filter((one) => one.volume === volume)
      const taken = newest.get(volume) ?? newestOf(own).at(-1)
      if (taken === undefined) return []
      return [taken, ...rivalsOf(taken, own)].flatMap(({ backup, group }) => {
        return [volume, ...group].map((one) => `${backup}/${one}`)
      })
    }),
  )
  return saved.filter(({ volume, backup }) => {
    if (originOf(backup)?.clusterId !== rules.clusterId) return false
    return !needed.has(`${backup}/${volume}`) && !rules.backups.includes(backup)
  })
}

/** The newest snapshots of other lineages. Only a user can say that `taken` replaces them. */
function rivalsOf(taken: Saved, own: readonly Saved[]): readonly Saved[] {
  const versioned = newestOf(own.filter(({ version }) => version !== undefined))
  return versioned.filter(({ version }) => compareVersions(version, taken.version) === 'unordered')
}

/**
 * What a volume says after the repository at `place` was read, which holds `saved`. A newer backup
 * at another place still counts. Takes the oldest first.
 */
export function nextSaved(
  volume: string,
  before: VolumeBackup | undefined,
  { place, saved }: { readonly place: string; readonly saved: readonly Saved[] },
): VolumeBackup | undefined {
  const taken = newestComplete(saved).get(volume)
  const here = taken && { backup: taken.backup, time: taken.time, version: taken.version, place }
  const elsewhere = before?.place === place ? undefined : before
  const both: readonly VolumeBackup[] = [elsewhere ?? [], here ?? []].flat()
  return newestOf(both.toSorted((a, b) => a.time - b.time)).at(-1)
}
