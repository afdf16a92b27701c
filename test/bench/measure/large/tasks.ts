import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Client } from '../../../../src/client/index.ts'
import { MAIN } from '../../../../src/run/program-path.ts'
import type { Member } from '../../../harness/store/member.ts'
import { eventually } from '../../../harness/until.ts'
import { scatterGarbage, type FilledStore } from './filled-store.ts'

export const TASK_TIMEOUT_MS = 1_800_000
/** Every nth key is rewritten before a compaction. */
const REPLACED_STEP = 10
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
export interface TaskPlace {
  readonly leader: Member
  /** The follower that `replace` replaces. */
  readonly leaving: Member | undefined
  readonly client: Client
}

/** Prepares a task on the leader, which is the worst case: a quorum can do without a follower. */
export async function prepareTask(
  task: LargeTask,
  store: FilledStore,
  { client, leader, leaving }: TaskPlace,
): Promise<() => Promise<void>> {
  const endpoints = `--endpoints=${leader.url}`
  const { dir } = store.cluster.processes
  const file = join(dir, 'backup.db')
  const restored = join(dir, 'restored')
  switch (task) {
    case 'compact':
      await scatterGarbage(store, REPLACED_STEP)
      return () => compact(client)
    case 'defragment':
      await scatterGarbage(store, REPLACED_STEP)
      await compact(client)
      return () => keelson('defrag', endpoints, `--command-timeout=${TASK_TIMEOUT_MS}ms`)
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
      return () => replace(client, leaving)
  }
}

async function compact(client: Client): Promise<void> {
  const { revision } = await client.put('beside', '')
  await client.compact(revision, { physical: true, timeoutMs: TASK_TIMEOUT_MS })
}

/** Checks a backup and discards it, as if it went to another machine's disk. */
async function streamBackup(store: FilledStore, leader: Member): Promise<void> {
  const client = store.cluster.connectTo([leader])
  const hash = createHash('sha256')
  let last: Uint8Array = new Uint8Array(0)
  let bytes = 0
  try {
    for await (const { blob } of client.snapshot()) {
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
  const promote = (): Promise<unknown> => client.membership.promote(addedId)
  await eventually('the new member is promoted', promote, TASK_TIMEOUT_MS, PROMOTE_PAUSE_MS)
}

/** Runs a `keelson` command in its own process. */
async function keelson(...args: readonly string[]): Promise<void> {
  await promisify(execFile)(process.execPath, [MAIN, ...args])
}
