import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { connect, type Client } from '../../../src/client/index.ts'
import { realClock, realRandom } from '../../../src/os/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import { LocalCluster, type MemberProcess } from '../../../src/run/local-cluster/index.ts'
import {
  LOOK_INTERVAL_MS,
  START_TIMEOUT_MS,
  STOP_GRACE_MS,
} from '../../../src/verify/chaos/limits.ts'
import { leaderOf, memberStatuses } from '../../../src/verify/chaos/member-status.ts'

export interface MeasuredOptions {
  /** Additional member flags. */
  readonly flags?: readonly string[]
  /** Additional flags for the member at a position. */
  readonly ownFlags?: (at: number) => readonly string[]
  /** A directory in which the cluster is kept and reused. By default a temporary one. */
  readonly keptDir?: string | undefined
  /** An etcd to measure in place of Keelson. */
  readonly program?: string | undefined
}

/** A local cluster for measurements, with a client. */
export class MeasuredCluster {
  readonly processes: LocalCluster
  readonly client: Client

  private constructor(processes: LocalCluster) {
    this.processes = processes
    this.client = connect({
      endpoints: processes.members.map(({ spec }) => spec.client),
      openChannel: (url) => http2Engine.connect(url),
      clock: realClock,
      random: realRandom(),
    })
  }

  /** Runs `measure` on a cluster, and always stops the cluster afterwards. */
  static async with<T>(
    members: number,
    measure: (cluster: MeasuredCluster) => Promise<T>,
    { keptDir, ...options }: MeasuredOptions = {},
  ): Promise<T> {
    const dir = keptDir ?? (await mkdtemp(join(tmpdir(), 'keelson-measure-')))
    const cluster = new MeasuredCluster(await LocalCluster.open(dir, { members, ...options }))
    const letLive = cluster.processes.endWithUs()
    try {
      await cluster.processes.start(START_TIMEOUT_MS)
      return await measure(cluster)
    } finally {
      cluster.client.close()
      if (keptDir !== undefined) await cluster.processes.stop(STOP_GRACE_MS)
      else {
        await Promise.all(cluster.processes.members.map((member) => member.kill()))
        await rm(dir, { recursive: true, force: true })
      }
      letLive()
    }
  }

  /** Returns the leader once every member follows it. */
  async leader(): Promise<MemberProcess> {
    const end = performance.now() + START_TIMEOUT_MS
    while (performance.now() < end) {
      const statuses = await memberStatuses(this.processes, this.client)
      const leader = this.processes.members[leaderOf(statuses) ?? -1]
      const known = new Set(statuses.map((status) => status?.leader))
      if (leader !== undefined && known.size === 1) return leader
      await wait(LOOK_INTERVAL_MS)
    }
    throw new Error('the members do not agree on a leader')
  }
}
