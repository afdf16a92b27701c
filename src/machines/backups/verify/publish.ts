// Tells the cluster what a round has found, so that `status`, the console and the metrics show it.
import { createHash } from 'node:crypto'
import type { BackupOwner } from '../../../store/backup/archive/index.ts'
import { parseRecord } from '../../../base/index.ts'
import { ConfigMap } from '../../../kube/api/generated/core.ts'
import { PROOF_AGE_MS_MAX } from '../../../kube/api/backups/protection.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'
import { realClock } from '../../../os/index.ts'
import { concerns } from '../repository/files.ts'
import { progressOf } from '../../../store/backup/verify/ledger.ts'
import type { VerifyRoundReport } from '../../../store/backup/verify/round.ts'

const RECORD = { namespace: 'kube-system', name: 'keelson-backup-proofs' }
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

/** The places that were checked lately. */
export async function readPlaceProofs(
  client: KubeClient,
): Promise<readonly BackupVerificationStatus[]> {
  return proofsIn(await client.get(ConfigMap, RECORD))
}

/** Replaces what the cluster knows of a place. */
export async function publishPlaceProof(
  client: KubeClient,
  proof: BackupVerificationStatus,
): Promise<void> {
  const found = await client.get(ConfigMap, RECORD)
  const all = [...proofsIn(found).filter(({ place }) => place !== proof.place), proof]
  const data = Object.fromEntries(all.map((one) => [keyOf(one.place), JSON.stringify(one)]))
  if (found === undefined) await client.create(ConfigMap, { metadata: RECORD, data })
  else await client.update(ConfigMap, { ...found, data })
}

function proofsIn(record: ConfigMap | undefined): readonly BackupVerificationStatus[] {
  return Object.values(record?.data ?? {}).flatMap((text) => {
    const proof = parseRecord(text) as Partial<BackupVerificationStatus> | undefined
    const isRecent = realClock.wallTime() - (proof?.time ?? 0) < PROOF_AGE_MS_MAX
    return isRecent && Array.isArray(proof?.examples) ? (proof as BackupVerificationStatus) : []
  })
}

function keyOf(place: string): string {
  return createHash('sha256').update(place).digest('hex').slice(0, 16)
}
