import { pick } from '../draw.ts'
import { strike, type MemberSimFaultKind, type UndoFault } from './fault-kinds.ts'
import type { SimMemberCluster } from './sim-member-cluster.ts'
import type { SimWorld } from '../sim-world.ts'

/** The kinds and timing of faults, in virtual milliseconds. */
export interface MemberSimFaultOptions {
  readonly kinds: readonly MemberSimFaultKind[]
  /** Mean time between two faults; Infinity for none. */
  readonly everyMs: number
  /** A fault lasts up to this long. */
  readonly lastsMs: number
}

/** Injects random faults into a simulated cluster until `heal` is called. */
export class MemberFaultInjector {
  /** The number of injected faults, by kind. */
  readonly counts = new Map<MemberSimFaultKind, number>()
  readonly #world: SimWorld
  readonly #cluster: SimMemberCluster
  readonly #plan: MemberSimFaultOptions
  readonly #undo = new Set<UndoFault>()
  #healed = false

  constructor(world: SimWorld, cluster: SimMemberCluster, plan: MemberSimFaultOptions) {
    this.#world = world
    this.#cluster = cluster
    this.#plan = plan
    if (plan.everyMs < Infinity && plan.kinds.length > 0) this.#next()
  }

  /** Undoes all faults and injects no more. */
  heal(): void {
    this.#healed = true
    for (const undo of this.#undo) undo()
    this.#undo.clear()
    this.#world.heal()
    for (const name of this.#cluster.names) this.#cluster.process(name).disk.recover()
  }

  #next(): void {
    this.#world.clock.after(2 * this.#plan.everyMs * this.#world.random.next(), () => {
      if (this.#healed) return
      this.#strike()
      this.#next()
    })
  }

  /** Injects one fault. Half of them target the leader. */
  #strike(): void {
    const { random } = this.#world
    const { names } = this.#cluster
    const kind = pick(random, this.#plan.kinds)
    const leader = random.below(2) === 0 ? this.#cluster.leader() : undefined
    const victim = leader ?? pick(random, names)
    const others = names.filter((name) => name !== victim)
    const lastsMs = this.#plan.lastsMs * random.next()
    const scene = { world: this.#world, cluster: this.#cluster, victim, others, lastsMs }
    const undo = strike(kind, scene)
    if (undo === undefined) return
    this.#world.note(`fault ${kind} at ${victim} for ${lastsMs.toFixed(0)} ms`)
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1)
    this.#undo.add(undo)
    this.#world.clock.after(lastsMs, () => {
      if (this.#undo.delete(undo)) undo()
    })
  }
}
