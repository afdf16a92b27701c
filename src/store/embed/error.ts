import { KeelsonError } from '../../base/index.ts'

/**
 * Why an embedded member did not start, or has stopped by itself.
 * - `badOption`: an option is unknown or invalid.
 * - `dataDirInUse`: another member, in this process or in another, has the data directory.
 * - `badDataDir`: the directory cannot be created, or holds data that this member cannot use.
 * - `addressInUse`: the port of a peer URL or of a client URL is taken.
 * - `cannotJoin`: the running cluster does not answer or does not expect this member, or this
 *   member would be a second store beside it or beside its backups.
 * - `canceled`: the signal aborted during the start.
 * - `removed`: the cluster has removed this member. Its data directory is of no further use.
 * - `failed`: any other fault, such as a broken disk.
 */
export type EmbedErrorCode =
  | 'badOption'
  | 'dataDirInUse'
  | 'badDataDir'
  | 'addressInUse'
  | 'cannotJoin'
  | 'canceled'
  | 'removed'
  | 'failed'

/** The error of an embedded member. The member's thread has ended when the program gets it. */
export class EmbedError extends KeelsonError<EmbedErrorCode> {}
