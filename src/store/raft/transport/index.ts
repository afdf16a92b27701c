/**
 * Messages between the members of a cluster.
 *
 * `createPeerTransport` carries raft messages, calls and snapshots over any Network. `grpcNetwork`
 * implements Network on a gRPC engine. `askCluster` serves a process that is not a member yet.
 * Peers tell each other their URLs, since a member's state may not have them yet.
 *
 * Invariants:
 * - Nothing from another cluster or store, from a removed member or for another member reaches the
 *   host. Nor does anything from a peer whose introduction shows that its history has parted.
 * - A peer's frames arrive in the order sent, and at most once.
 * - A snapshot stream ends only after every byte has been checked.
 * - The queue for a slow peer is bounded; frames beyond it are dropped, and the sender never waits.
 *
 * The transport makes no decision for raft, keeps no state that must survive a restart, and never
 * throws because of what a peer sent.
 */
export { askCluster } from './ask-cluster.ts'
export { createPeerTransport } from './peer-transport.ts'
export { grpcNetwork } from './grpc-network.ts'
export { listenForCallers, type CallingMember } from './listen-for-callers.ts'
export { mayRepeat } from './may-repeat.ts'
export * from './errors.ts'
export type { PeerIntroduction } from './introduction.ts'
export { isSameIdentity, type OwnStore } from './store-tag.ts'
export * from './types.ts'
