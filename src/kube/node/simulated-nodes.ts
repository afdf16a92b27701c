import { Node, Pod } from '../api/generated/core.ts'
import type { KubeObject } from '../api/objects/resource.ts'
import { FALLBACK_LABEL } from '../api/objects/simulated.ts'
import type { Informer, InformerChangeHandler } from '../client/cache/informer.ts'
import type { KubeComponentDeps } from '../client/cache/informers.ts'
import { runNodeAgent, type NodeObjectFeed, type NodeAgentOptions } from './agent.ts'
import { SimulatedRuntime } from './runtime/simulated-runtime.ts'

/** Options of {@link runSimulatedNodes}. `capacity` and `labels` apply to each node. */
export interface SimulatedNodesOptions extends Pick<NodeAgentOptions, 'capacity' | 'labels'> {
  readonly names: readonly string[]
}

/** Runs simulated nodes on one watch of pods and one of nodes, until the signal aborts. */
export async function runSimulatedNodes(
  deps: KubeComponentDeps,
  { names, capacity, labels }: SimulatedNodesOptions,
): Promise<void> {
  if (names.length === 0) return
  const podsOf = splitByNode(deps.informers.of(Pod), ({ spec }) => [spec.nodeName ?? ''])
  const nodeOf = splitByNode(deps.informers.of(Node), ({ metadata }) => [metadata.name])
  const run = async (name: string): Promise<void> => {
    const runtime = new SimulatedRuntime(deps.clock, name, labels?.[FALLBACK_LABEL] === 'true')
    const feeds = { pods: podsOf(name), node: nodeOf(name) }
    await runNodeAgent(deps, { name, runtime, capacity, labels, feeds })
    runtime.close()
  }
  await Promise.all(names.map(run))
}

/** Gives each node a feed of its own objects, so that a change costs the same for any number. */
function splitByNode<Type extends KubeObject>(
  informer: Informer<Type>,
  nodeOf: (object: Type) => readonly [string],
): (node: string) => NodeObjectFeed<Type> {
  const subscribers = new Map<string, InformerChangeHandler<Type>>()
  informer.subscribe((now, before) => {
    const [to] = now === undefined ? [] : nodeOf(now)
    const [from] = before === undefined ? [] : nodeOf(before)
    if (from !== undefined && from !== to) subscribers.get(from)?.(undefined, before)
    if (to !== undefined) subscribers.get(to)?.(now, from === to ? before : undefined)
  })
  return (node) => ({
    synced: informer.synced,
    subscribe: (onChange) => {
      subscribers.set(node, onChange)
      for (const object of informer.cache.find(nodeOf, node)) onChange(object, undefined)
    },
  })
}
