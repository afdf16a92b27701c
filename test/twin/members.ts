import { TcpProxy } from '../../src/verify/chaos/faults/tcp-proxy.ts'
import { withFlags, type Contender } from '../harness/store/contender.ts'
import { RunningCluster } from '../harness/store/running-cluster.ts'
import type { ServerProcess } from '../harness/store/server-process.ts'
import type { Run } from './scenario.ts'

interface MembersSpec extends Pick<Contender, 'adapt'> {
  /** Default 3. */
  readonly size?: number
  readonly flags?: readonly string[]
  readonly hasTls?: boolean
}

/** Starts a cluster on loopback, which ends with the run. */
export async function startMembers(run: Run, spec: MembersSpec = {}): Promise<RunningCluster> {
  const { size = 3, flags = [], hasTls, ...rest } = spec
  const contender = { ...withFlags(run.contender, flags), ...rest }
  const cluster = await RunningCluster.start(contender, size, hasTls)
  run.defer(() => cluster.stop())
  return cluster
}

export function endpointsOf(members: readonly ServerProcess[]): string[] {
  return members.map(({ endpoint }) => endpoint)
}

/** Opens a proxy, which ends with the run. */
export async function openProxy(run: Run): Promise<TcpProxy> {
  const proxy = await TcpProxy.open()
  run.defer(() => proxy.close())
  return proxy
}
