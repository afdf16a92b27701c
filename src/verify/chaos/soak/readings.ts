import { existsSync } from 'node:fs'
import { lstat, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { packageFile } from '../../../base/packages/index.ts'
import { metricValue } from '../../../base/index.ts'
import type { MemberProcess } from '../../../store/process/local-cluster/index.ts'
import { readMetrics } from '../../../store/health/read-metrics.ts'
import { HEAL_TIMEOUT_MS, LOOK_INTERVAL_MS } from '../limits.ts'
import type { MemberReading } from './leaks.ts'
import { PROBE_SIGNAL, readingFile, type ProcessReading } from './probe.ts'

const BLOCK_BYTES = 512

/** The preload with which members answer {@link readMemberUsage} in `dir`. */
export function probePreload(dir: string): string {
  const url = pathToFileURL(packageFile('dist/src/verify/chaos/soak/probe.js'))
  url.searchParams.set('dir', dir)
  return url.href
}

/** Reads what a member holds in memory, in descriptors and on disk. */
export async function readMemberUsage(
  { pid, spec }: MemberProcess,
  dir: string,
): Promise<MemberReading> {
  if (pid === undefined) throw new Error(`${spec.name} exited unexpectedly (log: ${spec.logFile})`)
  const file = readingFile(dir, pid)
  process.kill(pid, PROBE_SIGNAL)
  const end = performance.now() + HEAL_TIMEOUT_MS
  while (!existsSync(file)) {
    if (performance.now() > end) throw new Error(`${spec.name} does not report its memory`)
    await wait(LOOK_INTERVAL_MS)
  }
  const reading = JSON.parse(await readFile(file, 'utf8')) as ProcessReading
  await rm(file)
  if (spec.metrics === undefined) throw new Error(`${spec.name} serves no metrics`)
  const metrics = await readMetrics(spec.metrics, undefined)
  return {
    name: spec.name,
    pid,
    ...reading,
    diskBytes: await diskBytes(spec.dataDir),
    snapshotsReceived: metricValue(metrics, 'etcd_network_snapshot_receive_success') ?? 0,
  }
}

/** The space that a tree takes. Its owner may delete files meanwhile, which then count as none. */
export async function diskBytes(path: string): Promise<number> {
  try {
    const found = await lstat(path)
    const names = found.isDirectory() ? await readdir(path) : []
    const sizes = await Promise.all(names.map((name) => diskBytes(join(path, name))))
    return sizes.reduce((sum, bytes) => sum + bytes, found.blocks * BLOCK_BYTES)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 0
    throw error
  }
}
