// Proves a snapshot of a volume: restic restores it, and its files are compared with its sums.
import { bytesText, counted, errorText } from '../../../base/index.ts'
import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'
import {
  isDamage,
  restic,
  type ResticVolumeSnapshot,
} from '../../../kube/addons/local-volumes/backups/restic.ts'
import { checkRestored, SumsError } from '../../../kube/addons/local-volumes/backups/sums.ts'
import { restoreSparsely } from '../../../kube/addons/local-volumes/restores/restic-restore.ts'
import { inScratch } from '../../../store/backup/verify/scratch.ts'
import type { TestRestoreOutcome } from '../../../store/backup/verify/round-state.ts'

/** restic has a line for each file that it could not restore. */
const LINES_MAX = 2

/** Where a proof reads and writes. */
export interface TestRestoreContext {
  readonly repository: ResticRepositoryAccess
  readonly scratch: string
  readonly signal: AbortSignal
}

/** The bytes that a restore of a snapshot reads, at most. Keelson 0.4 did not record them. */
export async function sizeOf(
  { repository, signal }: TestRestoreContext,
  saved: ResticVolumeSnapshot,
): Promise<number> {
  if (saved.bytes !== undefined) return saved.bytes
  const text = await restic(repository, ['stats', '--json', '--no-lock', saved.id], { signal })
  return (JSON.parse(text) as { readonly total_size: number }).total_size
}

/** Rejects only after the signal has aborted. */
export async function proveVolume(
  bench: TestRestoreContext,
  saved: ResticVolumeSnapshot,
  bytes: number,
): Promise<TestRestoreOutcome> {
  try {
    const totals = await inScratch(bench, bytes, async (dir, signal) => {
      await restoreSparsely(bench.repository, saved.id, dir, { signal })
      return checkRestored(dir, signal)
    })
    const message = totals
      ? `${bytesText(totals.bytes)} in ${counted(totals.files, 'file')} match the checksums of their source`
      : "restored, but checked only against restic's own hashes, " +
        'because agents of Keelson 0.4 save no checksums'
    return { outcome: 'proven', message }
  } catch (error) {
    bench.signal.throwIfAborted()
    const isDamaged = error instanceof SumsError || isDamage(error)
    return { outcome: isDamaged ? 'damaged' : 'unproven', message: firstLines(error) }
  }
}

/** The start of an error's text, in one line. */
export function firstLines(error: unknown): string {
  const lines = new Set(
    errorText(error)
      .split('\n')
      .map((line) => line.trim()),
  )
  return [...lines].filter(Boolean).slice(0, LINES_MAX).join('; ')
}
