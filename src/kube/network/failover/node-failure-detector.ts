// Derives each peer's health from probes. An agent answers probes, and may be busy or restarting.
// So a late answer only starts a series of TCP probes, which the peer's kernel answers.
import type { Timer } from '../../../base/index.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import { normal, warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import type { PodNetworkPeer } from '../pod-network/peers.ts'
import {
  isUnreachable,
  PEER_HEALTH_EFFECTS,
  type SelfReportedHealth,
  type PeerNodeHealth,
  type PeerNodeHealthTable,
} from './peer-node-health-table.ts'
import { TCP_PROBE_TIMEOUT_MS } from './tcp-probe.ts'

const LATE_MS = 150
/** Time counts in TCP probes, so a node that was itself stalled blames no peer. */
const TCP_PROBE_INTERVAL_MS = 60
/** With a loss of 5 % each way, all of them fail once in 10^10 series. */
const TCP_PROBES_MAX = 10
const TCP_PROBES_BEFORE_HINT = 3
const LATE_ROUNDS_MAX = 3
/** How long a peer must answer to get traffic again. It doubles with each silence. */
const PROBATION_MS = { first: 1000, max: 32_000 }
const FORGIVEN_MS = 120_000

/** How a {@link NodeFailureDetector} reaches its peers. All addresses are those of probes. */
export interface FailureDetectorHooks {
  readonly probe: (to: string) => void
  /** Calls `onAnswer` if the peer's kernel answers. */
  readonly tcpProbe: (to: string, onAnswer: () => void) => void
  /** Asks all peers to probe an address now, since their turn for it may be far off. */
  readonly hint: (about: string) => void
  readonly report: (nodeName: string, event: KubeEventDraft) => void
}

interface FailureDetectorNodeState {
  peer: PodNetworkPeer
  wasHeard: boolean
  /** Set while an answer is awaited. */
  doubt: Timer | undefined
  probation: Timer | undefined
  /** The rounds in a row that the agent has not answered. */
  lateRounds: number
  /** How long the last TCP probe took. A distant peer gets more of them. */
  delayMs: number
  silences: number
  silentAt: number
  /** Whether this node has reported the silence, and owes the Event of its end. */
  isReported: boolean
}

/** Decides the health of one node's peers. */
export class NodeFailureDetector {
  readonly #deps: Pick<KubeClientDeps, 'clock' | 'log' | 'signal'>
  readonly #peerHealth: PeerNodeHealthTable
  readonly #hooks: FailureDetectorHooks
  readonly #peers = new Map<string, FailureDetectorNodeState>()

  constructor(
    deps: Pick<KubeClientDeps, 'clock' | 'log' | 'signal'>,
    peerHealth: PeerNodeHealthTable,
    hooks: FailureDetectorHooks,
  ) {
    this.#deps = deps
    this.#peerHealth = peerHealth
    this.#hooks = hooks
  }

  /** Takes the peers that answer probes. */
  setPeers(peers: readonly PodNetworkPeer[]): void {
    const current = new Map(peers.map((peer) => [peer.probeAddress, peer]))
    for (const [address, watched] of this.#peers) {
      if (current.get(address)?.name === watched.peer.name) continue
      watched.doubt?.cancel()
      watched.probation?.cancel()
      this.#peers.delete(address)
      this.#peerHealth.set(watched.peer, 'trusted')
    }
    for (const [address, peer] of current) {
      this.#peers.set(address, Object.assign(this.#peers.get(address) ?? unknown(), { peer }))
    }
    // A node that an earlier agent has suspected may be gone, and no probe would clear its range.
    for (const place of this.#peerHealth.unreachable) {
      if (!peers.some(({ name }) => name === place.name)) this.#peerHealth.set(place, 'trusted')
    }
  }

  /** Call it for each probe that is sent. */
  onProbe(to: string): void {
    this.#expectAnswer(to, true)
  }

  /** A hint proves nothing, since it may be forged, or its sender cut off. */
  onHint(about: string): void {
    const watched = this.#peers.get(about)
    if (watched === undefined || watched.doubt !== undefined) return
    this.#hooks.probe(about)
    this.#expectAnswer(about, false)
  }

