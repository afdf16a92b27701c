import { bytesText } from '../../../base/index.ts'
import { realClock } from '../../../os/index.ts'
import type { BackupLocationConfig, BackupOwner, BackupStorage } from '../archive/index.ts'
import { DAY_MS, progressOf } from './ledger.ts'
import type { BackupVerificationLedger, DamagedBackupFile, TestRestoreRecord } from './ledger.ts'
import type { FileCheck } from './store-files.ts'
import type { StoreHashSource } from './store.ts'

/** What to check, and with what. */
export interface VerifyRoundOptions {
  readonly location: BackupLocationConfig
  readonly passwordFile: string
  readonly scratch: string
  /** A round of the schedule: it checks what is due, and reads at most this much in a day. */
  readonly schedule?: { readonly budgetBytes: number } | undefined
  /**
   * The store whose newest backup is proven, and compared with it. Without one, that of each store
   * is proven, unless another was restored from it. The schedule reads no other store's files.
   */
  readonly running?: { readonly owner: BackupOwner; readonly hashAt: StoreHashSource } | undefined
  readonly tell: (progress: string) => void
  readonly signal: AbortSignal
}

/** What became of a proof. `unproven` says nothing against the backup. */
export interface TestRestoreOutcome {
  readonly outcome: 'proven' | 'damaged' | 'unproven'
  readonly message: string
}

/** The proof of the store or of one volume. */
export interface BackupCheckResult extends TestRestoreOutcome {
  /** `store`, `volumes` for all of them, or the claim or else the handle of one. */
  readonly subject: string
  readonly backup: string
}

/** What one round has read and found so far. The checks of the store and of volumes share it. */
export class RoundState {
  readonly order: VerifyRoundOptions & { readonly place: BackupStorage }
  readonly before: BackupVerificationLedger
  /** Whether the checks that come once a day are due. */
  readonly isNewDay: boolean
  /** When the schedule's day began. */
  readonly since: number
  readonly checks: BackupCheckResult[] = []
  /** By their texts. */
  readonly damage = new Map<string, DamagedBackupFile>()
  readonly checkedFiles = new Set<string>()
  /** The bytes that were read in this day. */
  spent: number

  constructor(order: RoundState['order'], before: BackupVerificationLedger) {
    const now = realClock.wallTime()
    const { since = 0, bytes = 0 } =
      progressOf(before, order.running?.owner.identity?.id).spent ?? {}
    this.order = order
    this.before = before
    this.isNewDay = order.schedule === undefined || now - since >= DAY_MS || now < since
    this.since = this.isNewDay ? now : since
    this.spent = this.isNewDay ? 0 : bytes
  }

  get left(): number {
    return (this.order.schedule?.budgetBytes ?? Infinity) - this.spent
  }

  /** False if it has to wait for another day. What no day has room for is reported. */
  spend(about: Pick<BackupCheckResult, 'subject' | 'backup'>, bytes: number): boolean {
    const budgetBytes = this.order.schedule?.budgetBytes ?? Infinity
    if (bytes > budgetBytes && this.isNewDay) {
      const message = `its size of ${bytesText(bytes)} exceeds the setting backup-verify-budget`
      this.checks.push({ ...about, outcome: 'unproven', message })
    }
    if (bytes > this.left) return false
    this.spent += bytes
    this.order.tell(`restoring ${about.subject} from ${about.backup} (${bytesText(bytes)})`)
    return true
  }

  /** Checks the files that this round has not read yet. */
  async checkFiles(
    files: readonly string[],
    check: (file: string) => Promise<FileCheck>,
  ): Promise<void> {
    for (const file of files.filter((one) => !this.checkedFiles.has(one))) {
      const { bytes, damage } = await check(file)
      if (bytes === 0 && damage === undefined) continue
      this.checkedFiles.add(file)
      this.spent += bytes
      if (damage !== undefined) this.note(damage)
    }
  }

  /** Takes over damage that an earlier round has found. */
  keep(isKept: (damage: DamagedBackupFile) => boolean): void {
    for (const damage of this.before.damage.filter(isKept)) this.note(damage)
  }

  note(damage: DamagedBackupFile): void {
    this.damage.set(damage.text, damage)
  }
}

/** The ledger's record of a proof that has just ended. */
export function proofOf({ outcome, message }: TestRestoreOutcome): TestRestoreRecord {
  return { time: realClock.wallTime(), damage: outcome === 'damaged' ? message : undefined }
}
