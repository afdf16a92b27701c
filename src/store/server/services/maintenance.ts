import { DISK_DAMAGED, TWO_STORES, timeLimit } from '../../../base/index.ts'
import { describeForeign, type Member } from '../../member/index.ts'
import {
  AlarmAction,
  AlarmType,
  type AlarmMember,
  type Init,
  type StatusResponse,
} from '../../../proto/index.ts'
import type { ServiceImplementation } from '../../../rpc/index.ts'
import { alarmName } from './alarm-name.ts'
import { runDowngrade } from './downgrade.ts'
import { headerOf, withHeader } from '../header.ts'
import type { EtcdServiceOptions } from '../options.ts'
import { shownAlarms } from './shown-alarms.ts'
import { snapshotHandler } from './snapshot.ts'
import { API_VERSION } from '../version.ts'

/** As in etcd, a leadership transfer times out after this plus two election timeouts. */
const REQUEST_MS = 5_000

/** etcd's Maintenance service on one member. */
export function createMaintenanceService(
  member: Member,
  { clock, electionMs, log }: Pick<EtcdServiceOptions, 'clock' | 'electionMs' | 'log'>,
): ServiceImplementation<'etcdserverpb.Maintenance'> {
  return {
    Snapshot: snapshotHandler(member, { clock, log }),

    Alarm: (request, call) => {
      if (request.action !== AlarmAction.GET) {
        return member
          .propose({ alarm: request }, call)
          .map(({ alarm }) => withHeader(member, alarm))
      }
      return member.linearizable().map(() => {
        const wanted = ({ alarm }: AlarmMember) =>
          request.alarm === AlarmType.NONE || request.alarm === alarm
        const alarms = member.status().alarms.filter(wanted)
        return { header: headerOf(member, member.store.revision), alarms }
      })
    },

    Status: () => statusReply(member),

    Defragment: async () => {
      await member.upkeep.defragment()
      // etcd sends no header here, nor for MoveLeader.
      return {}
    },

    Hash: async () => {
      const hash = await member.upkeep.hashState()
      return { header: headerOf(member, member.store.revision), hash }
    },

    HashKV: async ({ revision }, call) => {
      const hashed =
        member.store.compactionHash(revision) ?? (await member.upkeep.hashHistory(revision, call))
      const { hash, compactRevision, revision: hashRevision } = hashed
      const header = headerOf(member, member.store.revision)
      return { header, hash, compactRevision, hashRevision }
    },

    MoveLeader: async ({ targetID }, { signal }) => {
      using limit = timeLimit(clock, REQUEST_MS + 2 * electionMs)
      await member.moveLeader(targetID, AbortSignal.any([signal, limit.signal]))
      return {}
    },

    Downgrade: async (request, call) => {
      const version = await runDowngrade(member, request, call)
      return { header: headerOf(member, member.store.revision), version }
    },
  }
}

function statusReply(member: Member): Init<StatusResponse> {
  const status = member.status()
  const { raft, dbSize, dbSizeInUse, quotaBytes, learner, downgrade } = status
  const noLeader = raft.leader === 0n || raft.isLeaderSilent ? ['etcdserver: no leader'] : []
  const foreign =
    status.foreign.length > 0 ? [`${TWO_STORES}: ${describeForeign(status.foreign)}`] : []
  const damage = status.damage === undefined ? [] : [`${DISK_DAMAGED}: ${status.damage}`]
  return {
    header: headerOf(member, member.store.revision),
    version: API_VERSION,
    dbSize,
    leader: raft.leader,
    raftIndex: raft.commit,
    raftTerm: raft.term,
    raftAppliedIndex: raft.applied,
    errors: [...noLeader, ...shownAlarms(status).map(alarmText), ...foreign, ...damage],
    dbSizeInUse,
    isLearner: learner,
    // The storage version follows the cluster version.
    storageVersion: member.clusterVersion() ?? '',
    dbSizeQuota: quotaBytes,
    downgradeInfo: downgrade === undefined ? {} : { enabled: true, targetVersion: downgrade },
  }
}

/** Formats an alarm as Go prints the message, which is what etcd returns. */
function alarmText({ alarm, memberID }: AlarmMember): string {
  const member = memberID === 0n ? '' : `memberID:${memberID} `
  return `${member}alarm:${alarmName(alarm) ?? alarm}`
}