  /** Only the agent's answer ends a suspicion, since a kernel that has just booted has no pods. */
  onAnswer(from: string, presence: SelfReportedHealth): void {
    const watched = this.#peers.get(from)
    if (watched === undefined) return
    endDoubt(watched)
    watched.wasHeard = true
    watched.lateRounds = 0
    const before = this.#peerHealth.of(watched.peer.name)
    if (watched.isReported && before === 'silent') this.#hooks.hint(from)
    // A boot explains the silence.
    if (presence === 'starting') watched.silences = 0
    const wasAvoided = PEER_HEALTH_EFFECTS[before].steering !== undefined
    this.#set(watched, presence === 'trusted' && wasAvoided ? 'recovering' : presence)
  }

  #expectAnswer(from: string, isFirstHand: boolean): void {
    const watched = this.#peers.get(from)
    if (watched === undefined || watched.doubt !== undefined) return
    if (isUnreachable(this.#peerHealth.of(watched.peer.name))) return
    watched.doubt = this.#deps.clock.after(isFirstHand ? LATE_MS : TCP_PROBE_INTERVAL_MS, () => {
      watched.lateRounds += 1
      this.#sendTcpProbes(watched, 0, isFirstHand && watched.wasHeard)
    })
  }

  #sendTcpProbes(watched: FailureDetectorNodeState, sent: number, tellsOthers: boolean): void {
    const { clock, signal } = this.#deps
    const { probeAddress } = watched.peer
    if (signal.aborted) return
    const overdue = sent - Math.floor((2 * watched.delayMs) / TCP_PROBE_INTERVAL_MS)
    if (overdue >= TCP_PROBES_MAX) return this.#onSilence(watched, tellsOthers)
    if (overdue === TCP_PROBES_BEFORE_HINT && tellsOthers) this.#hooks.hint(probeAddress)
    watched.doubt = clock.after(TCP_PROBE_INTERVAL_MS, () =>
      this.#sendTcpProbes(watched, sent + 1, tellsOthers),
    )
    // A firewall may pass only the probes.
    this.#hooks.probe(probeAddress)
    const sentAt = clock.now()
    this.#hooks.tcpProbe(probeAddress, () => {
      watched.delayMs = Math.min(clock.now() - sentAt, TCP_PROBE_TIMEOUT_MS)
      if (this.#peers.get(probeAddress) !== watched) return
      endDoubt(watched)
      const isTrusted = this.#peerHealth.of(watched.peer.name) === 'trusted'
      if (isTrusted && watched.lateRounds >= LATE_ROUNDS_MAX) this.#set(watched, 'unattended')
    })
  }

  #onSilence(watched: FailureDetectorNodeState, tellsOthers: boolean): void {
    const now = this.#deps.clock.now()
    endDoubt(watched)
    watched.silences = now - watched.silentAt < FORGIVEN_MS ? watched.silences + 1 : 0
    watched.silentAt = now
    const wasUsed =
      PEER_HEALTH_EFFECTS[this.#peerHealth.of(watched.peer.name)].steering === undefined
    this.#set(watched, watched.wasHeard ? 'silent' : 'unheard')
    if (!tellsOthers || !wasUsed) return
    watched.isReported = true
    const cause = `The node does not answer the probes of ${this.#peerHealth.ownName}`
    const message = `${cause}, so new connections go to the endpoints of other nodes`
    this.#hooks.report(watched.peer.name, warning('NodeSilent', message))
  }

  #set(watched: FailureDetectorNodeState, health: PeerNodeHealth): void {
    const { peer, silences } = watched
    if (health === this.#peerHealth.of(peer.name)) return
    this.#deps.log.info(`a peer is ${health}`, { peer: peer.name })
    watched.probation?.cancel()
    if (health === 'recovering') {
      const waitMs = Math.min(PROBATION_MS.first * 2 ** silences, PROBATION_MS.max)
      watched.probation = this.#deps.clock.after(waitMs, () => this.#set(watched, 'trusted'))
    }
    this.#peerHealth.set(peer, health)
    if (health !== 'trusted' || !watched.isReported) return
    watched.isReported = false
    const message = `The node answers the probes of ${this.#peerHealth.ownName} again`
    this.#hooks.report(peer.name, normal('NodeAnswers', message))
  }
}

function unknown(): Omit<FailureDetectorNodeState, 'peer'> {
  return {
    wasHeard: false,
    doubt: undefined,
    probation: undefined,
    lateRounds: 0,
    delayMs: 0,
    silences: 0,
    silentAt: -Infinity,
    isReported: false,
  }
}

function endDoubt(watched: FailureDetectorNodeState): void {
  watched.doubt?.cancel()
  watched.doubt = undefined
}
