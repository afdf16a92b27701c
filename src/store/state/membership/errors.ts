import { KeelsonError } from '../../../base/index.ts'

/**
 * Why a membership change is rejected:
 * - `recordMissing`: an addition or update has no peer URLs.
 * - `lastVoter`: no voter would remain.
 * - `notStarted`, `unhealthy`: the strict check finds too few started or connected members.
 * - `behind`: a learner lags too far to be promoted.
 * - `damaged`: a record on disk is corrupt.
 */
export type MembershipErrorCode =
  | 'notFound'
  | 'removed'
  | 'exists'
  | 'peerUrlExists'
  | 'notLearner'
  | 'tooManyLearners'
  | 'notStarted'
  | 'unhealthy'
  | 'behind'
  | 'lastVoter'
  | 'recordMissing'
  | 'badVersion'
  | 'damaged'

/** A rejected membership change. */
export class MembershipError extends KeelsonError<MembershipErrorCode> {}

/**
 * What is wrong with the configured initial cluster:
 * - `badName`: this member's name contains a separator of the list.
 * - `nameMissing`: this member is not in it.
 * - `urlMismatch`: this member advertises other peer URLs than it lists.
 * - `unreachable`: no member of the existing cluster answers.
 * - `notAdded`: the existing cluster has no member with these peer URLs.
 * - `startedBefore`: it has one, which has run before and lost its data.
 * - `addedAgain`: it has one, under another id than the flags give.
 * - `otherCluster`: so many of the initial members belong to another cluster that no quorum is
 *   left.
 * - `olderBackups`: the backup place shows that a store with this cluster id has existed.
 */
export type InitialClusterErrorCode =
  | 'empty'
  | 'nameEmpty'
  | 'badName'
  | 'urlEmpty'
  | 'badUrl'
  | 'duplicateUrl'
  | 'nameMissing'
  | 'urlMismatch'
  | 'unreachable'
  | 'notAdded'
  | 'startedBefore'
  | 'addedAgain'
  | 'otherCluster'
  | 'olderBackups'

/** An invalid initial cluster configuration. The message names the wrong part. */
export class InitialClusterError extends KeelsonError<InitialClusterErrorCode> {}
