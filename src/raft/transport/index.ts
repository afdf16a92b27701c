/**
 * transport: members talking to each other.
 *
 * `createPeerTransport` carries raft's messages, calls and snapshots over any Network of base;
 * `grpcNetwork` is that Network on a gRPC engine; `askCluster` is for who is no member yet. Peers
 * tell each other where they listen, for those whose state does not know it yet. Invariants owned:
 * nothing from another cluster, a removed member or to another member reaches the host; frames of a
 * peer arrive in the order sent and never twice; a snapshot's end is reached only when every byte
 * was checked; what waits for a slow peer is bounded and dropped, never waited for. It must never
 * decide anything for raft, keep state that a restart would miss, or throw because of what a peer
 * sent.
 */
export { askCluster } from './ask-cluster.ts'
export { createPeerTransport } from './peer-transport.ts'
export { grpcNetwork, type PeerSecurity } from './grpc-network.ts'
export { mayRepeat } from './may-repeat.ts'
export * from './errors.ts'
export type { Introduction } from './introduction.ts'
export * from './types.ts'
