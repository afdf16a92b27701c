import { entryOf } from '../../api/json.ts'
import type { NodeState } from './node-state.ts'

/** The node's value of a topology label, such as its zone. */
export function domainOf({ node }: NodeState, topologyKey: string): string | undefined {
  return entryOf(node.metadata.labels ?? {}, topologyKey)
}

/** A number of pods, summed over the nodes of each domain of one topology. */
export class DomainCounts {
  readonly byDomain: Map<string, number> = new Map()
  readonly #topologyKey: string
  readonly #countOn: (node: NodeState) => number
  #total = 0

  constructor(
    nodes: readonly NodeState[],
    topologyKey: string,
    countOn: (node: NodeState) => number,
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
  around(node: NodeState): number | undefined {
    const domain = domainOf(node, this.#topologyKey)
    return domain === undefined ? undefined : (this.byDomain.get(domain) ?? 0) + this.#shift(node)
  }

  /** The count in all domains, as seen from a node that is in one. */
  total(node: NodeState): number {
    return this.#total + this.#shift(node)
  }

  #shift(node: NodeState): number {
    return node.original === undefined ? 0 : this.#countOn(node) - this.#countOn(node.original)
  }
}
