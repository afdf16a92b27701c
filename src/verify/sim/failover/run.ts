// One fault after the other on a simulated LAN, each with the rules that must hold meanwhile.
import { chance, errorText, pick } from '../../../base/index.ts'
import { chosenTargets } from '../../../kube/network/proxy/service-rules.ts'
import type { ModelSeedResult } from '../model-command.ts'
import { createWorld } from '../sim-world.ts'
import { SimLan, type FailoverSimNode } from './failover-sim-node.ts'

const FAULTS_PER_SEED = 6
const LOOK_MS = 250
const FAILOVER_MS = 3000
const ONE_HOLDER_MS = 8000
/** Longer than the longest probation. */
const RECOVERY_MS = 45_000
const FLAPS = 8

/** Returns what is wrong, if anything is. */
type AddressFailoverInvariant = (lan: SimLan, hit: FailoverSimNode) => string | false

const RULES = {
  isAvoided: (lan, hit) =>
    senders(lan, hit).length > 0 && `new connections go to ${hit.peer.name}, which cannot serve`,
  isCalm: ({ nodes }) =>
    nodes.some(({ peerHealth }) => nodes.some(({ podIp }) => peerHealth.steer(podIp, false))) &&
    'a sound node is avoided',
  isNeverEmpty: ({ nodes }, hit) =>
    nodes.some((node) => node.portFor([hit]).targets.some(({ steering }) => steering)) &&
    'the only endpoint of a Service is avoided',
  hasOneHolder: ({ holders }) => holders.length !== 1 && `${holders.length} nodes hold the address`,
} satisfies Record<string, AddressFailoverInvariant>

const { isAvoided, isCalm, isNeverEmpty, hasOneHolder } = RULES

/** A LAN and the node that a fault hits. */
class AddressFailoverScenario {
  readonly lan: SimLan
  readonly hit: FailoverSimNode

  constructor(lan: SimLan) {
    const { random } = lan.world
    this.lan = lan
    this.hit = (chance(random, 0.6) ? lan.holders[0] : undefined) ?? pick(random, lan.nodes)
  }

  /** Lets time pass, and throws when a rule is broken. */
  async hold(milliseconds: number, ...rules: readonly AddressFailoverInvariant[]): Promise<void> {
    for (let left = milliseconds; left >= 0; left -= LOOK_MS) {
      const problem = rules.map((rule) => rule(this.lan, this.hit)).find(Boolean)
      if (problem) throw new Error(problem)
      await this.lan.world.runFor(Math.min(left, LOOK_MS))
    }
  }

  holdAWhile(...rules: readonly AddressFailoverInvariant[]): Promise<void> {
    return this.hold(this.lan.world.random.below(15_000), ...rules)
  }

  /** Holds while the address must stay where it is. */
  holdStill(rule: AddressFailoverInvariant): Promise<void> {
    const { moves } = this.lan
    return this.holdAWhile(rule, (lan) => lan.moves !== moves && 'the address has moved')
  }

  async failOver(): Promise<void> {
    await this.hold(FAILOVER_MS)
    await this.holdAWhile(isAvoided, isNeverEmpty, hasOneHolder)
  }

  async recover(): Promise<void> {
    await this.hold(ONE_HOLDER_MS)
    const { world } = this.lan
    const end = world.clock.now() + RECOVERY_MS
    while (world.clock.now() < end && isCalm(this.lan)) await world.runFor(LOOK_MS)
    await this.hold(FAILOVER_MS)
    await this.hold(FAILOVER_MS, isCalm, hasOneHolder)
  }
}

const FAULTS: Readonly<
  Record<string, (scene: AddressFailoverScenario, hit: FailoverSimNode) => Promise<void>>
> = {
  async cutPower(scene, hit) {
    hit.cutPower()
    await scene.failOver()
    hit.isPlugged = true
    hit.agent.restart()
    await scene.holdStill(isAvoided)
    hit.hasPod = true
    hit.peerHealth.setPresence('trusted')
  },
  /** With its agent paused, the former holder learns nothing when the partition heals. */
  async isolate(scene, hit) {
    hit.isPlugged = false
    await scene.failOver()
    if (chance(scene.lan.world.random, 0.5)) hit.agent.pause()
    hit.isPlugged = true
    await scene.hold(2 * ONE_HOLDER_MS)
    await scene.holdAWhile(hasOneHolder)
    hit.agent.resume()
  },
  async cutPodNetwork(scene, hit) {
    hit.lacksPodNetwork = true
    await scene.hold(FAILOVER_MS, hasOneHolder)
    await scene.holdStill(isAvoided)
    hit.lacksPodNetwork = false
  },
  async flap(scene, hit) {
    for (let flaps = 1; flaps <= FLAPS; flaps++) {
      hit.isPlugged = false
      await scene.hold(FAILOVER_MS)
      hit.isPlugged = true
      await scene.hold(FAILOVER_MS, ...(flaps === FLAPS ? [isAvoided] : []))
    }
    // Of two nodes, neither can tell which one flaps.
    if (scene.lan.nodes.length > 2 && hit.holdsAddress) throw new Error('it has the address again')
  },
  async pauseAgent(scene, { agent }) {
    agent.pause()
    await scene.holdStill(isCalm)
    agent.resume()
    await scene.holdStill(isCalm)
  },
  async restartAgent(scene, { agent }) {
    agent.crash()
    await scene.holdStill(isCalm)
    agent.restart()
    await scene.holdStill(isCalm)
  },
  async losePackets(scene) {
    Object.assign(scene.lan, { lossRate: 0.05, latencyMs: 30 })
    await scene.holdStill(isCalm)
    Object.assign(scene.lan, { lossRate: 0, latencyMs: 1 })
  },
}

/** One seed in twenty has more nodes than a round of probes takes. */
export async function runFailoverSeed(seed: number): Promise<ModelSeedResult> {
  const world = createWorld(seed)
  const lan = new SimLan(world, seed % 20 === 0 ? 20 : 2 + world.random.below(4))
  let problem: string | undefined
  let kind = 'start'
  try {
    await new AddressFailoverScenario(lan).recover()
    for (let count = 0; count < FAULTS_PER_SEED; count++) {
      const scene = new AddressFailoverScenario(lan)
      kind = pick(world.random, Object.keys(FAULTS))
      world.note(`${kind} ${scene.hit.peer.name}`)
      await FAULTS[kind]?.(scene, scene.hit)
      await scene.recover()
    }
  } catch (error) {
    problem = `${kind}, at ${Math.round(world.clock.now())} ms: ${errorText(error)}`
  }
  return { seed, problem, trace: world.trace.recent(100_000) }
}

/** The other nodes that send new connections to a node's pod. */
function senders({ nodes }: SimLan, to: FailoverSimNode): readonly FailoverSimNode[] {
  const sends = (node: FailoverSimNode): boolean =>
    chosenTargets(node.portFor([node, to]), 'all').some(({ address }) => address === to.podIp)
  return nodes.filter((node) => node !== to && sends(node))
}
