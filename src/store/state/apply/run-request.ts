import { permitRoot, type AuthStore } from '../auth/index.ts'
import type { Lessor } from '../lease/index.ts'
import type { ClusterMembership } from '../membership/index.ts'
import type { MvccStore } from '../mvcc/index.ts'
import type {
  CompactionRequest,
  InternalAuthenticateRequest,
  InternalRaftRequest,
  LeaseCheckpointRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
} from '../../../proto/generated/messages.ts'
import type { AlarmStore } from './alarm-store.ts'
import { authChangeOf } from './auth-change.ts'
import { ApplyError } from './errors.ts'
import { refuseInAlarm } from './growth.ts'
import { authorOf, permitRequest } from './permit-request.ts'
import type { ApplyReply } from './reply.ts'

/** The parts of the state that a request can change. */
export interface StateMachineParts {
  readonly store: MvccStore
  readonly lessor: Lessor
  readonly cluster: ClusterMembership
  readonly auth: AuthStore
  readonly alarms: AlarmStore
}

/**
 * Runs one committed request. A rejection is thrown before anything is written. An unknown request
 * throws `unsupported`, so that a newer member's entry does not stop an older member. A request
 * with neither content nor id is a no-op.
 */
export function runRequest(
  state: StateMachineParts,
  request: InternalRaftRequest,
  index: number,
): ApplyReply {
  const { store, lessor, cluster, auth, alarms } = state
  if (alarms.active.length > 0) refuseInAlarm(alarms, request)
  if (auth.enabled) permitRequest(state, request)
  if (request.put !== undefined) return { put: store.put(request.put, lessor) }
  if (request.txn !== undefined) {
    return { txn: store.txn(request.txn, lessor, request.wideTxn !== undefined) }
  }
  if (request.deleteRange !== undefined) {
    return { deleteRange: store.deleteRange(request.deleteRange, lessor) }
  }
  if (request.compaction !== undefined) return compact(state, request.compaction)
  if (request.leaseGrant !== undefined) return grant(state, request.leaseGrant)
  if (request.leaseRevoke !== undefined) return revoke(state, request.leaseRevoke)
  if (request.leaseCheckpoint !== undefined) return checkpoint(state, request.leaseCheckpoint)
  if (request.alarm !== undefined) {
    return { alarm: { header: { revision: store.revision }, alarms: alarms.run(request.alarm) } }
  }
  if (request.clusterMemberAttrSet !== undefined) {
    const { memberID, memberAttributes } = request.clusterMemberAttrSet
    cluster.setAttributes(memberID, memberAttributes ?? { name: '', clientUrls: [] })
    return {}
  }
  if (request.clusterVersionSet !== undefined) {
    cluster.setVersion(request.clusterVersionSet.ver)
    return {}
  }
  if (request.downgradeInfoSet !== undefined) {
    const { enabled, ver } = request.downgradeInfoSet
    cluster.setDowngrade(enabled ? ver : undefined)
    return {}
  }
  if (request.authenticate !== undefined) return login(state, request.authenticate, index)
  if (request.limitsSet !== undefined) {
    if (auth.enabled) permitRoot(auth, authorOf(request))
    return { limitsSet: auth.setLimits(request.limitsSet) }
  }
  const change = authChangeOf(request)
  if (change !== undefined) {
    if (auth.enabled) permitRoot(auth, authorOf(request))
    change(auth)
    return { authChange: { header: { revision: store.revision } } }
  }
  const content = contentOf(request)
  if (content === undefined && !hasId(request)) return {}
  throw new ApplyError('unsupported', `this version does not serve ${content ?? 'this request'}`)
}

/** Replies at once. With `physical`, the service then waits until the space is freed. */
function compact({ store }: StateMachineParts, request: CompactionRequest): ApplyReply {
  store.compact(request.revision)
  return { compaction: { header: { revision: store.revision } } }
}

function grant({ store, lessor }: StateMachineParts, request: LeaseGrantRequest): ApplyReply {
  const { ttl } = lessor.grant(request.ID, request.TTL)
  return { leaseGrant: { header: { revision: store.revision }, ID: request.ID, TTL: ttl } }
}

/** Deletes the lease's keys in one revision, in byte order. Without keys no revision is used. */
function revoke({ store, lessor }: StateMachineParts, request: LeaseRevokeRequest): ApplyReply {
  store.deleteLeased(lessor.revoke(request.ID))
  return { leaseRevoke: { header: { revision: store.revision } } }
}

function checkpoint({ lessor }: StateMachineParts, request: LeaseCheckpointRequest): ApplyReply {
  for (const { ID, remainingTTL } of request.checkpoints) lessor.checkpoint(ID, remainingTTL)
  return {}
}

/**
 * As in etcd, the token ends with the entry's index, which makes it unique and tells a member how
 * far to apply before it checks the token.
 */
function login(
  { auth, store }: StateMachineParts,
  { name, simpleToken }: InternalAuthenticateRequest,
  index: number,
): ApplyReply {
  const token = `${simpleToken}.${index}`
  auth.login(name, token)
  return { authenticate: { header: { revision: store.revision }, token } }
}

/** A request with an id has a waiting caller, so its content was dropped as an unknown field. */
function hasId(request: InternalRaftRequest): boolean {
  return request.ID !== 0n || (request.header?.ID ?? 0n) !== 0n
}

/** The name of the first request field that is set. */
export function contentOf(request: InternalRaftRequest): string | undefined {
  return Object.entries(request).find(isContent)?.[0]
}

function isContent([name, value]: [string, unknown]): boolean {
  return name !== 'ID' && name !== 'header' && name !== 'time' && value !== undefined
}
