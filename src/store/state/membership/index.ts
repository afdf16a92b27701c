/**
 * membership: the cluster's members, their names and URLs, and the cluster version.
 *
 * The records are replicated state, changed by committed membership changes, published attributes
 * and version changes. A new cluster derives them and its ids from its initial configuration, as
 * etcd does. A new voter gets its vote only after it has caught up.
 *
 * Invariants: a change is applied whole or not at all; a removed id never returns; no two members
 * share a peer URL; a cluster keeps at least one voter. This module does not count votes (Raft
 * does, from the same changes) and opens no connection. Callers pass in SHA-1.
 */
export {
  changeMembers,
  hasVote,
  type MemberSet,
  type MembershipChangeStep,
  type StoredMemberRecord,
} from './change.ts'
export { ClusterMembership } from './cluster-membership.ts'
export { InitialClusterError, MembershipError, type MembershipErrorCode } from './errors.ts'
export { addedMemberId, clusterIdOf, memberIdOf, type Sha1 } from './ids.ts'
export {
  checkListed,
  checkOwnMember,
  findAddedMember,
  hasRun,
  isSameCluster,
  isSamePlace,
  newCluster,
  parseInitialCluster,
  findMember,
  refuseReturn,
  startedBefore,
  type InitialMember,
} from './initial-cluster.ts'
export { parsePeerUrl } from './peer-url.ts'
export { checkReconfiguration, type ReconfigCheckInputs } from './reconfiguration.ts'
export { MEMBER_PREFIX, REMOVED_PREFIX, VERSION_PREFIX } from './record.ts'
