import { KeelsonError } from '../../base/index.ts'

/**
 * Why a change of the members is refused. `recordMissing`: an addition or update came without the
 * addresses it is about. `lastVoter`: nobody would be left to vote. `notStarted`, `unhealthy`: the
 * strict check finds too few members started, or connected. `behind`: a learner lags too far to
 * vote. `damaged` is no refusal: a record on the disk is not what was written.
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

/** A refusal of the membership. */
export class MembershipError extends KeelsonError<MembershipErrorCode> {}

/**
 * What is wrong with the initial cluster as configured. `nameMissing`: this member is not in it.
 * `urlMismatch`: it is, but with other peer URLs than it advertises. Of a cluster that exists:
 * `unreachable`: no member of it answers; `notAdded`: it has no member of these peer URLs;
 * `startedBefore`: it has, but one that has lost its data since.
 */
export type InitialClusterErrorCode =
  | 'empty'
  | 'nameEmpty'
  | 'urlEmpty'
  | 'badUrl'
  | 'duplicateUrl'
  | 'nameMissing'
  | 'urlMismatch'
  | 'unreachable'
  | 'notAdded'
  | 'startedBefore'

/** A configuration that no cluster can start from. The message names the culprit. */
export class InitialClusterError extends KeelsonError<InitialClusterErrorCode> {}
