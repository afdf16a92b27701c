import { DurationHistogram, type DurationHistogramData } from '../../../base/index.ts'
import type { MemberId } from '../../raft/core/index.ts'
import type { RaftPeerLinkStatus, PeerTransport } from '../../raft/transport/index.ts'
import { ROUND_TRIP_BUCKETS, SNAPSHOT_BUCKETS } from './buckets.ts'

/** Snapshots to or from one peer. */
export interface PeerSnapshotCounters {
  inFlight: number
  succeeded: number
  failed: number
  /** The durations of the successful transfers. */
  readonly times: DurationHistogram
}

/** {@link PeerSnapshotCounters} as plain data. */
export type PeerSnapshotMetrics = Omit<Readonly<PeerSnapshotCounters>, 'times'> & {
  readonly times: DurationHistogramData
}

/** The metrics of one peer since this member learned of it, as plain data. */
export interface PeerMetrics {
  readonly id: MemberId
  /** Whether the link to the peer is up. */
  readonly active: boolean
  readonly disconnects: number
  readonly framesDropped: number
  readonly bytesSent: number
  readonly bytesReceived: number
  readonly roundTrips: DurationHistogramData
  readonly sent: PeerSnapshotMetrics
  readonly received: PeerSnapshotMetrics
}

class RaftPeerCounters {
  readonly roundTrips = new DurationHistogram(ROUND_TRIP_BUCKETS)
  readonly sent = newSnapshotCounts()
  readonly received = newSnapshotCounts()
  disconnects = 0
  #wasUp = false
  #lastRoundTripMs: number | undefined

  sample({ upSince, roundTripMs }: RaftPeerLinkStatus): void {
    const up = upSince !== undefined
    if (this.#wasUp && !up) this.disconnects += 1
    this.#wasUp = up
    // The transport reports only its last probe, so an unchanged value is the same probe.
    if (roundTripMs === undefined || roundTripMs === this.#lastRoundTripMs) return
    this.#lastRoundTripMs = roundTripMs
    this.roundTrips.note(roundTripMs)
  }
}

/** Per-peer counters, from samples of the transport's status and from snapshot transfers. */
export class RaftPeerMetricsTracker {
  readonly #transport: Pick<PeerTransport, 'peers'>
  readonly #counts = new Map<MemberId, RaftPeerCounters>()

  constructor(transport: Pick<PeerTransport, 'peers'>) {
    this.#transport = transport
  }

  /**
   * Samples all peers and forgets removed ones. Must be called several times per probe interval.
   */
  sample(): void {
    const peers = this.#transport.peers()
    for (const peer of peers) this.#of(peer.id).sample(peer)
    if (this.#counts.size === peers.length) return
    for (const id of this.#counts.keys()) {
      if (!peers.some((peer) => peer.id === id)) this.#counts.delete(id)
    }
  }

  /** The counters for snapshots sent to a peer. */
  sent(to: MemberId): PeerSnapshotCounters {
    return this.#of(to).sent
  }

  /** The counters for snapshots received from a peer. */
  received(from: MemberId): PeerSnapshotCounters {
    return this.#of(from).received
  }

  metrics(): readonly PeerMetrics[] {
    return this.#transport.peers().map((peer) => {
      const { id, upSince, framesDropped, bytesReceived, bytesSent } = peer
      const { disconnects, roundTrips, sent, received } = this.#of(id)
      return {
        id,
        active: upSince !== undefined,
        disconnects,
        framesDropped,
        bytesSent,
        bytesReceived,
        roundTrips: roundTrips.snapshot(),
        sent: { ...sent, times: sent.times.snapshot() },
        received: { ...received, times: received.times.snapshot() },
      }
    })
  }

  #of(id: MemberId): RaftPeerCounters {
    return this.#counts.getOrInsertComputed(id, () => new RaftPeerCounters())
  }
}

function newSnapshotCounts(): PeerSnapshotCounters {
  return { inFlight: 0, succeeded: 0, failed: 0, times: new DurationHistogram(SNAPSHOT_BUCKETS) }
}
