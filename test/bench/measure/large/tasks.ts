import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { promisify } from 'node:util'
import type { Client } from '../../../../src/client/index.ts'
import { MAIN } from '../../../../src/os/program/program-path.ts'
import type { Member } from '../../../harness/store/member.ts'
import { until } from '../../../harness/until.ts'
import { diskMb } from '../../../harness/usage.ts'
import { scatterGarbage, type FilledStore } from './filled-store.ts'

export const TASK_TIMEOUT_MS = 1_800_000
/** A member is removed only once its peers have been connected for this long. */
const STEADY_MS = 5000
const PROMOTE_PAUSE_MS = 200

/** What runs beside the load, in this order. `restore` uses the file from `save`. */
export const LARGE_TASKS = [
  'compact',
  'defragment',
  'stream',
  'save',
  'restore',
  'replace',
] as const

export type LargeTask = (typeof LARGE_TASKS)[number]

/** The members that a task concerns, and a client of those that stay. */
export interface TaskMembers {
  readonly leader: Member
  /** The follower that `replace` replaces. */
  readonly leaving: Member | undefined
  readonly client: Client
}

/** Prepares a task on the leader, which is the worst case: a quorum can do without a follower. */
export async function prepareTask(
  task: LargeTask,
  store: FilledStore,
  { client, leader, leaving }: TaskMembers,
): Promise<() => Promise<void>> {
  const endpoints = `--endpoints=${leader.url}`
  const { dir } = store.cluster.processes
  const file = join(dir, 'backup.db')
  const restored = join(dir, 'restored')
  switch (task) {
    case 'compact':
      await scatterGarbage(store, 0)
      return () => compact(client)
    case 'defragment':
      await scatterGarbage(store, 1)
      await compact(client)
      return () => defragment(store.cluster.processes.members, leader)
    case 'stream':
      return () => streamBackup(store, leader)
    case 'save':
      // Delete the old file now, because deleting gigabytes also loads the disk.
      await rm(file, { force: true })
      return () => keelson('snapshot', 'save', file, endpoints)
    case 'restore':
      await rm(restored, { recursive: true, force: true })
      return () => keelson('snapshot', 'restore', file, `--data-dir=${restored}`)
    case 'replace':
      if (leaving === undefined) throw new Error('the task replace needs --members 3')
      await wait(STEADY_MS)
      return () => replace(client, leaving)
  }
}

async function compact(client: Client): Promise<void> {
  const { revision } = await client.put('beside', '')
  await client.compact(revision, { physical: true, timeoutMs: TASK_TIMEOUT_MS })
}

/** Defragments one member after another. The leader has surely finished its compaction. */
async function defragment(members: readonly Member[], leader: Member): Promise<void> {
  const before = await stateMb(leader)
  const endpoints = `--endpoints=${members.map(({ url }) => url).join(',')}`
  await keelson('defrag', endpoints, `--command-timeout=${TASK_TIMEOUT_MS}ms`)
  const after = await stateMb(leader)
  if (after >= before) throw new Error(`the leader's state went from ${before} MB to ${after} MB`)
}

async function stateMb({ dataDir }: Member): Promise<number> {
  const folder = join(dataDir, 'member')
  const states = (await readdir(folder)).filter((name) => name.startsWith('state-'))
  return diskMb(states.map((name) => join(folder, name)))
}

/** Checks a backup and discards it, as if it went to another machine's disk. */
async function streamBackup(store: FilledStore, leader: Member): Promise<void> {
  const client = store.cluster.connectTo([leader])
  const hash = createHash('sha256')
  let last: Uint8Array = new Uint8Array(0)
  let bytes = 0
  try {
    for await (const { blob } of client.snapshot({
      signal: AbortSignal.timeout(TASK_TIMEOUT_MS),
    })) {
      hash.update(last)
      last = blob
      bytes += blob.length
    }
  } finally {
    client.close()
  }
  if (!hash.digest().equals(last)) throw new Error('the backup has a wrong checksum')
  if (bytes < store.keys * store.valueBytes) throw new Error(`the backup has only ${bytes} bytes`)
}

/** Removes a member and its data, adds it again as a learner, and promotes it. */
async function replace(client: Client, member: Member): Promise<void> {
  const { memberId } = await client.status(member.url)
  await client.membership.remove(memberId)
  await member.end('SIGKILL')
  await rm(member.dataDir, { recursive: true })
  const { addedId } = await client.membership.add([member.peer], { learner: true })
  member.launch('--initial-cluster-state=existing')
  await member.ready(TASK_TIMEOUT_MS)
  const isPromoted = async (): Promise<boolean> => {
    if (!member.running) throw new Error(`the new member has ended: ${member.lastLogLine()}`)
    // The leader refuses until the learner has caught up.
    await client.membership.promote(addedId).catch(() => {})
    return (await client.members()).some(({ id, isLearner }) => id === addedId && !isLearner)
  }
  await until('the new member is promoted', isPromoted, TASK_TIMEOUT_MS, PROMOTE_PAUSE_MS)
}

/** Runs a `keelson` command in its own process. */
async function keelson(...args: readonly string[]): Promise<void> {
  await promisify(execFile)(process.execPath, [MAIN, ...args], { timeout: TASK_TIMEOUT_MS })
}
