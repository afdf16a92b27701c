// Compares the product's verdicts of `keelson status` with the ledger.
import { judgeClaims } from '../../../../machines/status/protection-health.ts'
import { choosePoint } from '../../../../machines/restores/claims/points.ts'
import { backupPoints } from '../../../../machines/restores/claims/survey.ts'
import { errorText } from '../../../../base/index.ts'
import { claimFactsOf } from '../../../../kube/api/backups/claim-data.ts'
import {
  protectionsOf,
  type ClaimBackupProtection,
} from '../../../../kube/api/backups/protection.ts'
import {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../kube/api/generated/core.ts'
import { keyOf, keysOf } from '../../../../kube/api/objects/resource.ts'
import { VolumePlacement } from '../../../../kube/api/objects/volume-placement.ts'
import { judgeVolumes } from '../../../../kube/health/volumes.ts'
import { storageBytes } from '../../../../kube/csi-protocol/capabilities.ts'
import { volumeOfClaim } from '../control-plane.ts'
import { isEarlierState, rowCount, TRUE_STATUS } from './ledger.ts'
import type { VolumeLifecycleCluster } from './life-cluster.ts'
import { PLACE, type SimRepositorySnapshot, type SimBackupLocation } from './sim-backup-location.ts'

const EXPECTATION = { wantsBackups: true, intervalMs: 3_600_000 }
/**
 * These say that the claim may lack writes, and that `keelson volume points` shows where they are.
 */
const SENDS_TO_POINTS = ['WritesLost', 'VolumeKept']

/** The codes of what `status` finds wrong with a claim, and with the volumes that name it. */
export function volumeFindings(
  { api: { view } }: VolumeLifecycleCluster,
  claim: string,
): readonly string[] {
  const all = judgeVolumes(
    view.list(PersistentVolumeClaim),
    view.list(PersistentVolume),
    view.list(Node),
  )
  const volumes = view.list(PersistentVolume).filter(({ spec }) => spec.claimRef?.name === claim)
  const names = [claim, ...keysOf(volumes)]
  return all.flatMap(({ subject, code }) => (names.includes(subject?.name ?? '') && code) || [])
}

/** Judges all that `status` says, and all that it should say, of the claims whose pods run. */
export function checkStatus(cluster: VolumeLifecycleCluster, place: SimBackupLocation): void {
  const { view } = cluster.api
  const objects = {
    claims: view.list(PersistentVolumeClaim),
    volumes: view.list(PersistentVolume),
    placements: view.list(VolumePlacement),
  }
  for (const protection of protectionsOf(objects, cluster.world.clock.wallTime())) {
    if (cluster.runningOf(protection.name) === undefined) continue
    checkSilence(cluster, protection.name)
    checkBackup(cluster, place, protection)
  }
}

/** Rows that the pod lacks, and that a machine has in another volume, need a finding. */
function checkSilence(cluster: VolumeLifecycleCluster, claim: string): void {
  const { api, ledger } = cluster
  const account = ledger.accountOf(claim)
  const isTold = volumeFindings(cluster, claim).some((code) => SENDS_TO_POINTS.includes(code))
  if (isTold && account.missing !== 0n) {
    // The claim has an earlier volume, whose size is its own.
    account.capacityBytes = 0
    account.missing = 0n
  }
  const other = cluster
    .volumesOnline()
    .find(({ disk }) => (disk.files?.writes ?? 0n) & account.missing)
  if (other !== undefined) {
    const rows = `${rowCount(account.missing)} rows that ${other.handle} has`
    ledger.fail(TRUE_STATUS, `it is silent, and the pod of ${claim} runs without ${rows}`)
  }
  const capacityBytes = storageBytes(volumeOfClaim(api.view, claim)?.spec.capacity)
  if (capacityBytes < account.capacityBytes)
    ledger.fail(TRUE_STATUS, `it is silent, and the volume of ${claim} has shrunk`)
}

function checkBackup(
  cluster: VolumeLifecycleCluster,
  place: SimBackupLocation,
  protection: ClaimBackupProtection,
): void {
  const { ledger, world } = cluster
  const { name, backup } = protection
  const { rows } = ledger.accountOf(name)
  const [finding] = judgeClaims([protection], EXPECTATION, world.clock.wallTime())
  const earlier = place.saved.find(
    (one) => one.claim === keyOf(protection) && isEarlierState(one.writes, rows),
  )
  const hasNone = protection.savedAt === undefined && !protection.isBackupDisplaced
  if (earlier && finding?.code === 'VolumeNotSaved' && hasNone)
    ledger.fail(
      TRUE_STATUS,
      `it says that ${name} has no backup, and ${earlier.backup} has its rows`,
    )
  const named = place.everTaken.find((one) => one.name === backup)
  const lacking = named
    ? rows & named.written & ~(restoredRows(cluster, place, protection) ?? rows)
    : 0n
  if (lacking)
    ledger.fail(
      TRUE_STATUS,
      `it says that ${name} is saved in ${backup}, and a restore would lack ${rowCount(lacking)} rows of that time`,
    )
}

/** What `restore claim` would bring from the backups. Undefined if it would ask the user. */
function restoredRows(
  { api: { view } }: VolumeLifecycleCluster,
  { saved }: SimBackupLocation,
  at: ClaimBackupProtection,
): bigint | undefined {
  const volumes = view.list(PersistentVolume).filter(({ spec }) => spec.claimRef?.name === at.name)
  const facts = claimFactsOf(keyOf(at), volumes, volumeOfClaim(view, at.name))
  const points = backupPoints({ saved, location: { url: PLACE } }, facts)
  if (points.length === 0) return 0n
  try {
    return (
      choosePoint(points, {}, { claim: keyOf(at), isPrimaryLost: false })
        .saved as SimRepositorySnapshot
    ).writes
  } catch (error) {
    if (!errorText(error).includes('cannot tell which files')) throw error
    return undefined
  }
}
