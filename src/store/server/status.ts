import { ApplyError } from '../state/apply/index.ts'
import { AuthError, type AuthErrorCode } from '../state/auth/index.ts'
import { DiskError, NetworkError } from '../../base/index.ts'
import { LeaseError, type LeaseErrorCode } from '../state/lease/index.ts'
import { MemberError, type MemberErrorCode } from '../member/index.ts'
import { MembershipError, type MembershipErrorCode } from '../state/membership/index.ts'
import { MvccError, type MvccErrorCode } from '../state/mvcc/index.ts'
import { RpcError, type RpcStatusName } from '../../rpc/index.ts'

type RpcStatusAndMessage = readonly [RpcStatusName, string]

/** Clients match etcd's texts, so they are part of the protocol. */
const MVCC: Readonly<Record<MvccErrorCode, RpcStatusAndMessage>> = {
  emptyKey: ['InvalidArgument', 'etcdserver: key is not provided'],
  keyNotFound: ['InvalidArgument', 'etcdserver: key not found'],
  valueProvided: ['InvalidArgument', 'etcdserver: value is provided'],
  leaseProvided: ['InvalidArgument', 'etcdserver: lease is provided'],
  tooManyOps: ['InvalidArgument', 'etcdserver: too many operations in txn request'],
  duplicateKey: ['InvalidArgument', 'etcdserver: duplicate key given in txn request'],
  invalidSortOption: ['InvalidArgument', 'etcdserver: invalid sort option'],
  compacted: ['OutOfRange', 'etcdserver: mvcc: required revision has been compacted'],
  futureRevision: ['OutOfRange', 'etcdserver: mvcc: required revision is a future revision'],
  leaseNotFound: ['NotFound', 'etcdserver: requested lease not found'],
  damaged: ['DataLoss', 'etcdserver: corrupt cluster'],
}

const LEASE: Readonly<Record<LeaseErrorCode, RpcStatusAndMessage>> = {
  notFound: ['NotFound', 'etcdserver: requested lease not found'],
  exists: ['FailedPrecondition', 'etcdserver: lease already exists'],
  ttlTooLarge: ['OutOfRange', 'etcdserver: too large lease TTL'],
  damaged: ['DataLoss', 'etcdserver: corrupt cluster'],
}

const AUTH: Readonly<Record<AuthErrorCode, RpcStatusAndMessage>> = {
  rootUserMissing: ['FailedPrecondition', 'etcdserver: root user does not exist'],
  rootRoleMissing: ['FailedPrecondition', 'etcdserver: root user does not have root role'],
  userExists: ['FailedPrecondition', 'etcdserver: user name already exists'],
  userNameEmpty: ['InvalidArgument', 'etcdserver: user name is empty'],
  userNotFound: ['FailedPrecondition', 'etcdserver: user name not found'],
  roleExists: ['FailedPrecondition', 'etcdserver: role name already exists'],
  roleNameEmpty: ['InvalidArgument', 'etcdserver: role name is empty'],
  roleNotFound: ['FailedPrecondition', 'etcdserver: role name not found'],
  roleNotGranted: ['FailedPrecondition', 'etcdserver: role is not granted to the user'],
  permissionNotGiven: ['InvalidArgument', 'etcdserver: permission not given'],
  permissionNotGranted: ['FailedPrecondition', 'etcdserver: permission is not granted to the role'],
  invalidManagement: ['InvalidArgument', 'etcdserver: invalid auth management'],
  notEnabled: ['FailedPrecondition', 'etcdserver: authentication is not enabled'],
  authenticationFailed: [
    'InvalidArgument',
    'etcdserver: authentication failed, invalid user ID or password',
  ],
  // etcd has no status for this one.
  noPasswordUser: [
    'Unknown',
    'auth: authentication failed, password was given for no password user',
  ],
  invalidToken: ['Unauthenticated', 'etcdserver: invalid auth token'],
  oldRevision: ['InvalidArgument', 'etcdserver: revision of auth store is old'],
  permissionDenied: ['PermissionDenied', 'etcdserver: permission denied'],
  damaged: ['DataLoss', 'etcdserver: corrupt cluster'],
}

const MEMBER: Readonly<Record<MemberErrorCode, RpcStatusAndMessage>> = {
  noLeader: ['Unavailable', 'etcdserver: no leader'],
  leaderChanged: ['Unavailable', 'etcdserver: leader changed'],
  stopped: ['Unavailable', 'etcdserver: server stopped'],
  timeout: ['Unavailable', 'etcdserver: request timed out'],
  timeoutLeaderFailure: [
    'Unavailable',
    'etcdserver: request timed out, possibly due to previous leader failure',
  ],
  timeoutConnectionLost: [
    'Unavailable',
    'etcdserver: request timed out, possibly due to connection lost',
  ],
  tooManyRequests: ['ResourceExhausted', 'etcdserver: too many requests'],
  requestTooLarge: ['InvalidArgument', 'etcdserver: request is too large'],
  notLeader: ['FailedPrecondition', 'etcdserver: not leader'],
  badTransferee: ['FailedPrecondition', 'etcdserver: bad leader transferee'],
  learner: ['FailedPrecondition', 'etcdserver: rpc not supported for learner'],
  noSpace: ['ResourceExhausted', 'etcdserver: mvcc: database space exceeded'],
  corrupt: ['DataLoss', 'etcdserver: corrupt cluster'],
  cancelled: ['Canceled', 'etcdserver: request canceled'],
}

