import { KeelsonError } from '../../base/index.ts'

/**
 * Why a frame, call or snapshot was rejected.
 * - `malformed`: the bytes do not decode.
 * - `clusterMismatch`: the sender belongs to another cluster.
 * - `removedMember`: the sender was removed from this cluster.
 * - `stranger`: this member does not know the sender as a member.
 * - `wrongMember`: it is addressed to another member, so an address has been reused.
 * - `damaged`: a snapshot differs from what was sent.
 */
export type TransportErrorCode =
  'malformed' | 'clusterMismatch' | 'removedMember' | 'stranger' | 'wrongMember' | 'damaged'

/** A member rejected what a peer sent. The peer sees a `NetworkError` with the code `refused`. */
export class TransportError extends KeelsonError<TransportErrorCode> {}
