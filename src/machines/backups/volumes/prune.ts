// Deletes what has expired. Of a blob that the index lists twice, `restic prune` keeps one copy
// without reading it. Any node can add a copy with false bytes, and so have the true one deleted.
import { listSaved, restic } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { realClock } from '../../../os/index.ts'
import { listIds } from '../repository/files.ts'
import { changeLedger, readLedger } from '../../../store/backup/verify/ledger-file.ts'
import { DAY_MS } from '../../../store/backup/verify/ledger.ts'
import { findFalseData, hasDuplicates } from '../repository/duplicates.ts'
import type { TestRestoreContext } from '../repository/volume.ts'
import { folderIn, placeOf } from '../repository/repository-files.ts'
import { expiredSnapshots, type ResticRetentionInput } from '../repository/retention.ts'

/**
 * Two nodes that save the same bytes at once make duplicates too, so some clusters always have
 * them.
 */
const READ_PAUSE_MS = 7 * DAY_MS

/** Deletes the expired snapshots, and once a day the data that only they had. */
export async function pruneVolumes(
  bench: TestRestoreContext,
  rules: ResticRetentionInput,
): Promise<void> {
  const { repository, signal } = bench
  const place = placeOf(repository, signal)
  const { proofs, prunedAt = 0, readAt = 0 } = await readLedger(place)
  const saved = await listSaved(repository, signal)
  const ids = expiredSnapshots(saved, { ...rules, proofs }).map(({ id }) => id)
  if (ids.length === 0) return
  // A prune reads each folder of each snapshot.
  const now = realClock.wallTime()
  const isDue = Math.abs(now - prunedAt) >= DAY_MS
  await changeLedger(place, ({ snapshots }) => ({
    snapshots: Object.fromEntries(Object.entries(snapshots).filter(([id]) => !ids.includes(id))),
    prunedAt: isDue ? now : prunedAt,
  }))
  await restic(repository, ['forget', ...ids], { signal })
  if (!isDue) return
  const index = await listIndex(bench)
  if (!(await hasDuplicates(bench))) return pruneIndex(bench, index, [])
  if (Math.abs(now - readAt) < READ_PAUSE_MS) return
  const falseData = await findFalseData(bench)
  await changeLedger(place, () => ({ readAt: now, falseData }))
  if (falseData !== undefined) throw new Error(falseData)
  // Otherwise the spare copies could stay, and the next prune would read everything again.
  await pruneIndex(bench, index, ['--max-unused=0'])
}

/** Prunes unless the index has changed since it was checked. No job can add to it meanwhile. */
async function pruneIndex(
  bench: TestRestoreContext,
  checked: string,
  flags: readonly string[],
): Promise<void> {
  const { repository, signal } = bench
  const place = placeOf(repository)
  await changeLedger(place, () => ({ pruningSince: realClock.wallTime(), falseData: undefined }))
  try {
    if ((await listIndex(bench)) !== checked) return
    await restic(repository, ['prune', ...flags], { signal })
  } finally {
    await changeLedger(place, () => ({ pruningSince: undefined }))
  }
}

async function listIndex({ repository, signal }: TestRestoreContext): Promise<string> {
  return (await listIds(folderIn(repository, 'index', signal))).toSorted().join()
}
