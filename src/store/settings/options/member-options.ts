import { MEMBER_DEFAULTS, type MemberOptions } from '../../member/index.ts'
import { serverHeldBytesMax, type RpcServerOptions } from '../../../rpc/index.ts'
import { CLUSTER_VERSION } from '../../server/index.ts'
import type { MemberSettings } from '../member-settings.ts'
import { memoryLimitBytes } from '../../../os/supervisor/heap-limit.ts'
import { upkeepOptions } from './upkeep-options.ts'

/** As in etcd, gRPC accepts this much more than the request limit, so the error is etcd's own. */
const RECEIVE_OVERHEAD_BYTES = 512 * 1024

/** The bytes that clients may keep in buffers. etcd has no bound, so ours grows with the memory. */
function bufferBytes(): number {
  return Math.max(serverHeldBytesMax, Math.floor(memoryLimitBytes() / 8))
}

export function dataDirOf(flags: MemberSettings): string {
  return flags.dataDir || `${flags.name}.etcd`
}

export function memberOptions(flags: MemberSettings): MemberOptions {
  const advertised = flags.initialAdvertisePeerUrls
  const fallback = advertised.map((url) => `${flags.name}=${url}`).join(',')
  return {
    ...upkeepOptions(flags),
    name: flags.name,
    initialCluster: flags.initialCluster || fallback,
    initialClusterToken: flags.initialClusterToken,
    initialClusterState: flags.initialClusterState,
    foundingListenMs: MEMBER_DEFAULTS.foundingListenMs,
    waitsForOtherCluster: MEMBER_DEFAULTS.waitsForOtherCluster,
    forceNewCluster: flags.forceNewCluster,
    strictReconfigCheck: flags.strictReconfigCheck,
    maxLearners: flags.maxLearners,
    autoPromoteLearners: flags.autoPromoteLearners,
    listenPeerUrls: flags.listenPeerUrls,
    initialAdvertisePeerUrls: advertised,
    advertiseClientUrls: flags.advertiseClientUrls,
    heartbeatMs: flags.heartbeatInterval,
    electionMs: flags.electionTimeout,
    preVote: flags.preVote,
    readMode: flags.readMode,
    initialElectionTickAdvance: flags.initialElectionTickAdvance,
    snapshotCount: flags.snapshotCount,
    snapshotCatchupEntries: flags.snapshotCatchupEntries,
    quotaBackendBytes: flags.quotaBackendBytes,
    maxRequestBytes: flags.maxRequestBytes,
    warningApplyMs: flags.warningApplyDuration,
    authTokenTtlMs: 1000 * flags.authTokenTtl || MEMBER_DEFAULTS.authTokenTtlMs,
    clusterVersion: CLUSTER_VERSION,
    mendsDisk: true,
    pendingBytesMax: Math.floor(bufferBytes() / 2),
    writeWindow: MEMBER_DEFAULTS.writeWindow,
    leaseGraceSeconds: MEMBER_DEFAULTS.leaseGraceSeconds,
  }
}

export function callLimits(flags: MemberSettings) {
  return {
    heartbeatMs: flags.heartbeatInterval,
    electionMs: flags.electionTimeout,
    maxTxnOps: flags.maxTxnOps,
    maxRequestBytes: flags.maxRequestBytes,
    slowCallMs: flags.warningUnaryRequestDuration,
    progressNotifyMs: flags.watchProgressNotifyInterval,
  }
}

export function serverOptions(flags: MemberSettings): RpcServerOptions {
  return {
    receiveBytesMax: flags.maxRequestBytes + RECEIVE_OVERHEAD_BYTES,
    heldBytesMax: bufferBytes(),
    concurrentStreamsMax: flags.maxConcurrentStreams,
    keepaliveMinTimeMs: flags.grpcKeepaliveMinTime,
    keepaliveIntervalMs: flags.grpcKeepaliveInterval,
    keepaliveTimeoutMs: flags.grpcKeepaliveTimeout,
  }
}
