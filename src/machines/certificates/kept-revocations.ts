// A member keeps the revocations on its disk, because a restored store has only those of its time.
import { join } from 'node:path'
import { encodeJson, parseRecord } from '../../base/index.ts'
import { ConfigMap } from '../../kube/api/generated/core.ts'
import { missingFrom, REVOCATIONS } from '../../kube/api/objects/revocations.ts'
import type { RevocationData } from '../../kube/api/objects/revocations.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { replaceFile, textOrEmpty } from '../../os/index.ts'
import { FILES } from '../layout/machine-dir.ts'
import { RESTORE_BUMP } from '../../base/backups/restore-bump.ts'

/** The ConfigMap as a member has last seen it. */
interface CachedRevocations {
  readonly revision: number
  readonly data: RevocationData
}

/**
 * Notes the ConfigMap that a watch has delivered, and puts back what a restore has taken out of
 * it. Resolves with the revocations that are in force. `asAdministrator` is called only then.
 */
export async function keepRevocations(
  dir: string,
  watched: ConfigMap | undefined,
  asAdministrator: () => Promise<KubeClient>,
): Promise<ConfigMap | undefined> {
  const file = join(dir, FILES.revocations)
  const kept = parseRecord(textOrEmpty(file)) as CachedRevocations | undefined
  const isDoubted = kept !== undefined && mayBeRestored(watched, kept)
  const current = isDoubted ? await putBack(await asAdministrator(), kept) : watched
  if (current === undefined || revisionOf(current) === kept?.revision) return current
  const seen: CachedRevocations = { revision: revisionOf(current), data: current.data ?? {} }
  await replaceFile(file, encodeJson(seen))
  return current
}

async function putBack(
  client: KubeClient,
  kept: CachedRevocations,
): Promise<ConfigMap | undefined> {
  // The watch may only lag.
  const stored = await client.get(ConfigMap, REVOCATIONS)
  const data = mayBeRestored(stored, kept) ? missingFrom(stored?.data ?? {}, kept.data) : {}
  if (Object.keys(data).length === 0) return stored
  return stored
    ? client.patch(ConfigMap, REVOCATIONS, { data })
    : client.create(ConfigMap, { metadata: REVOCATIONS, data })
}

/** A restored object has an older version, and the next write gives it a far later one. */
function mayBeRestored(stored: ConfigMap | undefined, { revision }: CachedRevocations): boolean {
  const step = stored === undefined ? -1 : revisionOf(stored) - revision
  return step < 0 || step > RESTORE_BUMP / 2
}

function revisionOf({ metadata }: ConfigMap): number {
  return Number(metadata.resourceVersion)
}
