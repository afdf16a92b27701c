import type { Registry } from 'prom-client'
import type { MemberMetrics, PeerMetrics } from '../../member/index.ts'
import { addScraped, type ScrapedSeries } from './scraped.ts'

/** A metric with one series per peer. */
interface PeerMetricDefinition {
  readonly name: string
  /** The type that etcd declares, which is `gauge` for some names that end in `_total`. */
  readonly type: 'counter' | 'gauge'
  readonly help: string
  /** etcd's label for the peer. `Remote` comes with a `Local` label for this member. */
  readonly label: 'From' | 'Remote' | 'To'
  readonly read: (peer: PeerMetrics) => number
}

const PEER_METRICS: readonly PeerMetricDefinition[] = [
  {
    name: 'etcd_network_active_peers',
    type: 'gauge',
    help: 'Whether the connection to a peer is up.',
    label: 'Remote',
    read: ({ active }) => (active ? 1 : 0),
  },
  {
    name: 'etcd_network_disconnected_peers_total',
    type: 'counter',
    help: 'Number of times that the connection to a peer was lost.',
    label: 'Remote',
    read: ({ disconnects }) => disconnects,
  },
  {
    name: 'etcd_network_peer_sent_failures_total',
    type: 'counter',
    help: 'Frames to a peer that were dropped because the connection was down or full.',
    label: 'To',
    read: ({ framesDropped }) => framesDropped,
  },
  {
    name: 'etcd_network_peer_sent_bytes_total',
    type: 'counter',
    help: 'Bytes sent to a peer.',
    label: 'To',
    read: ({ bytesSent }) => bytesSent,
  },
  {
    name: 'etcd_network_peer_received_bytes_total',
    type: 'counter',
    help: 'Bytes received from a peer.',
    label: 'From',
    read: ({ bytesReceived }) => bytesReceived,
  },
  {
    name: 'etcd_network_snapshot_send_inflights_total',
    type: 'gauge',
    help: 'Snapshots that are being sent to a peer.',
    label: 'To',
    read: ({ sent }) => sent.inFlight,
  },
  {
    name: 'etcd_network_snapshot_send_success',
    type: 'counter',
    help: 'Snapshots that were sent to a peer successfully.',
    label: 'To',
    read: ({ sent }) => sent.succeeded,
  },
  {
    name: 'etcd_network_snapshot_send_failures',
    type: 'counter',
    help: 'Snapshots that could not be sent to a peer.',
    label: 'To',
    read: ({ sent }) => sent.failed,
  },
  {
    name: 'etcd_network_snapshot_receive_inflights_total',
    type: 'gauge',
    help: 'Snapshots that are being received from a peer.',
    label: 'From',
    read: ({ received }) => received.inFlight,
  },
  {
    name: 'etcd_network_snapshot_receive_success',
    type: 'counter',
    help: 'Snapshots that were received from a peer.',
    label: 'From',
    read: ({ received }) => received.succeeded,
  },
  {
    name: 'etcd_network_snapshot_receive_failures',
    type: 'counter',
    help: 'Snapshots from a peer that were interrupted or incomplete.',
    label: 'From',
    read: ({ received }) => received.failed,
  },
]

/** Registers the per-peer metrics. `local` is this member's ID. */
export function addPeers(local: bigint, read: () => MemberMetrics, registry: Registry): void {
  for (const { label, read: readPeer, ...named } of PEER_METRICS) {
    const own = label === 'Remote' ? { Local: local.toString(16) } : {}
    const seriesOf = (peer: PeerMetrics): ScrapedSeries => [
      { ...own, [label]: peer.id.toString(16) },
      readPeer(peer),
    ]
    const labelNames = [...Object.keys(own), label]
    addScraped(registry, { ...named, labelNames, read: () => read().peers.map(seriesOf) })
  }
}
