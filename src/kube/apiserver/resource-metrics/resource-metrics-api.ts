import type { JsonObject } from '../../../proto/index.ts'
import type { Node, Pod } from '../../api/generated/core.ts'
import type { KindDiscoveryInfo } from '../../api/kinds.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import { notFound } from '../api-error.ts'
import type { ApiVerbContext } from '../context.ts'
import { selectionOf, type ApiResourceRequest } from '../http/request.ts'
import { formed, metaAnswer, objectAnswer, type VerbHttpResponse } from '../http/response.ts'
import type { StoredObject } from '../storage/stored-object.ts'
import { tableOf } from '../tables/table.ts'
import { agentScraper } from './agent-summary.ts'
import { nodeMetrics, podMetrics } from './measured-usage.ts'
import { ResourceMetricsCollector, HOMES } from './gathering.ts'
import { NodeScraper } from './node-scraper.ts'

/** A get or a list of NodeMetrics or PodMetrics. */
export interface ResourceMetricsCall extends Pick<
  ApiResourceRequest,
  'target' | 'query' | 'form' | 'deadline' | 'notes'
> {
  readonly kind: KindDiscoveryInfo
}

/** Serves metrics.k8s.io. It asks only the nodes that hold what a request selects. */
export class ResourceMetricsApi {
  readonly #context: ApiVerbContext
  readonly #scrapes: NodeScraper

  constructor(context: ApiVerbContext) {
    this.#context = context
    this.#scrapes = new NodeScraper(context.clock, agentScraper(context))
  }

  /** An object without metrics is left out of a list, and not found by a get. */
  async answer(call: ResourceMetricsCall): Promise<VerbHttpResponse> {
    const { kind, target, form } = call
    const gathering = new ResourceMetricsCollector(this.#context, call.notes)
    const home = kind.isNamespaced ? HOMES.pods : HOMES.nodes
    const selected = gathering.select(selectionOf({ ...call, home }))
    this.#scrapes.prune()
    const found = await (kind.isNamespaced
      ? this.#ofPods(call, gathering, selected)
      : this.#ofNodes(call, gathering, selected))
    const items = found.filter((one) => one !== undefined)
    const now = this.#context.clock.wallTime()
    if (target.name === '') return metaAnswer(200, listOf(call, items, now), form)
    if (items[0] === undefined) throw notFound(kind, target.name)
    return objectAnswer(200, kind, items[0], form, now)
  }

  async #ofNodes(
    { kind, deadline }: ResourceMetricsCall,
    gathering: ResourceMetricsCollector,
    selected: readonly StoredObject[],
  ): Promise<readonly (JsonObject | undefined)[]> {
    const nodes = await this.#inSlices(selected, (one) => one.read() as unknown as Node)
    await gathering.ask(
      new Set(nodes.map(({ metadata }) => metadata.name)),
      this.#scrapes,
      deadline,
    )
    return this.#inSlices(nodes, (node) => {
      const usage = gathering.ofNode(node)
      return usage && nodeMetrics(kind, node, usage, this.#context.clock.wallTime())
    })
  }

  async #ofPods(
    { kind, deadline }: ResourceMetricsCall,
    gathering: ResourceMetricsCollector,
    selected: readonly StoredObject[],
  ): Promise<readonly (JsonObject | undefined)[]> {
    const all = await this.#inSlices(selected, (one) => one.read() as unknown as Pod)
    const pods = all.filter((pod) => !isTerminal(pod))
    const nodes = new Set(pods.flatMap(({ spec }) => spec.nodeName ?? []))
    await gathering.ask(nodes, this.#scrapes, deadline)
    return this.#inSlices(pods, (pod) => {
      const usage = gathering.ofPod(pod)
      return usage && podMetrics(kind, pod, usage, this.#context.clock.wallTime())
    })
  }

  /** Lets other requests run in between, since a cluster may have tens of thousands of pods. */
  async #inSlices<From, To>(items: readonly From[], map: (item: From) => To): Promise<To[]> {
    const results: To[] = []
    for (const item of items) {
      await this.#context.main.registry.turn()
      results.push(map(item))
    }
    return results
  }
}

function listOf(
  { kind, form }: ResourceMetricsCall,
  objects: readonly JsonObject[],
  now: number,
): JsonObject {
  if (form.as === 'table') return tableOf(kind, objects, {}, form, { now, withColumns: true })
  const items = objects.map((one) => formed(kind, one, form, now, false))
  const head =
    form.as === 'metadata'
      ? { kind: 'PartialObjectMetadataList', apiVersion: `meta.k8s.io/${form.version}` }
      : { kind: `${kind.kind}List`, apiVersion: kind.apiVersion }
  return { ...head, metadata: {}, items }
}
