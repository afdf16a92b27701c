import { connect, type Client, type MemberStatus } from '../../../src/client/index.ts'
import { realClock, realRandom } from '../../../src/os/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import { LOOK_TIMEOUT_MS } from '../../../src/verify/chaos/limits.ts'
import { etcd, keelson, withFlags } from '../../harness/store/contender.ts'
import type { Member } from '../../harness/store/member.ts'
import { RunningCluster } from '../../harness/store/running-cluster.ts'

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
  readonly processes: RunningCluster
  readonly client: Client

  private constructor(processes: RunningCluster) {
    this.processes = processes
    this.client = this.connectTo(processes.members)
  }

  /** Runs `measure` on a cluster, and always stops the cluster afterwards. */
  static async with<T>(
    members: number,
    measure: (cluster: MeasuredCluster) => Promise<T>,
    { flags = [], ownFlags, keptDir: dir, program }: MeasuredOptions = {},
  ): Promise<T> {
    const contender = program === undefined ? keelson() : etcd(program)
    if (contender === undefined) throw new Error(`${program} does not run`)
    const options = { dir, ownFlags, hasMetrics: true }
    const processes = await RunningCluster.start(withFlags(contender, flags), members, options)
    const cluster = new MeasuredCluster(processes)
    try {
      return await measure(cluster)
    } finally {
      cluster.client.close()
      if (dir !== undefined) await Promise.all(processes.members.map((one) => one.end('SIGTERM')))
      await processes.stop()
    }
  }

  /** A further client, which the caller closes. */
  connectTo(members: readonly Member[]): Client {
    return connect({
      endpoints: members.map(({ url }) => url),
      openChannel: (url) => http2Engine.connect(url),
      clock: realClock,
      random: realRandom(),
    })
  }

  /** Returns the leader once every running member follows it. */
  leader(): Promise<Member> {
    return this.processes.leader()
  }

  /** Each member's status, or undefined for a member that does not respond. */
  statuses(): Promise<readonly (MemberStatus | undefined)[]> {
    const statusAt = ({ url }: Member) =>
      this.client.status(url, { timeoutMs: LOOK_TIMEOUT_MS }).catch(() => undefined)
    return Promise.all(this.processes.members.map(statusAt))
  }
}
