import { SILENT_LOG, type Clock, type MemberNetwork, type Random } from '../../../../base/index.ts'
import { connect, type Client } from '../../../../client/index.ts'
import { MemoryDisk } from '../../../../store/member/disk/memory/index.ts'
import { MEMBER_DEFAULTS, startMember } from '../../../../store/member/index.ts'
import { sha1 } from '../../../../os/index.ts'
import { localChannel, type RpcChannel } from '../../../../rpc/index.ts'
import { CLUSTER_VERSION, createServices } from '../../../../store/server/index.ts'

const URL = 'http://sandbox:2380'
/** A lone member needs no heartbeats, and each would be a step of virtual time. */
const SETTINGS = { heartbeatMs: 5000, electionMs: 50_000, maxRequestBytes: 2 ** 30 }
const QUOTA_BYTES = 2 ** 33

const unused = (): never => {
  throw new Error("the sandbox's store has no peers")
}
const NO_NETWORK: MemberNetwork = {
  serve: async () => ({ close: async () => {} }),
  connect: unused,
}

/** Starts a store of one member in memory. It holds nothing that must be closed. */
export async function startStore(
  clock: Clock,
  random: Random,
  onFatal: (error: Error) => void,
): Promise<Client> {
  const log = SILENT_LOG
  const disk = new MemoryDisk({ clock, random, writeMs: [0, 0], syncMs: [0, 0] })
  const options = {
    ...MEMBER_DEFAULTS,
    ...SETTINGS,
    name: 'sandbox',
    foundingListenMs: 0,
    initialCluster: `sandbox=${URL}`,
    listenPeerUrls: [URL],
    initialAdvertisePeerUrls: [URL],
    advertiseClientUrls: [URL],
    quotaBackendBytes: QUOTA_BYTES,
    clusterVersion: CLUSTER_VERSION,
  }
  const deps = { clock, disk, network: NO_NETWORK, random, log, sha1 }
  const member = await startMember(deps, options, onFatal)
  const services = createServices(member)
  await member.upkeep.publish()
  const openChannel = (): RpcChannel => withoutDeadlines(localChannel(services, true))
  return connect({ endpoints: [URL], openChannel, clock, random })
}

/** The channel measures deadlines in real time, which says nothing here. */
function withoutDeadlines(channel: RpcChannel): RpcChannel {
  return {
    ...channel,
    unary: (method, request, given = {}) => {
      const { deadlineMs: _, ...options } = given
      return channel.unary(method, request, options)
    },
  }
}
