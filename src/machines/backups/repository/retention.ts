// Which snapshots of a repository stay, and which one a volume counts on. Pure.
import { originOf, owns, type BackupOwner } from '../../../store/backup/archive/index.ts'
import {
  completeAmong,
  type ResticVolumeSnapshot,
} from '../../../kube/addons/local-volumes/backups/restic.ts'
import { bestFirst, dataOfClaim, newestFirst } from '../../../kube/api/backups/claim-data.ts'
import { relationOf, rivalsOf } from '../../../kube/api/backups/claim-data.ts'
import type { ClaimWithStoredVolumes, VolumeFileSet } from '../../../kube/api/backups/claim-data.ts'
import {
  stateOfSaved,
  type RestorableVolumeBackup,
} from '../../../kube/api/objects/volume-backup.ts'
import {
  troubleOf,
  trustedAmong,
  type BackupVerificationLedger,
} from '../../../store/backup/verify/ledger.ts'

/** What decides which snapshots stay. */
export interface ResticRetentionInput {
  readonly owner: BackupOwner
  /** The names of the store's backups that still exist. */
  readonly backups: readonly string[]
  /** The claims that still exist, and the volumes that outlive theirs. */
  readonly claims: readonly ClaimWithStoredVolumes[]
  readonly proofs?: BackupVerificationLedger['proofs']
}

/**
 * The store's scheduled snapshots whose backup is gone. What a restore would take for a claim
 * that exists stays with its group, so a run of failures leaves it one. Takes the oldest first.
 */
export function expiredSnapshots(
  saved: readonly ResticVolumeSnapshot[],
  rules: ResticRetentionInput,
): readonly ResticVolumeSnapshot[] {
  const complete = completeAmong(saved)
  const trusted = completeAmong(trustedAmong(saved, rules.proofs ?? {}))
  const needed = new Set(
    rules.claims.flatMap((claim) => {
      const all = dataOfClaim<ResticVolumeSnapshot & VolumeFileSet>(saved, claim)
      const [best] = bestFirst(dataOfClaim<ResticVolumeSnapshot & VolumeFileSet>(complete, claim))
      const [any] = bestFirst(all)
      // A snapshot whose group is incomplete is better than one of other files.
      const taken = best?.relation === any?.relation ? best : any
      if (taken === undefined) return []
      const [intact = taken] = bestFirst(dataOfClaim(trusted, claim))
      return [taken, intact, ...rivalsOf(taken, all)].flatMap(({ backup, volume, group }) => {
        return [volume, ...group].map((one) => `${backup}/${one}`)
      })
    }),
  )
  return saved.filter(({ volume, backup }) => {
    if (!owns(rules.owner, originOf(backup))) return false
    return !needed.has(`${backup}/${volume}`) && !rules.backups.includes(backup)
  })
}

/**
 * The snapshots from which a lost volume may come back unasked, the best first. An earlier volume
 * of the claim counts only if the lost one was restored from it.
 */
export function backupsOfVolume(
  saved: readonly ResticVolumeSnapshot[],
  claim: ClaimWithStoredVolumes,
): readonly (ResticVolumeSnapshot & VolumeFileSet)[] {
  const all = dataOfClaim<ResticVolumeSnapshot & VolumeFileSet>(saved, claim)
  return bestFirst(all).filter((one) => one.relation === 'present' || one.relation === 'displaced')
}

/** What a repository holds. */
export interface ResticRepositoryContents {
  /** The repository's URL. */
  readonly place: string
  /** The oldest first. */
  readonly saved: readonly ResticVolumeSnapshot[]
  readonly proofs?: BackupVerificationLedger['proofs']
}

/** What a volume says after a repository was read. A newer backup at another place still counts. */
export function nextSaved(
  claim: ClaimWithStoredVolumes,
  before: RestorableVolumeBackup | undefined,
  holdings: ResticRepositoryContents,
): RestorableVolumeBackup | undefined {
  const elsewhere = before?.place === holdings.place ? undefined : before
  const both = [elsewhere ?? [], backupIn(holdings, claim) ?? []].flat()
  const intact = both.filter(({ damage }) => damage === undefined)
  const candidates = (intact.length > 0 ? intact : both).map((mark) => {
    const set = stateOfSaved(mark, claim.bound ?? '')
    return { ...set, mark, relation: relationOf(set, claim) }
  })
  return bestFirst(newestFirst(candidates))[0]?.mark
}

function backupIn(
  { place, saved, proofs = {} }: ResticRepositoryContents,
  claim: ClaimWithStoredVolumes,
): RestorableVolumeBackup | undefined {
  const all = backupsOfVolume(completeAmong(saved), claim)
  const [newest] = all
  if (newest === undefined) return undefined
  // A damaged snapshot of another volume in the group leaves this one restorable.
  const intact = trustedAmong(all, proofs)
  const trusted = all.find((one) => intact.includes(one))
  const { backup, time, volume, version } = trusted ?? newest
  const named = {
    backup,
    time,
    place,
    ...(volume === claim.bound
      ? { version }
      : { volume, earlierVersion: version, version: undefined }),
  }
  const damage = troubleOf(proofs, newest.volume).failure?.damage
  if (trusted === undefined) return { ...named, damage }
  // The proof of a later backup, which a restore has displaced, says nothing about this one.
  const displaced = all.filter(({ relation }) => relation !== trusted.relation).map(({ id }) => id)
  const telling = Object.entries(proofs).filter(([id]) => !displaced.includes(id))
  const provenAt = troubleOf(Object.fromEntries(telling), volume).latest?.time
  return { ...named, provenAt, newerDamage: trusted === newest ? undefined : damage }
}
