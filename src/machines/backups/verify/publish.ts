// Tells the cluster what a round has found, so that `status`, the console and the metrics show it.
import { createHash } from 'node:crypto'
import { parseRecord } from '../../../base/index.ts'
import { ConfigMap } from '../../../kube/api/generated/core.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'
import { realClock } from '../../../os/index.ts'
import { PROOF_AGE_MS_MAX } from '../../../base/backups/proof-age.ts'
import type { BackupVerificationStatus } from '../../../store/backup/verify/status.ts'

const RECORD = { namespace: 'kube-system', name: 'keelson-backup-proofs' }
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
