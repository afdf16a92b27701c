// What the checks of a place of backups have found. It lies at that place, so it outlives a leader
// and a restore of the store, and a command and the schedule share it. Pure.
import { parseRecord } from '../../../base/index.ts'

/** One attempt to restore something. All times are Unix milliseconds. */
export interface TestRestoreRecord {
  readonly time: number
  /** Set if it could not be restored, by a fault of the backup. */
  readonly damage?: string | undefined
}

/** An attempt to restore a snapshot of a volume. */
export interface VolumeTestRestoreRecord extends TestRestoreRecord {
  readonly volume: string
}

/** A snapshot of a volume, which the cluster half saves at the same place. */
interface SavedVolume {
  readonly id: string
  readonly volume: string
  readonly time: number
}

/** Something at the place that is missing, or has other bytes than were written. */
export interface DamagedBackupFile {
  /** Relative to the place. Undefined if restic does not say which file it is. */
  readonly file?: string | undefined
  readonly text: string
  readonly isMissing?: boolean | undefined
}

/** How far the checks of one store's backups have come. */
export interface StoreVerificationProgress {
  readonly store?: (TestRestoreRecord & { readonly backup: string }) | undefined
  /** The bytes that the schedule has read since a time. */
  readonly spent?: { readonly since: number; readonly bytes: number } | undefined
  /** The last file whose bytes were checked. The next round goes on after it. */
  readonly cursor?: string | undefined
}

/** Its own progress is that of a store without an identity, as Keelson 0.6 reads and writes it. */
export interface BackupVerificationLedger extends StoreVerificationProgress {
  /** By the store's id. */
  readonly stores?: Readonly<Record<string, StoreVerificationProgress>> | undefined
  /** By restic's id. A volume's last ones stay after their snapshots are gone. */
  readonly proofs: Readonly<Record<string, VolumeTestRestoreRecord>>
  readonly damage: readonly DamagedBackupFile[]
  /** The backup of each snapshot that was seen, since restic does not miss a snapshot's file. */
  readonly snapshots: Readonly<Record<string, string>>
  /**
   * The ids of the keys that were seen since the last backup. restic misses none of them either.
   */
  readonly keys?: readonly string[] | undefined
  /** Whether damage was found in the repository since restic was last told to stop using it. */
  readonly needsRepair?: boolean | undefined
  readonly prunedAt?: number | undefined
  /** Set while a prune runs, and after one that was killed. */
  readonly pruningSince?: number | undefined
  /** When all data was last read for a prune. */
  readonly readAt?: number | undefined
  /** What that read has found. It counts as damage until a later one passes. */
  readonly falseData?: string | undefined
}

/** The schedule's day. It is an hour short, so that a daily backup always begins a new one. */
export const DAY_MS: number = 23 * 3_600_000

/** Nothing is proven if the text is no ledger. */
export function parseLedger(text: string): BackupVerificationLedger {
  const record = parseRecord(text) ?? {}
  const hasRecords = (value: unknown): boolean =>
    isRecord(value) && Object.values(value).every(isRecord)
  const { proofs, damage, snapshots } = record
  const isValid =
    hasRecords(proofs) && Array.isArray(damage) && hasRecords(damage) && isRecord(snapshots)
  return isValid
    ? (record as unknown as BackupVerificationLedger)
    : { proofs: {}, damage: [], snapshots: {} }
}

/** The progress of one store. */
export function progressOf(
  ledger: BackupVerificationLedger,
  storeId: string | undefined,
): StoreVerificationProgress {
  return storeId === undefined ? ledger : (ledger.stores?.[storeId] ?? {})
}

/** The ledger after a change to the progress of one store. */
export function withProgress(
  ledger: BackupVerificationLedger,
  storeId: string | undefined,
  change: StoreVerificationProgress,
): BackupVerificationLedger {
  if (storeId === undefined) return { ...ledger, ...change }
  const stores = { ...ledger.stores, [storeId]: { ...progressOf(ledger, storeId), ...change } }
  return { ...ledger, stores }
}

/** The last failure to restore a volume, the first success since, and the latest proof. */
export function troubleOf(
  proofs: BackupVerificationLedger['proofs'],
  volume: string,
): Readonly<Partial<Record<'failure' | 'success' | 'latest', TestRestoreRecord | undefined>>> {
  const own = Object.values(proofs)
    .filter((one) => one.volume === volume)
    .toSorted((a, b) => a.time - b.time)
  const at = own.findLastIndex(({ damage }) => damage !== undefined)
  return { latest: own.at(-1), ...(at >= 0 && { failure: own[at], success: own[at + 1] }) }
}

/** The proofs that still say something about these snapshots. */
export function currentProofs(
  proofs: BackupVerificationLedger['proofs'],
  saved: readonly SavedVolume[],
): BackupVerificationLedger['proofs'] {
  const ids = new Set(saved.map(({ id }) => id))
  const telling = new Set(
    [...new Set(saved.map(({ volume }) => volume))].flatMap((volume) => {
      const { failure, success, latest } = troubleOf(proofs, volume)
      return [failure, success, latest]
    }),
  )
  const kept = Object.entries(proofs).filter(([id, proof]) => ids.has(id) || telling.has(proof))
  return Object.fromEntries(kept)
}

/**
 * The snapshots that a restore can count on. Those of a volume share most of their bytes. So once
 * one has failed, only those count that have passed since, or were taken after such a pass.
 */
export function trustedAmong<Saved extends SavedVolume>(
  saved: readonly Saved[],
  proofs: BackupVerificationLedger['proofs'],
): readonly Saved[] {
  const volumes = new Set(saved.map(({ volume }) => volume))
  const troubles = new Map([...volumes].map((volume) => [volume, troubleOf(proofs, volume)]))
  return saved.filter(({ id, volume, time }) => {
    const { failure, success } = troubles.get(volume) ?? {}
    const own = proofs[id]
    if (failure === undefined) return true
    if (success === undefined || own?.damage !== undefined) return false
    return (own?.time ?? time) >= success.time
  })
}

function isRecord(value: unknown): value is object {
  return typeof value === 'object' && value !== null
}
