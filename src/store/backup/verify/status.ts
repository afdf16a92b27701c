import { realClock } from '../../../os/index.ts'
import type { BackupOwner } from '../archive/index.ts'
import { progressOf } from './ledger.ts'
import type { VerifyRoundReport } from './round.ts'
import { concerns } from './store-files.ts'
/** The ledger has all of the damage. */
const EXAMPLES_MAX = 3

/** What is known of one place of backups. Times are Unix milliseconds. */
export interface BackupVerificationStatus {
  readonly place: string
  readonly time: number
  /** When a backup of the store was last restored; 0 if none was, or the last attempt failed. */
  readonly storeProvenAt: number
  /** The file name of that backup. Older releases and the members' metrics do not give it. */
  readonly storeBackup?: string | undefined
  /** How much is damaged or missing. */
  readonly damaged: number
  readonly examples: readonly string[]
}

/** The part of a report that outlasts its round, and concerns one store. */
export function placeProofOf(
  place: string,
  { ledger }: VerifyRoundReport,
  owner: BackupOwner,
): BackupVerificationStatus {
  const { store } = progressOf(ledger, owner.identity?.id)
  const damage = ledger.damage.filter(({ file }) => concerns(owner, file))
  const texts = damage.map(({ text }) => text)
  if (store?.damage !== undefined && !damage.some(({ file }) => file === store.backup)) {
    texts.unshift(`${store.backup} cannot be restored: ${store.damage}`)
  }
  return {
    place,
    time: realClock.wallTime(),
    storeProvenAt: store !== undefined && store.damage === undefined ? store.time : 0,
    storeBackup: store?.backup,
    damaged: texts.length,
    examples: texts.slice(0, EXAMPLES_MAX),
  }
}
