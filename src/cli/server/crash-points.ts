import type { Disk, Network } from '../../base/index.ts'
import type { Member } from '../../member/index.ts'
import type { ServiceTable } from '../../rpc/index.ts'

/** What stands around a member: nothing, unless somebody wants it to crash at a certain point. */
export interface Surroundings {
  disk(disk: Disk): Disk
  network(network: Network): Network
  services(services: ServiceTable, member: Pick<Member, 'status'>): ServiceTable
}

const NOTHING: Surroundings = {
  disk: (disk) => disk,
  network: (network) => network,
  services: (services) => services,
}

/** Crash points, for harnesses that ask for them in the environment as they ask an etcd. */
export async function surroundings(environment: NodeJS.ProcessEnv): Promise<Surroundings> {
  const address = environment['FAILPOINTS_HTTP'] ?? environment['GOFAIL_HTTP']
  const wished = environment['GOFAIL_FAILPOINTS'] ?? ''
  if (address === undefined && wished === '') return NOTHING
  const { openCrashPoints, pointedDisk, pointedNetwork, pointedWatches } =
    await import('../../verify/chaos/index.ts')
  const points = await openCrashPoints({ address, points: wished })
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
