import { assert } from '../../../../base/index.ts'
import type { KubeClientDeps } from '../../../client/deps.ts'
import type { PodNetworkPeer, OwnNodeNetwork } from '../peers.ts'
import type { PeerNodeRouteSpec } from '../routes.ts'
import { afterRound, candidatesOf, openCarriers, probesOf, rankOf, startOn } from './choice.ts'
import type { PodNetworkPath, PodNetworkPathState } from './choice.ts'
import { describeBroken, isBroken, type PeerNodeProbeResult } from './problems.ts'

/** The pace while all paths are settled, and while one is in doubt. */
const ROUND_MS = { calm: 1500, urgent: 1000 }
/** Bounds the cost in a large cluster, whose peers take turns. Half may go to failing paths. */
const PEERS_PER_ROUND = 16

/** How a {@link PathProber} acts on its node. */
export interface PathProberHooks {
  readonly send: (to: string, path: PodNetworkPath) => void
  /** Whether a peer has answered before, and now not even its kernel does. */
  readonly hasFallenSilent: (peer: PodNetworkPeer) => boolean
  /** The plan for a peer has changed. */
  readonly onChange: () => void
  readonly onProblem: (problem: string | undefined) => void
}

/** The path of the kernel's route to a peer. One without an MTU takes full packets. */
export type FindPodNetworkPath = (peer: PodNetworkPeer) => Partial<PodNetworkPath> | undefined

interface PathProberNodeState extends PeerNodeProbeResult {
  peer: PodNetworkPeer
  candidates: readonly PodNetworkPath[]
  state: PodNetworkPathState
  /** What has arrived since the peer's last round. Each has a candidate at most once. */
  answers: PodNetworkPath[]
  probes: PodNetworkPath[]
}

/** Probes the paths to a node's peers in rounds, and chooses among them. */
export class PathProber {
  readonly #deps: Pick<KubeClientDeps, 'clock' | 'log' | 'signal'>
  readonly #hooks: PathProberHooks
  #self: OwnNodeNetwork | undefined
  /** By the address of their probes. */
  #peers = new Map<string, PathProberNodeState>()
  /** Those that answer probes. The one that has waited longest comes first. */
  #queue: readonly PathProberNodeState[] = []
  #asked: readonly PathProberNodeState[] = []
  #isRunning = false
  #problem: string | undefined

  constructor(deps: Pick<KubeClientDeps, 'clock' | 'log' | 'signal'>, hooks: PathProberHooks) {
    this.#deps = deps
    this.#hooks = hooks
  }

  /** Takes the current peers, and returns what the kernel needs for each. */
  plan(
    self: OwnNodeNetwork,
    peers: readonly PodNetworkPeer[],
    findPath?: FindPodNetworkPath,
  ): PeerNodeRouteSpec[] {
    const all = peers.map((peer) => this.#watch(peer, candidatesOf(self, peer), findPath?.(peer)))
    const answering = new Set(all.filter(({ peer }) => peer.answersProbes))
    this.#self = self
    this.#peers = new Map(all.map((one) => [one.peer.probeAddress, one]))
    this.#queue = [...new Set([...this.#queue, ...answering])].filter((one) => answering.has(one))
    return all.map(planOf)
  }

  /** Call it when the kernel has a plan. A node without peers sets no timer. */
  start(): void {
    if (!this.#isRunning) this.#runRound()
  }

  /** Notes a probe or an answer. Returns whether it is a peer's. */
  receive(from: string, path: PodNetworkPath, isAnswer: boolean): boolean {
    const watched = this.#peers.get(from)
    if (watched === undefined) return false
    const candidate = watched.candidates[rankOf(path, watched.candidates)]
    const arrived = isAnswer ? watched.answers : watched.probes
    if (candidate !== undefined && !arrived.includes(candidate)) arrived.push(candidate)
    return true
  }

  /** A restarted agent goes on with the path that the pods are using. */
  #watch(
    peer: PodNetworkPeer,
    candidates: readonly PodNetworkPath[],
    present: ReturnType<FindPodNetworkPath>,
  ): PathProberNodeState {
    const known = this.#peers.get(peer.probeAddress)
    if (known?.peer.address === peer.address && rankOf(known.state.path, candidates) < Infinity) {
      return Object.assign(known, { peer, candidates })
    }
    const used = candidates.find(
      ({ carrier, mtu }) => carrier === present?.carrier && mtu === (present.mtu ?? mtu),
    )
    const path = used ?? candidates[0]
    assert(path !== undefined, 'each peer has a candidate')
    return { peer, candidates, state: startOn(path, false), answers: [], probes: [] }
  }

  #runRound(): void {
    if (this.#deps.signal.aborted) return
    for (const watched of this.#asked) this.#judge(watched)
    this.#report()
    this.#asked = this.#takeTurn()
    for (const { peer, state, candidates } of this.#asked) {
      for (const path of probesOf(state, candidates)) this.#hooks.send(peer.probeAddress, path)
    }
    this.#isRunning = this.#asked.length > 0
    const pace = this.#asked.every(({ state }) => isSettled(state)) ? 'calm' : 'urgent'
    if (this.#isRunning) this.#deps.clock.after(ROUND_MS[pace], () => this.#runRound())
  }

  #judge(watched: PathProberNodeState): void {
    const { peer, candidates, state: before } = watched
    const after = afterRound(before, candidates, watched)
    // The silence of a node that is down says nothing about the network.
    watched.state = peer.isReady ? after : { ...after, missed: 0 }
    watched.answers = []
    watched.probes = []
    const { path } = watched.state
    if (path !== before.path) this.#deps.log.info('found a path', { to: peer.name, ...path })
    const open = (state: PodNetworkPathState): string => openCarriers(state, candidates).join()
    if (path !== before.path || open(before) !== open(watched.state)) this.#hooks.onChange()
  }

  #takeTurn(): readonly PathProberNodeState[] {
    const queue = this.#queue
    if (queue.length <= PEERS_PER_ROUND) return queue
    const urgent = queue.filter(({ peer, state, candidates, probes }) => {
      const isHinted = probes.some(
        (one) => rankOf(one, candidates) < rankOf(state.path, candidates),
      )
      return peer.isReady && (!isSettled(state) || isHinted)
    })
    const order = [...new Set([...urgent.slice(0, PEERS_PER_ROUND / 2), ...queue])]
    const turn = order.splice(0, PEERS_PER_ROUND)
    this.#queue = [...order, ...turn]
    return turn
  }

  #report(): void {
    const self = this.#self
    if (self === undefined) return
    const broken = this.#queue.filter((one) => isBroken(self, one))
    const problem = describeBroken(self, broken, this.#hooks.hasFallenSilent)
    if (problem !== this.#problem) this.#hooks.onProblem(problem)
    this.#problem = problem
  }
}

function isSettled({ isProven, missed, hasHint }: PodNetworkPathState): boolean {
  return isProven && missed === 0 && !hasHint
}

function planOf({ peer, state, candidates }: PeerNodeProbeResult): PeerNodeRouteSpec {
  return { peer, path: state.path, open: openCarriers(state, candidates) }
}
