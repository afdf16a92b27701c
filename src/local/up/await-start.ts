import { setTimeout as wait } from 'node:timers/promises'
import type { LocalCluster, OnWarning } from '../../store/process/local-cluster/index.ts'
import type { UpMemberStatusPoller } from './up-member-status-poller.ts'
import { runSmokeTest, type SmokeReport } from './smoke-test.ts'
import { untilStalled } from './start-watchdog.ts'
import type { UpMemberView } from './up-member-status-poller.ts'

const SAMPLE_MS = 1000
const IDLE_MS = 60_000
const NOTICE_MS = 30_000
const LEADER_POLL_MS = 100

/** A cluster that serves. */
export interface StartedUpCluster {
  readonly report: SmokeReport
  /** One of them is the leader. */
  readonly views: readonly UpMemberView[]
}

/**
 * Waits until the launched members serve, pass the smoke test and have a leader. Rejects if a
 * member exits, if the start stalls, or when the signal aborts.
 */
export async function awaitStart(
  cluster: LocalCluster,
  watcher: UpMemberStatusPoller,
  warn: OnWarning,
  cancelled: AbortSignal,
): Promise<StartedUpCluster> {
  const settled = new AbortController()
  const signal = AbortSignal.any([cancelled, settled.signal])
  const logs = `logs: ${cluster.dir}/m*.log`
  let waitedMs = 0
  const notices = setInterval(() => {
    waitedMs += NOTICE_MS
    warn(`the members are still starting after ${waitedMs / 1000} s (${logs})`)
  }, NOTICE_MS)
  const serving = async (): Promise<StartedUpCluster> => {
    await cluster.ready(Infinity, warn)
    const endpoints = cluster.members.map(({ spec }) => spec.client)
    const report = await runSmokeTest(endpoints, signal)
    for (;;) {
      const views = await watcher.look()
      if (views.some(({ leads }) => leads)) return { report, views }
      await wait(LEADER_POLL_MS, undefined, { signal })
    }
  }
  const stalled = async (): Promise<never> => {
    const pids = cluster.members.flatMap(({ pid }) => pid ?? [])
    await untilStalled(pids, { sampleMs: SAMPLE_MS, idleMs: IDLE_MS, signal })
    const idle = `its members have been idle for ${IDLE_MS / 1000} s`
    throw new Error(`the cluster is not serving clients, and ${idle} (${logs})`)
  }
  try {
    return await Promise.race([serving(), stalled()])
  } finally {
    clearInterval(notices)
    settled.abort()
  }
}
