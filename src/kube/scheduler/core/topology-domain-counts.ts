import { entryOf } from '../../api/json.ts'
import type { SchedulerNodeInfo } from './node-state.ts'

/** The node's value of a topology label, such as its zone. */
export function domainOf({ node }: SchedulerNodeInfo, topologyKey: string): string | undefined {
  return entryOf(node.metadata.labels ?? {}, topologyKey)
}

/** A number of pods, summed over the nodes of each domain of one topology. */
export class TopologyDomainCounts {
  readonly byDomain: Map<string, number> = new Map()
  readonly #topologyKey: string
  readonly #countOn: (node: SchedulerNodeInfo) => number
  #total = 0

  constructor(
    nodes: readonly SchedulerNodeInfo[],
    topologyKey: string,
    countOn: (node: SchedulerNodeInfo) => number,
  ) {
    this.#topologyKey = topologyKey
    this.#countOn = countOn
    for (const node of nodes) {
      const domain = domainOf(node, topologyKey)
      if (domain === undefined) continue
      const count = countOn(node)
      this.byDomain.set(domain, (this.byDomain.get(domain) ?? 0) + count)
      this.#total += count
    }
  }

  /** The count in the node's domain, if it has one. A trial copy replaces its original. */
  around(node: SchedulerNodeInfo): number | undefined {
    const domain = domainOf(node, this.#topologyKey)
    return domain === undefined ? undefined : (this.byDomain.get(domain) ?? 0) + this.#shift(node)
  }

  /** The count in all domains, as seen from a node that is in one. */
  total(node: SchedulerNodeInfo): number {
    return this.#total + this.#shift(node)
  }

  #shift(node: SchedulerNodeInfo): number {
    return node.original === undefined ? 0 : this.#countOn(node) - this.#countOn(node.original)
  }
}
