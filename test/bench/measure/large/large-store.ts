// `npm run measure -- large`: what the long tasks of a large store cost its clients.
import { setTimeout as wait } from 'node:timers/promises'
import { method } from '../../../../src/proto/index.ts'
import type { Member } from '../../../harness/store/member.ts'
import { eventually } from '../../../harness/until.ts'
import { diskMb } from '../../../harness/usage.ts'
import { probeSyncs } from '../../disk-syncs.ts'
import { timed } from '../../timing.ts'
import { MeasuredCluster } from '../measured-cluster.ts'
import type { Measurement } from '../measurement.ts'
import { residentMegabytes } from '../resident-memory.ts'
import { fill, type FilledStore } from './filled-store.ts'
import { loadBeside } from './load.ts'
import { LARGE_TASKS, prepareTask, TASK_TIMEOUT_MS, type LargeTask } from './tasks.ts'

/** A pause that keeps background work of the previous step out of the measurement. */
const REST_MS = 5000
/** The interval of the probe syncs during a task. */
const SYNC_MS = 10
const GOAL_MS = 50

const HASH_KV = method('etcdserverpb.Maintenance', 'HashKV')

/** All that can be measured, in the order in which it runs. */
export const LARGE_WORKS = ['start', ...LARGE_TASKS] as const

export type LargeWork = (typeof LARGE_WORKS)[number]

export interface LargeStoreOptions {
  readonly megabytes: number
  readonly valueBytes: number
  readonly members: number
  /** The number of callers of the load. */
  readonly callers: number
  /** How long the load runs alone before each task, as a baseline. */
  readonly aloneSeconds: number
  /** By default, all that this number of members allows. */
  readonly works?: readonly LargeWork[] | undefined
  /** A directory in which the cluster is kept and reused. Missing keys are filled in. */
  readonly dataDir?: string | undefined
  /** Called after each step. */
  readonly report: (line: string) => void
}

const COLUMNS = [
  'work',
  's',
  'memory after, MB',
  'disk after, MB',
  'puts/s',
  'median alone ms',
  'beside',
  'longest alone ms',
  'beside it ms',
  'sync ms',
  'goal ms',
  'failed calls',
  'elections',
] as const

type Row = { readonly [Column in (typeof COLUMNS)[number]]?: number }

/**
 * Measures the start of a large store, and the longest put with and without each long task. Also
 * measures the disk's longest sync meanwhile, which is latency that no store could avoid. It passes
 * if nothing causes an election or a failed call, and the members have the same keys in the end.
 */
export function measureLargeStore(options: LargeStoreOptions): Promise<Measurement> {
  const { dataDir: keptDir, megabytes, members, report, valueBytes } = options
  const isChosen = (work: LargeWork): boolean =>
    options.works?.includes(work) ?? (work !== 'replace' || members >= 3)
  const measure = async (cluster: MeasuredCluster): Promise<Measurement> => {
    const store = { cluster, keys: Math.ceil((megabytes * 1e6) / valueBytes), valueBytes }
    const rows = new Map<string, Row>()
    const note = async (work: string, run: () => Promise<Row>): Promise<void> => {
      const termBefore = await termOf(cluster)
      const figures = await run()
      // Members that all start anew must hold an election.
      const elections = (await termOf(cluster)) - termBefore
      rows.set(work, {
        ...figures,
        ...footprintOf(cluster),
        ...(work !== 'start' && { elections }),
      })
      report(`${work}: ${rounded(figures.s ?? 0)} s`)
    }
    await note('fill', async () => ({ s: (await timed(() => fill(store))) / 1000 }))
    for (const work of LARGE_WORKS.filter(isChosen)) {
      await note(work, () =>
        work === 'start' ? restart(cluster) : measureTask(work, store, options),
      )
    }
    const areEqual = await haveEqualKeys(cluster)
    if (!areEqual) report('the members have different keys')
    return {
      name: `${store.keys} values of ${valueBytes} bytes, members: ${members}`,
      columns: COLUMNS,
      rows: [...rows].map(([work, row]) => [work, ...cellsOf(row)]),
      passed: areEqual && [...rows.values()].every((row) => !row.elections && !row['failed calls']),
    }
  }
  // Leave quota for the history and the load.
  const flags = [`--quota-backend-bytes=${megabytes * 4_000_000 + 2 ** 30}`]
  return MeasuredCluster.with(members, measure, { flags, keptDir })
}

async function restart({ processes: { members } }: MeasuredCluster): Promise<Row> {
  await Promise.all(members.map((member) => member.end('SIGKILL')))
  for (const member of members) member.launch()
  const ready = (): Promise<unknown> =>
    Promise.all(members.map((one) => one.ready(TASK_TIMEOUT_MS)))
  return { s: (await timed(ready)) / 1000 }
}

async function measureTask(
  task: LargeTask,
  store: FilledStore,
  { aloneSeconds, callers, report }: LargeStoreOptions,
): Promise<Row> {
  const { cluster } = store
  const { dir, members } = cluster.processes
  const leader = await cluster.leader()
  const followers = members.filter((member) => member !== leader)
  const leaving = task === 'replace' && followers.length >= 2 ? followers[0] : undefined
  const client = cluster.connectTo(members.filter((member) => member !== leaving))
  try {
    const run = await prepareTask(task, store, { client, leader, leaving })
    await wait(Math.min(REST_MS, 1000 * aloneSeconds))
    const alone = await loadBeside(store, client, callers, () => wait(1000 * aloneSeconds))
    const longestSync = probeSyncs(dir, SYNC_MS)
    const beside = await loadBeside(store, client, callers, run).catch(async (error: unknown) => {
      await longestSync()
      throw error
    })
    const failures = [...alone.failures, ...beside.failures]
    for (const failure of new Set(failures)) report(`${task}: a call failed: ${failure}`)
    return {
      s: beside.seconds,
      'puts/s': beside.putsPerSecond,
      'median alone ms': alone.medianPutMs,
      beside: beside.medianPutMs,
      'longest alone ms': alone.longestPutMs,
      'beside it ms': beside.longestPutMs,
      'sync ms': await longestSync(),
      'goal ms': GOAL_MS,
      'failed calls': failures.length,
    }
  } finally {
    client.close()
  }
}

async function termOf(cluster: MeasuredCluster): Promise<number> {
  return (await cluster.client.status((await cluster.leader()).url)).raftTerm
}

async function haveEqualKeys({ client, processes }: MeasuredCluster): Promise<boolean> {
  if (processes.members.length === 1) return true
  const { revision } = await client.put('beside', '')
  const hashAt = async (member: Member): Promise<number> => {
    const channel = member.connect()
    const ask = () => channel.unary(HASH_KV, { revision }, { deadlineMs: TASK_TIMEOUT_MS })
    // A follower refuses a revision that it has not applied yet.
    return (await eventually(`${member.name} has a hash`, ask).finally(() => channel.close())).hash
  }
  return new Set(await Promise.all(processes.members.map(hashAt))).size === 1
}

/** The most that any member takes. */
function footprintOf({ processes }: MeasuredCluster): Row {
  return {
    'memory after, MB': Math.max(...residentMegabytes(processes.members)),
    'disk after, MB': Math.round(Math.max(...processes.dataDirs.map((dir) => diskMb([dir])))),
  }
}

function cellsOf(row: Row): readonly (number | '')[] {
  const figures = COLUMNS.slice(1).map((column) => row[column])
  return figures.map((figure) => (figure === undefined ? '' : rounded(figure)))
}

function rounded(value: number): number {
  return Math.round(value * 10) / 10
}
