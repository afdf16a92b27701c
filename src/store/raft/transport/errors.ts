import { KeelsonError } from '../../../base/index.ts'

/**
 * Why a frame, call or snapshot was rejected.
 * - `malformed`: the bytes do not decode.
 * - `clusterMismatch`: the sender belongs to another cluster.
 * - `otherStore`: it belongs to another store with the same cluster id.
 * - `partedHistory`: it belongs to this store, but has applied other entries.
 * - `removedMember`: the sender was removed from this cluster.
 * - `stranger`: this member does not know the sender as a member.
 * - `undecided`: this member does not know its own store yet, as is usual at its first start.
 * - `wrongMember`: it is addressed to another member, so an address has been reused.
 * - `damaged`: a snapshot differs from what was sent.
 */
export type TransportErrorCode =
  | 'malformed'
  | 'clusterMismatch'
  | 'otherStore'
  | 'partedHistory'
  | 'removedMember'
  | 'stranger'
  | 'undecided'
  | 'wrongMember'
  | 'damaged'

/** A member rejected what a peer sent. The peer sees a `NetworkError` with the code `refused`. */
export class TransportError extends KeelsonError<TransportErrorCode> {}
