import type { MemberDataDisk, MemberNetwork } from '../../base/index.ts'
import type { Member } from '../member/index.ts'
import type { RpcServiceTable } from '../../rpc/index.ts'

/** Wrappers that add crash points to a member's disk, network and services. */
export interface FailpointWrappers {
  disk(disk: MemberDataDisk): MemberDataDisk
  network(network: MemberNetwork): MemberNetwork
  services(services: RpcServiceTable, member: Pick<Member, 'status'>): RpcServiceTable
}

const PASS_THROUGH: FailpointWrappers = {
  disk: (disk) => disk,
  network: (network) => network,
  services: (services) => services,
}

/**
 * Enables crash points if gofail's environment variables are set, as test harnesses do for etcd.
 * Otherwise the wrappers change nothing.
 */
export async function crashPointWrappers(
  environment: NodeJS.ProcessEnv,
): Promise<FailpointWrappers> {
  const address = environment['FAILPOINTS_HTTP'] ?? environment['GOFAIL_HTTP']
  const initialPoints = environment['GOFAIL_FAILPOINTS'] ?? ''
  if (address === undefined && initialPoints === '') return PASS_THROUGH
  const { openCrashPoints, pointedDisk, pointedNetwork, pointedWatches } =
    await import('./failpoints/index.ts')
  const points = await openCrashPoints({ address, points: initialPoints })
  let served: Pick<Member, 'status'> | undefined
  const leads = (): boolean => served?.status().raft.role === 'leader'
  return {
    disk: (disk) => pointedDisk(disk, points),
    network: (network) => pointedNetwork(network, points, leads),
    services: (services, member) => {
      served = member
      return pointedWatches(services, points)
    },
  }
}
