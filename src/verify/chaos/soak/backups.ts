import { execFile } from 'node:child_process'
import { readdir } from 'node:fs/promises'
import { setTimeout as wait } from 'node:timers/promises'
import { promisify } from 'node:util'
import { errorText, metricValue } from '../../../base/index.ts'
import type { Client } from '../../../client/index.ts'
import { http2Engine } from '../../../rpc/http2/index.ts'
import { LocalCluster, type MemberProcessSpec } from '../../../store/process/local-cluster/index.ts'
import { MAIN } from '../../../os/program/program-path.ts'
import { readMetrics } from '../../../store/health/read-metrics.ts'
import type { FinalMemberState } from '../../judge/index.ts'
import { OPERATION_TIMEOUT_MS, readAccess, readMember } from '../../workloads/index.ts'
import { HEAL_TIMEOUT_MS, LOOK_INTERVAL_MS } from '../limits.ts'
import { leaderOf, memberStatuses } from '../member-status.ts'

/** Faults delay some of the snapshots, but not this many in a row. */
export const SNAPSHOT_GAP_MS_MAX = 5 * 120_000

/** Snapshots are frequent and few, so that the folder reaches its steady size in the warm-up. */
export function backupFlags(place: string): readonly string[] {
  return [`--backup-to=${place}`, '--backup-changes=2s', '--backup-schedule=2m', '--backup-keep=3']
}

/** A backup's chain is written before its snapshot, so a killed one may have only a chain. */
export async function listBackups(
  place: string,
): Promise<{ readonly withFiles: number; readonly snapshots: readonly string[] }> {
  const files = await readdir(place)
  const names = files.flatMap((file) => /^(.+)\.(db|chain|changes)$/.exec(file)?.[1] ?? [])
  return { withFiles: new Set(names).size, snapshots: files.filter((file) => file.endsWith('.db')) }
}

/** Waits until the leader reports that a loss of all disks would lose nothing. */
export async function untilSaved(cluster: LocalCluster, client: Client): Promise<void> {
  const end = performance.now() + HEAL_TIMEOUT_MS
  while (performance.now() < end) {
    const statuses = await memberStatuses(cluster, client, OPERATION_TIMEOUT_MS)
    const url = cluster.members[leaderOf(statuses) ?? -1]?.spec.metrics
    const metrics = url === undefined ? '' : await readMetrics(url, undefined).catch(() => '')
    if (metricValue(metrics, 'keelson_backup_unsaved_seconds') === 0) return
    await wait(5 * LOOK_INTERVAL_MS)
  }
  throw new Error('the leader does not save its last changes to the backups')
}

/** Restores the newest state in `place` as a user would, starts a member on it, and reads it. */
export async function readRestored(place: string, dir: string): Promise<FinalMemberState> {
  const cluster = await LocalCluster.open(dir, { members: 1, ownGroup: true })
  const [member] = cluster.members
  if (member === undefined) throw new Error('the restored cluster has no member')
  await restore(place, member.spec)
  const letLive = cluster.endWithUs()
  const channel = http2Engine.connect(member.spec.client)
  try {
    await cluster.start(HEAL_TIMEOUT_MS)
    const state = await readMember('the restored backup', channel, 0, HEAL_TIMEOUT_MS)
    return { ...state, access: await readAccess(channel, HEAL_TIMEOUT_MS) }
  } finally {
    channel.close()
    await member.kill()
    letLive()
  }
}

async function restore(place: string, { dataDir, name, peer }: MemberProcessSpec): Promise<void> {
  const flags = [
    `--name=${name}`,
    `--data-dir=${dataDir}`,
    `--initial-cluster=${name}=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
    '--bump-revision=0',
  ]
  try {
    await promisify(execFile)(process.execPath, [MAIN, 'snapshot', 'restore', place, ...flags])
  } catch (cause) {
    throw new Error(`the last backup cannot be restored: ${errorText(cause)}`, { cause })
  }
}
