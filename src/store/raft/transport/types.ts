import type { Clock, Log, MemberNetwork, TermHistory } from '../../../base/index.ts'
import type { MemberId, Message } from '../core/index.ts'
import type { OpenCall } from './ask-cluster.ts'
import type { PeerIntroduction } from './introduction.ts'
import type { OwnStore } from './store-tag.ts'

/** A peer and its URLs, any of which may be used. */
export interface PeerAddress {
  readonly id: MemberId
  readonly urls: readonly string[]
}

/** This member's view of one peer. Times are by the transport's clock. */
export interface RaftPeerLinkStatus extends PeerAddress {
  /** When the link came up; undefined while it is down. */
  readonly upSince: number | undefined
  /** When the peer last sent anything or answered a probe; undefined if it never has. */
  readonly lastActivity: number | undefined
  /** The round-trip time of the last successful probe. */
  readonly roundTripMs: number | undefined
  /** Frames dropped because the link was down or its queue full. */
  readonly framesDropped: number
  /** Both byte counts include frames, calls and snapshots. */
  readonly bytesSent: number
  readonly bytesReceived: number
}

/** The raft message that announces a snapshot, whose data is streamed separately. */
export type RaftSnapshotMessage = Extract<Message, { readonly type: 'snapshot' }>

/** A member that has this member's cluster id or calls it by its id, but has other data. */
export interface ForeignMember extends PeerAddress {
  /** `undecided`: this member's own store has no identity yet. */
  readonly why: 'otherStore' | 'partedHistory' | 'undecided'
}

/**
 * The member's callbacks for its transport. Except for `onAsked`, all input has passed the checks
 * of cluster, store, sender and format. When one of the last three rejects, the peer gets the
 * error's code.
 */
export interface PeerTransportHandlers {
  store(): OwnStore
  introduction(): PeerIntroduction
  /** Whether a member of the same store has applied entries that this member will never have. */
  hasParted(theirs: TermHistory): boolean
  /** Called at each probe from or to such a member. */
  onForeign(member: ForeignMember): void
  /** Whether the id belongs to a removed member. */
  isRemoved(id: MemberId): boolean
  /** Whether to accept input from this peer now. If not, the peer gets an error and retries. */
  hears(id: MemberId): boolean
  /** Messages of one frame, in order. Must not throw. */
  onMessages(messages: readonly Message[]): void
  /** Frames for this peer are being dropped. Called again only after a frame has been sent. */
  onUnreachable(id: MemberId): void
  /** Nothing listens at this peer's URLs any more: its process has probably ended. */
  onGone(id: MemberId): void
  /** These were dropped before they left this member: no peer has seen or will see them. */
  onUndelivered(messages: readonly Message[]): void
  /** A peer reports that this member was removed from the cluster. May be called repeatedly. */
  onRemoved(by: MemberId): void
  /** A process that is not a member yet asks for the cluster (`askCluster`). */
  onAsked(method: OpenCall, body: Uint8Array): Promise<Uint8Array>
  onCall(from: MemberId, method: string, body: Uint8Array, signal: AbortSignal): Promise<Uint8Array>
  /**
   * Receives a snapshot. Each of `chunks` is checked on arrival, and the whole is verified when
   * they end. Resolving tells the sender that the snapshot was accepted.
   */
  onSnapshot(
    message: RaftSnapshotMessage,
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void>
}

/** The dependencies, identity and callbacks of a transport. */
export interface PeerTransportOptions {
  readonly network: MemberNetwork
  readonly self: MemberId
  readonly clusterId: bigint
  readonly clock: Clock
  readonly log: Log
  readonly handlers: PeerTransportHandlers
}

/** Rejected input from peers, by reason; for metrics. */
export interface PeerRefusalCounts {
  readonly malformed: number
  readonly clusterMismatch: number
  readonly otherStore: number
  readonly partedHistory: number
  readonly removedMember: number
  readonly stranger: number
  readonly wrongMember: number
}

/** One member's connections to its peers. */
export interface PeerTransport {
  /** Serves peers at `urls`; rejects as {@link MemberNetwork.serve} does. */
  serve(urls: readonly string[]): Promise<void>
  /**
   * Sets the peers that this member's state lists, without itself. A known peer keeps its link
   * unless its URLs changed. A removed peer is notified, and rejected from then on. Peers known
   * only by their introduction stay, since their records may be newer than this member's state.
   */
  setPeers(peers: readonly PeerAddress[]): void
  /**
   * Best effort, in order; never waits or throws. Messages sent to one peer before the next
   * microtask share a frame. Messages to unknown members are dropped.
   */
  send(messages: readonly Message[]): void
  /** Calls one peer. Rejects with a `NetworkError`, whose `peerCode` is the peer's error code. */
  call(to: MemberId, method: string, body: Uint8Array, signal: AbortSignal): Promise<Uint8Array>
  /** Streams the snapshot that `message` announces; resolves once the peer has accepted it. */
  sendSnapshot(
    message: RaftSnapshotMessage,
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void>
  /** Introduces this member again, because it has applied the start of a new term. */
  reintroduce(): void
  peers(): readonly RaftPeerLinkStatus[]
  refused(): PeerRefusalCounts
  /** Stops serving and sending; open calls end. */
  close(): Promise<void>
}
