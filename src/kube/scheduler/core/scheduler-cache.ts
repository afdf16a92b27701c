import type { Node, Pod } from '../../api/generated/core.ts'
import { PodNodeAssignments } from './pod-node-assignments.ts'
import { SchedulerNodeInfo, type SchedulerPodQuery } from './node-state.ts'
import { describePod, type SchedulerPodInfo } from './pod-info.ts'
import { tagsAbout } from './tags.ts'

/** The scheduler's picture of the nodes and their pods. A pod may be known before its node. */
export class SchedulerCache {
  readonly #nodes = new Map<string, SchedulerNodeInfo>()
  readonly #described = new Map<string, SchedulerPodInfo>()
  readonly #placed = new PodNodeAssignments()
  readonly #nominated = new PodNodeAssignments()
  #list: readonly SchedulerNodeInfo[] | undefined

  nodes(): readonly SchedulerNodeInfo[] {
    return (this.#list ??= [...this.#nodes.values()])
  }

  /** The nodes on which pods of a query may be placed. No other node has any. */
  nodesWith({ tags }: SchedulerPodQuery): readonly SchedulerNodeInfo[] {
    const [fewest] = tags.map((tag) => this.#placed.tagged(tag)).sort((a, b) => a.size - b.size)
    return fewest === undefined ? this.nodes() : this.#named(fewest.keys())
  }

  /** The nodes whose placed or nominated pods may have an affinity term that means `pod`. */
  nodesWithTermsAbout(pod: Pod): readonly SchedulerNodeInfo[] {
    const names = new Set<string>()
    for (const tag of tagsAbout(pod)) {
      for (const name of this.#placed.tagged(tag).keys()) names.add(name)
      for (const name of this.#nominated.tagged(tag).keys()) names.add(name)
    }
    return this.#named(names)
  }

  setNode(node: Node): void {
    const { name } = node.metadata
    const state = this.#nodes.get(name)
    if (state === undefined) {
      this.#nodes.set(name, new SchedulerNodeInfo(node, this.#placed.on(name)))
      this.#list = undefined
    } else {
      state.setNode(node)
    }
  }

  removeNode(name: string): void {
    this.#nodes.delete(name)
    this.#list = undefined
  }

  /** Parses a pod once, and remembers it until {@link SchedulerCache.forget}. */
  describe(pod: Pod): SchedulerPodInfo {
    const info = describePod(pod, this.#described.get(pod.metadata.uid))
    this.#described.set(info.uid, info)
    return info
  }

  /** The node on which a pod takes room, because it is bound to it or about to be. */
  placementOf(uid: string): string | undefined {
    return this.#placed.nodeOf(uid)
  }

  /** The node on which room is being made for a pod. */
  nominationOf(uid: string): string | undefined {
    return this.#nominated.nodeOf(uid)
  }

  nominatedTo(nodeName: string): readonly SchedulerPodInfo[] {
    return this.#nominated.on(nodeName)
  }

  place(pod: Pod, nodeName: string): void {
    const info = this.describe(pod)
    this.release(info.uid)
    this.#placed.add(info, nodeName)
    this.#nodes.get(nodeName)?.add(info)
  }

  /** Keeps room for a pod from all pods that do not have a higher priority. */
  nominate(pod: Pod, nodeName: string): void {
    const info = this.describe(pod)
    this.release(info.uid)
    this.#nominated.add(info, nodeName)
  }

  /** Ends a pod's placement or nomination. */
  release(uid: string): void {
    const state = this.#nodes.get(this.#placed.nodeOf(uid) ?? '')
    const info = state?.pods.get(uid)
    if (info !== undefined) state?.remove(info)
    this.#placed.delete(uid)
    this.#nominated.delete(uid)
  }

  forget(uid: string): void {
    this.release(uid)
    this.#described.delete(uid)
  }

  #named(names: Iterable<string>): readonly SchedulerNodeInfo[] {
    return Array.from(names, (name) => this.#nodes.get(name)).filter((node) => node !== undefined)
  }
}
