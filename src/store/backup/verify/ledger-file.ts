import { overwrite, readIfPresent, type BackupStorage } from '../archive/index.ts'
import { encodeJson } from '../../../base/index.ts'
import { parseLedger, type BackupVerificationLedger } from './ledger.ts'

const LEDGER_FILE = 'verified.json'

/** An empty one if the place has none. */
export async function readLedger(place: BackupStorage): Promise<BackupVerificationLedger> {
  return parseLedger((await readIfPresent(place, LEDGER_FILE))?.toString() ?? '')
}

/** Reads it afresh, so that another process loses its change only within one round trip. */
export async function changeLedger(
  place: BackupStorage,
  change: (ledger: BackupVerificationLedger) => Partial<BackupVerificationLedger>,
): Promise<BackupVerificationLedger> {
  const before = await readLedger(place)
  const ledger = { ...before, ...change(before) }
  if (JSON.stringify(ledger) === JSON.stringify(before)) return ledger
  await overwrite(place, LEDGER_FILE, () => [encodeJson(ledger)])
  return ledger
}
