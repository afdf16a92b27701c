import { printable } from '../../../base/index.ts'
import type { Node, Pod } from '../../api/generated/core.ts'
import { isTrue } from '../../api/objects/conditions.ts'
import { controllerOf } from '../../api/objects/owners.ts'
import type { KubeObject } from '../../api/objects/resource.ts'
import { isSimulated } from '../../api/objects/simulated.ts'
import type { ApiVerbContext } from '../context.ts'
import { RequestDeadline } from '../flow/request-deadline.ts'
import type { RequestWarningsAndAudit } from '../request-warnings-and-audit.ts'
import type { ObjectSelection } from '../storage/selection.ts'
import type { StoredObject } from '../storage/stored-object.ts'
import type { MeasuredUsage, MeasuredNodeUsage, MeasuredPodUsage } from './measured-usage.ts'
import { SILENT, type NodeScraper } from './node-scraper.ts'
import {
  isServing,
  simulatedNode,
  simulatedPod,
  totalProblems,
  type LoadSharingReplicas,
} from './simulated-usage.ts'

/** A request answers with what has arrived by then, however many nodes wait for their turn. */
const GATHER_MS = 8000
const PROBLEMS_SHOWN = 3
const SIMULATED_NOTE = 'the figures of simulated nodes come from annotations; nothing is measured'

/** The key prefixes of Nodes and Pods. */
export const HOMES = { nodes: 'minions/', pods: 'pods/' } as const

/** The metrics that one request needs. Nodes that have none are reported as warnings. */
export class ResourceMetricsCollector {
  readonly #context: ApiVerbContext
  readonly #notes: RequestWarningsAndAudit
  readonly #sources = new Map<string, MeasuredNodeUsage | 'simulated'>()
  /** By the uid of their controller. */
  readonly #replicas = new Map<string, LoadSharingReplicas>()
  /** How many ready pods each controller has, in the namespaces that were counted. */
  readonly #serving = new Map<string, ReadonlyMap<string | undefined, number>>()

  constructor(context: ApiVerbContext, notes: RequestWarningsAndAudit) {
    this.#context = context
    this.#notes = notes
  }

  /** The selected objects of the cache, in the order of their paths. */
  select(selection: ObjectSelection): readonly StoredObject[] {
    const found: StoredObject[] = []
    const { index } = this.#context.main.registry
    index.select(selection, selection.prefix, ({ stored }) => found.push(stored) > 0)
    return found
  }

  /** Gets the metrics of these nodes. `request` gives up its seat, since agents call the API. */
  async ask(
    names: ReadonlySet<string>,
    scrapes: NodeScraper,
    request: RequestDeadline,
  ): Promise<void> {
    const problems = new Map<string, string>()
    const real: string[] = []
    for (const name of names) {
      const node = this.#get(HOMES.nodes + name) as Node | undefined
      if (!isTrue(node?.status.conditions, 'Ready')) problems.set(name, 'it is not ready')
      else if (node === undefined || !isSimulated(node)) real.push(name)
      else this.#sources.set(name, 'simulated')
    }
    if (this.#sources.size > 0) this.#notes.warn(SIMULATED_NOTE)
    if (real.length > 0) request.suspend()
    const patience = new RequestDeadline(this.#context.clock, GATHER_MS)
    const answers = real.map(async (name) => {
      const scraped = await patience.race(scrapes.of(name)).catch(() => SILENT)
      if ('problem' in scraped) problems.set(name, scraped.problem)
      else this.#sources.set(name, scraped)
    })
    await Promise.all(answers).finally(patience.end)
    this.#report(problems)
  }

  /** Undefined if the node has none. */
  ofNode({ metadata: { name } }: Node): MeasuredUsage | undefined {
    const source = this.#sources.get(name)
    if (source !== 'simulated') return source?.node
    const onNode = { key: 'spec.nodeName', operator: 'in', values: [name] } as const
    const pods = this.#pods({ prefix: HOMES.pods, labels: [], fields: [onNode] })
    const podUsages = pods.flatMap((pod) => this.ofPod(pod) ?? [])
    return simulatedNode(podUsages, this.#context.clock.wallTime())
  }

  /** Only a pod's own node is believed. */
  ofPod(pod: Pod): MeasuredPodUsage | undefined {
    const source = this.#sources.get(pod.spec.nodeName ?? '')
    if (source !== 'simulated') return source?.pods.get(pod.metadata.uid)
    return simulatedPod(pod, (one) => this.#replicasOf(one), this.#context.clock.wallTime())
  }

  #replicasOf(pod: Pod): LoadSharingReplicas {
    const { namespace } = pod.metadata
    const { apiVersion, kind, name, uid = '' } = controllerOf(pod) ?? {}
    const known = this.#replicas.get(uid)
    if (known !== undefined) return known
    const { kinds } = this.#context
    const served = kinds.all.find((one) => one.apiVersion === apiVersion && one.kind === kind)
    const found = served && this.#get(`${kinds.find(served)?.home}${namespace}/${name}`)
    const controller = found?.metadata.uid === uid ? found : undefined
    for (const problem of controller ? totalProblems(controller) : []) this.#notes.warn(problem)
    const replicas = { controller, serving: this.#servingIn(namespace).get(uid) ?? 0 }
    this.#replicas.set(uid, replicas)
    return replicas
  }

  #servingIn(namespace: string): ReadonlyMap<string | undefined, number> {
    const known = this.#serving.get(namespace)
    if (known !== undefined) return known
    const counts = new Map<string | undefined, number>()
    for (const pod of this.#pods({
      prefix: `${HOMES.pods}${namespace}/`,
      labels: [],
      fields: [],
    })) {
      const uid = controllerOf(pod)?.uid
      if (isServing(pod)) counts.set(uid, (counts.get(uid) ?? 0) + 1)
    }
    this.#serving.set(namespace, counts)
    return counts
  }

  #report(problems: ReadonlyMap<string, string>): void {
    for (const name of [...problems.keys()].toSorted().slice(0, PROBLEMS_SHOWN)) {
      this.#notes.warn(`no metrics of node ${name}: ${printable(problems.get(name) ?? '')}`)
    }
    const others = problems.size - PROBLEMS_SHOWN
    if (others > 0) this.#notes.warn(`no metrics of ${others} more nodes`)
  }

  #pods(selection: ObjectSelection): readonly Pod[] {
    return this.select(selection).map((stored) => stored.read() as unknown as Pod)
  }

  #get(path: string): KubeObject | undefined {
    return this.#context.main.registry.index.get(path)?.stored.read() as KubeObject | undefined
  }
}
