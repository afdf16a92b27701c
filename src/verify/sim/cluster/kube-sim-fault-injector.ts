import { between, chance, pick } from '../draw.ts'
import type { UndoFault } from '../members/fault-kinds.ts'
import type { SimWorld } from '../sim-world.ts'
import { STRIKES, type KubeSimFaultKind, type KubeSimFaultContext } from './fault-kinds.ts'
import type { SimKubeCluster } from './kube-cluster.ts'
import type { KubeSimRunOptions } from './profile.ts'

/** Injects random faults into a simulated Kubernetes cluster until `heal` is called. */
export class KubeSimFaultInjector {
  /** The number of injected faults, by kind. */
  readonly counts: Map<string, number> = new Map()
  readonly #world: SimWorld
  readonly #cluster: SimKubeCluster
  readonly #undo = new Set<UndoFault>()
  #isHealed = false

  constructor(world: SimWorld, cluster: SimKubeCluster) {
    this.#world = world
    this.#cluster = cluster
  }

  /** Begins to inject faults. */
  start(plan: Pick<KubeSimRunOptions, 'faults' | 'faultEveryMs'>): void {
    const { clock, random } = this.#world
    if (plan.faults.length === 0) return
    clock.after(2 * plan.faultEveryMs * random.next(), () => {
      if (this.#isHealed) return
      this.#strike(pick(random, plan.faults))
      this.start(plan)
    })
  }

  /** Undoes all faults and injects no more. */
  heal(): void {
    this.#isHealed = true
    for (const undo of this.#undo) undo()
    this.#undo.clear()
    this.#world.heal()
  }

  #strike(kind: KubeSimFaultKind): void {
    const world = this.#world
    const { random } = world
    const cluster = this.#cluster
    const leader = chance(random, 0.85) ? cluster.lastWriter() : undefined
    const plane = leader ?? pick(random, cluster.controlPlanes)
    // The first node is left to `losesNode`, and a restart would end its cut.
    const node = pick(random, cluster.nodes.slice(1))
    let isCounted = false
    const lasts: KubeSimFaultContext['lasts'] = (minMs, maxMs, undo) => {
      if (undo === undefined) return
      const lastsMs = between(random, minMs, maxMs)
      world.note(`fault ${kind} at ${plane.name} or ${node.name} for ${lastsMs} ms`)
      if (!isCounted) this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1)
      isCounted = true
      this.#undo.add(undo)
      world.clock.after(lastsMs, () => {
        if (this.#undo.delete(undo)) undo()
      })
    }
    STRIKES[kind]({ world, cluster, plane, node, lasts })
  }
}
