// The words for paths that fail. Pure.
import { isSteered, PROBE_PORTS, TUNNELS } from '../backends.ts'
import type { PodNetworkPeer, OwnNodeNetwork } from '../peers.ts'
import { rankOf, type PodNetworkPath, type PodNetworkPathState } from './choice.ts'

/** Longer than the restart of an agent, and than the search for a first path. */
const ROUNDS_TO_REPORT = 15
/** By then a node that has died is no longer Ready. */
const ROUNDS_TO_BLAME_NETWORK = 55
const NAMES_MAX = 3
const USE_AUTO = 'run keelson settings set pod-network=auto'

/** A peer, with what the probes have found. */
export interface PeerNodeProbeResult {
  readonly peer: PodNetworkPeer
  readonly candidates: readonly PodNetworkPath[]
  readonly state: PodNetworkPathState
}

/** Whether a path deserves a report. A peer that is not Ready says so itself. */
export function isBroken(
  { backend }: OwnNodeNetwork,
  { peer, candidates, state }: PeerNodeProbeResult,
): boolean {
  if (!peer.isReady || !peer.answersProbes) return false
  if (state.missed >= ROUNDS_TO_REPORT) return true
  return !isSteered(backend) && rankOf(state.path, candidates) > 0
}

/** A sentence for each cause, with its remedy. Undefined if no path is broken. */
export function describeBroken(
  self: OwnNodeNetwork,
  broken: readonly PeerNodeProbeResult[],
  hasFallenSilent: (peer: PodNetworkPeer) => boolean,
): string | undefined {
  const byCause = Map.groupBy(broken, (one) => causeOf(self, one, hasFallenSilent(one.peer)))
  const sentences = [...byCause].map(([cause, some]) => {
    const names = some.map(({ peer }) => `${peer.name} (${peer.address})`).toSorted()
    const more = names.length > NAMES_MAX ? ' and others' : ''
    return `The path to the pods of ${names.slice(0, NAMES_MAX).join(', ')}${more} ${cause}.`
  })
  return sentences.toSorted().join(' ') || undefined
}

function causeOf(
  self: OwnNodeNetwork,
  { peer, candidates, state }: PeerNodeProbeResult,
  hasFallenSilent: boolean,
): string {
  if (state.missed < ROUNDS_TO_REPORT) {
    const loss = `carries packets of ${state.path.mtu} bytes, but not full-size packets`
    return `${loss}; lower the MTU, or ${USE_AUTO}`
  }
  if (hasFallenSilent && state.missed < ROUNDS_TO_BLAME_NETWORK) {
    return 'has stopped working; check that the machine at its end is up'
  }
  return `fails; ${remedyOf(self, peer, candidates)}`
}

function remedyOf(
  self: OwnNodeNetwork,
  { address, offer }: PodNetworkPeer,
  candidates: readonly PodNetworkPath[],
): string {
  const { backend } = self
  if (address === self.address) return 'this node has that address too, so pass --node-ip'
  if (backend !== 'auto' && offer?.backend !== 'auto' && offer?.backend !== backend) {
    return `this node has --pod-network ${backend}, and the other ${offer?.backend}`
  }
  const ports = [...new Set(candidates.map(({ carrier }) => carrier))].flatMap((carrier) =>
    carrier === 'routes' ? [] : `${TUNNELS[carrier].port} (${carrier})`,
  )
  if (ports.length === 0) {
    const probes = `UDP port ${PROBE_PORTS.routes}`
    return `if that agent runs, let the pods' addresses and ${probes} pass, or ${USE_AUTO}`
  }
  const accept = `let their firewalls accept ${self.clusters[0].cidr}`
  const open = `if that agent runs, open UDP port ${ports.join(' or ')} on the nodes and ${accept}`
  if (backend === 'vxlan' || (self.key && offer?.key)) return open
  const install = 'install wireguard-tools on both nodes, and restart Keelson'
  return backend === 'auto' ? `${open}, or behind NAT ${install}` : install
}
