import { execFile } from 'node:child_process'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { syncBeside } from '../../bench/index.ts'
import type { Client } from '../../../client/index.ts'
import { fillKeys, fillUp } from './fill-keys.ts'
import { MeasuredCluster } from './measured-cluster.ts'
import { median, type Measurement } from './measurement.ts'

const MAIN = fileURLToPath(new URL('../../../cli/main.js', import.meta.url))
const VALUE_BYTES = 10_000
/** What a fill, a start or the work before has left to do shall not count as anything else's. */
const REST_MS = 5000
/** So long nothing but the puts runs before each piece of work, to compare with. */
const ALONE_MS = 10_000
/** Between two puts: few enough that each is alone with the member. */
const PAUSE_MS = 5
/** Between two syncs of a few bytes, beside the work. */
const SYNC_MS = 10
const GOAL_MS = 50
/** Each so-manieth key is put anew before a defragment. */
const REPLACED_STEP = 10
const COMPACT_TIMEOUT_MS = 60_000

/** What is done beside the puts, in this order; a restore is of what was saved before. */
export const LARGE_WORKS = ['defragment', 'save', 'restore'] as const

export type LargeWork = (typeof LARGE_WORKS)[number]

export interface LargeStoreOptions {
  readonly megabytes: number
  readonly members: number
  readonly works: readonly LargeWork[]
  /** The cluster stays there, and is gone on with: what it lacks is filled up. */
  readonly dataDir?: string | undefined
  /** Told of each step once it is done. */
  readonly report: (line: string) => void
}

/**
 * The longest that a put takes beside each long work on so many megabytes, and without it; and the
 * longest that the disk took meanwhile to sync a few bytes, which no store is to blame for.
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
      const longestSync = syncBeside(cluster.processes.dir, SYNC_MS)
      const beside = await putsBeside(client, run)
      const longest = [alone.longestMs, beside.longestMs, rounded(await longestSync())]
      rows.push([work, beside.seconds, alone.medianMs, beside.medianMs, ...longest, GOAL_MS])
      report(
        `${work}: ${beside.seconds} s, longest put alone, beside, and sync ${longest.join(', ')} ms`,
      )
    }
    const columns = ['median alone ms', 'beside', 'longest alone ms', 'beside it ms', 'sync ms']
    return {
      name: `puts beside long work on ${megabytes} MB, members: ${members}`,
      columns: ['work', 's', ...columns, 'goal ms'],
      rows,
      passed: true,
    }
  }
  // With its history and what is put beside, below the limit.
  const flags = [`--quota-backend-bytes=${megabytes * 4_000_000}`]
  return MeasuredCluster.with(members, measure, { flags, keptDir })
}

/** The work, asked of the leader: the others have a quorum without any other member. */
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
      // To remove gigabytes is work for the disk, too.
      await rm(file, { force: true })
      return () => keelson('snapshot', 'save', file, endpoints)
    case 'restore':
      await rm(restored, { recursive: true, force: true })
      return () => keelson('snapshot', 'restore', file, `--data-dir=${restored}`)
  }
}

/** Leaves something to give back everywhere: a defragment has to write nearly all of it anew. */
async function scatterGarbage(client: Client, keys: number): Promise<void> {
  await fillKeys(client, keys, VALUE_BYTES, { step: REPLACED_STEP })
  const { revision } = await client.put('beside', '')
  await client.compact(revision, { physical: true, timeoutMs: COMPACT_TIMEOUT_MS })
}

/** A command as a user runs it: in a process of its own. */
async function keelson(...args: readonly string[]): Promise<void> {
  await promisify(execFile)(process.execPath, [MAIN, ...args])
}

/** Puts one after another until the work is done. */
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
