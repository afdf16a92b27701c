import { execFile } from 'node:child_process'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { probeSyncs } from '../../bench/index.ts'
import type { Client } from '../../../client/index.ts'
import { fillKeys, fillUp } from './fill-keys.ts'
import { MeasuredCluster } from './measured-cluster.ts'
import { median, type Measurement } from './measurement.ts'

const MAIN = fileURLToPath(new URL('../../../cli/main.js', import.meta.url))
const VALUE_BYTES = 10_000
/** A pause that keeps background work of the previous step out of the measurement. */
const REST_MS = 5000
/** How long puts run alone before each task, as a baseline. */
const ALONE_MS = 10_000
/** The pause between puts, which keeps them from queueing. */
const PAUSE_MS = 5
/** The interval of the probe syncs during a task. */
const SYNC_MS = 10
const GOAL_MS = 50
/** Every nth key is rewritten before a defragmentation. */
const REPLACED_STEP = 10
const COMPACT_TIMEOUT_MS = 60_000

/** The tasks, in the order in which they run. `restore` uses the file from `save`. */
export const LARGE_WORKS = ['defragment', 'save', 'restore'] as const

export type LargeWork = (typeof LARGE_WORKS)[number]

export interface LargeStoreOptions {
  readonly megabytes: number
  readonly members: number
  readonly works: readonly LargeWork[]
  /** A directory in which the cluster is kept and reused. Missing keys are filled in. */
  readonly dataDir?: string | undefined
  /** Called after each step. */
  readonly report: (line: string) => void
}

/**
 * Measures the longest put with and without each long task on a large store. Also measures the
 * disk's longest sync meanwhile, which is latency that no store could avoid.
 */
export async function measureLargeStore(options: LargeStoreOptions): Promise<Measurement> {
  const { dataDir: keptDir, megabytes, members, report, works } = options
  const measure = async (cluster: MeasuredCluster): Promise<Measurement> => {
    const { client } = cluster
    const begin = performance.now()
    const keys = Math.ceil((megabytes * 1e6) / VALUE_BYTES)
    await fillUp(client, keys, VALUE_BYTES)
    report(`filled up in ${secondsSince(begin)} s`)
    const rows: (string | number)[][] = []
    for (const work of LARGE_WORKS.filter((each) => works.includes(each))) {
      const run = await prepare(work, cluster, keys)
      await wait(REST_MS)
      const alone = await putsBeside(client, () => wait(ALONE_MS))
      const longestSync = probeSyncs(cluster.processes.dir, SYNC_MS)
      const beside = await putsBeside(client, run)
      const longest = [alone.longestMs, beside.longestMs, rounded(await longestSync())]
      rows.push([work, beside.seconds, alone.medianMs, beside.medianMs, ...longest, GOAL_MS])
      report(
        `${work}: ${beside.seconds} s; longest put before, longest put during, longest sync: ${longest.join(', ')} ms`,
      )
    }
    const columns = ['median alone ms', 'beside', 'longest alone ms', 'beside it ms', 'sync ms']
    return {
      name: `put latency during long tasks on ${megabytes} MB, members: ${members}`,
      columns: ['work', 's', ...columns, 'goal ms'],
      rows,
      passed: true,
    }
  }
  // Leave quota for the history and the measuring puts.
  const flags = [`--quota-backend-bytes=${megabytes * 4_000_000}`]
  return MeasuredCluster.with(members, measure, { flags, keptDir })
}

/** Prepares a task on the leader, which is the worst case: a quorum can do without a follower. */
async function prepare(
  work: LargeWork,
  cluster: MeasuredCluster,
  keys: number,
): Promise<() => Promise<void>> {
  const endpoints = `--endpoints=${(await cluster.leader()).spec.client}`
  const { dir } = cluster.processes
  const file = join(dir, 'backup.db')
  const restored = join(dir, 'restored')
  switch (work) {
    case 'defragment':
      await scatterGarbage(cluster.client, keys)
      return () => keelson('defrag', endpoints, '--command-timeout=10m')
    case 'save':
      // Delete the old file now, because deleting gigabytes also loads the disk.
      await rm(file, { force: true })
      return () => keelson('snapshot', 'save', file, endpoints)
    case 'restore':
      await rm(restored, { recursive: true, force: true })
      return () => keelson('snapshot', 'restore', file, `--data-dir=${restored}`)
  }
}

/** Spreads garbage through the store, so that a defragmentation rewrites nearly all of it. */
async function scatterGarbage(client: Client, keys: number): Promise<void> {
  await fillKeys(client, keys, VALUE_BYTES, { step: REPLACED_STEP })
  const { revision } = await client.put('beside', '')
  await client.compact(revision, { physical: true, timeoutMs: COMPACT_TIMEOUT_MS })
}

/** Runs a `keelson` command in its own process. */
async function keelson(...args: readonly string[]): Promise<void> {
  await promisify(execFile)(process.execPath, [MAIN, ...args])
}

/** Times sequential puts until `work` is done. */
async function putsBeside(
  client: Client,
  work: () => Promise<unknown>,
): Promise<Readonly<Record<'seconds' | 'medianMs' | 'longestMs', number>>> {
  const begin = performance.now()
  const working = { on: true }
  const end = work().finally(() => (working.on = false))
  const tookMs: number[] = []
  while (working.on) {
    const start = performance.now()
    await client.put('beside', String(start))
    tookMs.push(performance.now() - start)
    await wait(PAUSE_MS)
  }
  await end
  const [medianMs, longestMs] = [median(tookMs), Math.max(...tookMs)].map(rounded)
  return { seconds: secondsSince(begin), medianMs: medianMs ?? 0, longestMs: longestMs ?? 0 }
}

function secondsSince(begin: number): number {
  return rounded((performance.now() - begin) / 1000)
}

function rounded(value: number): number {
  return Math.round(value * 10) / 10
}
