import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { open, statfs, unlink } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { errorText } from '../../../base/index.ts'
import { verdictsOf } from '../../../kube/health/finding.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'

const SYNCS = 9
/** etcd's advice for the sync of its log. */
const SYNC_MS_MAX = 10
const GIB = 2 ** 30

/** The file system that holds a directory, or will. */
export interface DiskFacts {
  /** The directory, or its nearest ancestor that exists. */
  readonly dir: string
  readonly freeBytes: number
  readonly totalBytes: number
  /** The median time of a small write with its sync, or why nothing can be written. */
  readonly sync: { readonly ms: number } | { readonly error: string }
}

const { ok, warning } = verdictsOf('disk')

/** Measures with a file that has no name while it is written, so nothing stays behind. */
export async function gatherDisk(wanted: string): Promise<DiskFacts> {
  let dir = wanted
  while (!existsSync(dir)) dir = dirname(dir)
  const { bavail, blocks, bsize } = await statfs(dir)
  const sync = await timeSyncs(dir).then(
    (ms) => ({ ms }),
    (error: unknown) => ({ error: errorText(error) }),
  )
  return { dir, freeBytes: bavail * bsize, totalBytes: blocks * bsize, sync }
}

/** `leastFree` is the share of the disk below which the agent evicts pods. */
export function judgeDisk(
  { dir, freeBytes, totalBytes, sync }: DiskFacts,
  leastFree: number,
): HealthFinding[] {
  const elsewhere = 'pass --data-dir with a directory on another disk'
  if ('error' in sync)
    return [warning('DiskNotWritable', `Keelson cannot write in ${dir}: ${sync.error}`, elsewhere)]
  const free = `The disk of ${dir} has ${(freeBytes / GIB).toFixed(1)} GiB free`
  const time = `an fsync takes ${sync.ms.toFixed(1)} ms`
  const findings: HealthFinding[] = []
  if (freeBytes < Math.max(GIB, totalBytes * leastFree)) {
    const share = `${Math.floor((100 * freeBytes) / totalBytes)} %`
    findings.push(
      warning(
        'DiskLow',
        `${free} (${share}), so pods may be evicted.`,
        'free some space on that disk',
      ),
    )
  }
  if (sync.ms > SYNC_MS_MAX) {
    findings.push(
      warning(
        'DiskSlow',
        `The disk of ${dir} is slow: ${time}, and every write to the store waits for an fsync.`,
        elsewhere,
      ),
    )
  }
  return findings.length > 0 ? findings : [ok(`${free}, and ${time}.`)]
}

async function timeSyncs(dir: string): Promise<number> {
  const path = join(dir, `.keelson-doctor-${randomUUID()}`)
  await using file = await open(path, 'wx', 0o600)
  await unlink(path)
  const times: number[] = []
  while (times.length < SYNCS) {
    const began = performance.now()
    await file.write(Buffer.alloc(4096))
    await file.datasync()
    times.push(performance.now() - began)
  }
  return times.toSorted((a, b) => a - b)[Math.floor(SYNCS / 2)] ?? 0
}