type DowngradeRefusal =
  'wrongFormat' | 'wrongTarget' | 'inProgress' | 'noClusterVersion' | 'unknownAction'

const DOWNGRADE: Readonly<Record<DowngradeRefusal, RpcStatusAndMessage>> = {
  wrongFormat: ['InvalidArgument', 'etcdserver: wrong downgrade target version format'],
  wrongTarget: ['InvalidArgument', 'etcdserver: invalid downgrade target version'],
  inProgress: ['FailedPrecondition', 'etcdserver: cluster has a downgrade job in progress'],
  noClusterVersion: [
    'FailedPrecondition',
    'etcdserver: cluster version not found during downgrade',
  ],
  unknownAction: ['Unknown', 'etcdserver: unknown method'],
}

/** etcd's error for a refused downgrade. */
export function downgradeRefusal(why: DowngradeRefusal): RpcError {
  return new RpcError(...DOWNGRADE[why])
}

const NOT_FOUND: RpcStatusAndMessage = ['NotFound', 'etcdserver: member not found']
const NOT_STARTED: RpcStatusAndMessage = [
  'FailedPrecondition',
  'etcdserver: re-configuration failed due to not enough started members',
]

const MEMBERSHIP: Readonly<Record<MembershipErrorCode, RpcStatusAndMessage>> = {
  notFound: NOT_FOUND,
  removed: NOT_FOUND,
  exists: ['FailedPrecondition', 'etcdserver: member ID already exist'],
  peerUrlExists: ['FailedPrecondition', 'etcdserver: Peer URLs already exists'],
  notLearner: ['FailedPrecondition', 'etcdserver: can only promote a learner member'],
  tooManyLearners: ['FailedPrecondition', 'etcdserver: too many learner members in cluster'],
  notStarted: NOT_STARTED,
  lastVoter: NOT_STARTED,
  unhealthy: ['Unavailable', 'etcdserver: unhealthy cluster'],
  behind: [
    'FailedPrecondition',
    'etcdserver: can only promote a learner member which is in sync with leader',
  ],
  recordMissing: ['InvalidArgument', 'etcdserver: given member URLs are invalid'],
  badVersion: ['InvalidArgument', 'etcdserver: wrong downgrade target version format'],
  damaged: ['DataLoss', 'etcdserver: corrupt cluster'],
}

/** By the error code in a peer's response. */
const REMOTE: Readonly<Record<string, RpcStatusAndMessage>> = { ...MEMBERSHIP, ...MEMBER }

/** Shared instances: an overloaded or leaderless member fails most calls with one of these. */
const MEMBER_ERRORS: ReadonlyMap<string, RpcError> = new Map(
  Object.entries(MEMBER).map(([code, answer]) => [code, new RpcError(...answer, { shared: true })]),
)

/** Maps a state machine or member error to etcd's status. Other errors are returned unchanged. */
export function toRpcError(error: unknown): unknown {
  if (error instanceof MemberError) return MEMBER_ERRORS.get(error.code)
  const answer = answerTo(error)
  return answer === undefined ? error : new RpcError(...answer, { cause: error })
}

function answerTo(error: unknown): RpcStatusAndMessage | undefined {
  if (error instanceof MvccError) return MVCC[error.code]
  if (error instanceof LeaseError) return LEASE[error.code]
  if (error instanceof AuthError) return AUTH[error.code]
  if (error instanceof NetworkError) return networkAnswer(error)
  if (error instanceof DiskError && error.code === 'noSpace') return MEMBER.noSpace
  if (error instanceof ApplyError) {
    const known = error.code === 'noSpace' || error.code === 'corrupt'
    return known ? MEMBER[error.code] : ['FailedPrecondition', `etcdserver: ${error.message}`]
  }
  if (error instanceof MembershipError) return MEMBERSHIP[error.code]
  return undefined
}

/** The error of a request forwarded to the leader, reported as if it had occurred locally. */
function networkAnswer({ code, peerCode = '' }: NetworkError): RpcStatusAndMessage {
  if (code === 'cancelled') return MEMBER.cancelled
  return REMOTE[peerCode] ?? MEMBER.timeoutConnectionLost
}
