// Which snapshots of a repository stay, and which one a volume counts on. Pure.
import { originOf } from '../../../backup/archive/index.ts'
import { newestComplete, type Saved } from '../../../kube/addons/local-volumes/backups/restic.ts'
import type { VolumeBackup } from '../../../kube/api/objects/volume-backup.ts'
import { compareVersions, newestOf } from '../../../kube/api/objects/volume-version.ts'
import { troubleOf, trustedAmong, type Ledger } from './ledger.ts'

/** What decides which snapshots stay. */
export interface Retention {
  readonly clusterId: string
  /** The names of the store's backups that still exist. */
  readonly backups: readonly string[]
  /** The handles of the volumes that still exist. */
  readonly volumes: readonly string[]
  readonly proofs?: Ledger['proofs']
}

/**
 * The cluster's scheduled snapshots whose backup is gone. What a restore would take for a volume
 * that exists stays with its group, so a run of failures leaves it one. Takes the oldest first.
 */
export function expiredSnapshots(saved: readonly Saved[], rules: Retention): readonly Saved[] {
  const newest = newestComplete(saved)
  const trusted = newestComplete(trustedAmong(saved, rules.proofs ?? {}))
  const needed = new Set(
    rules.volumes.flatMap((volume) => {
      const own = saved.filter((one) => one.volume === volume)
      const taken = newest.get(volume) ?? newestOf(own).at(-1)
      if (taken === undefined) return []
      return [taken, trusted.get(volume) ?? taken, ...rivalsOf(taken, own)].flatMap(
        ({ backup, group }) => {
          return [volume, ...group].map((one) => `${backup}/${one}`)
        },
      )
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

/** What a repository holds. */
export interface Holdings {
  /** The repository's URL. */
  readonly place: string
  /** The oldest first. */
  readonly saved: readonly Saved[]
  readonly proofs?: Ledger['proofs']
}

/** What a volume says after a repository was read. A newer backup at another place still counts. */
export function nextSaved(
  volume: string,
  before: VolumeBackup | undefined,
  holdings: Holdings,
): VolumeBackup | undefined {
  const elsewhere = before?.place === holdings.place ? undefined : before
  const both = [elsewhere ?? [], backupIn(holdings, volume) ?? []].flat()
  const intact = both.filter(({ damage }) => damage === undefined)
  const candidates = intact.length > 0 ? intact : both
  return newestOf(candidates.toSorted((a, b) => a.time - b.time)).at(-1)
}

function backupIn(
  { place, saved, proofs = {} }: Holdings,
  volume: string,
): VolumeBackup | undefined {
  const related = saved.filter((one) => one.volume === volume || one.group.includes(volume))
  const newest = newestComplete(related).get(volume)
  if (newest === undefined) return undefined
  // A damaged snapshot of another volume in the group leaves this one restorable.
  const trustedIds = new Set(trustedAmong(related, proofs).map(({ id }) => id))
  const usable = related.filter((one) => one.volume !== volume || trustedIds.has(one.id))
  const trusted = newestComplete(usable).get(volume)
  const { backup, time, version } = trusted ?? newest
  const { failure, latest } = troubleOf(proofs, volume)
  if (trusted === undefined) return { backup, time, version, place, damage: failure?.damage }
  const newerDamage = trusted === newest ? undefined : failure?.damage
  return { backup, time, version, place, provenAt: latest?.time, newerDamage }
}
