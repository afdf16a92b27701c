import type { Node, Pod } from '../../api/generated/core.ts'
import { allocatableOf } from '../../api/objects/requests.ts'
import { NodeState } from './node-state.ts'
import { describePod, type PodInfo } from './pod-info.ts'

/** Pods by the node that each is assigned to. */
class Assignments {
  readonly #nodeNames = new Map<string, string>()
  readonly #pods = new Map<string, Map<string, PodInfo>>()

  nodeOf(uid: string): string | undefined {
    return this.#nodeNames.get(uid)
  }

  on(nodeName: string): readonly PodInfo[] {
    const pods = this.#pods.get(nodeName)
    return pods === undefined ? [] : [...pods.values()]
  }

  add(info: PodInfo, nodeName: string): void {
    this.#nodeNames.set(info.uid, nodeName)
    this.#pods.set(nodeName, (this.#pods.get(nodeName) ?? new Map()).set(info.uid, info))
  }

  delete(uid: string): void {
    const nodeName = this.#nodeNames.get(uid)
    if (nodeName === undefined) return
    this.#nodeNames.delete(uid)
    const pods = this.#pods.get(nodeName)
    pods?.delete(uid)
    if (pods?.size === 0) this.#pods.delete(nodeName)
  }
}

/** The scheduler's picture of the nodes and their pods. A pod may be known before its node. */
export class Cluster {
  readonly #nodes = new Map<string, NodeState>()
  readonly #described = new Map<string, PodInfo>()
  readonly #placed = new Assignments()
  readonly #nominated = new Assignments()

  nodes(): readonly NodeState[] {
    return [...this.#nodes.values()]
  }

  setNode(node: Node): void {
    const { name } = node.metadata
    const state = this.#nodes.get(name)
    if (state === undefined) {
      this.#nodes.set(name, new NodeState(node, this.#placed.on(name)))
    } else {
      state.node = node
      state.allocatable = allocatableOf(node)
    }
  }

  removeNode(name: string): void {
    this.#nodes.delete(name)
  }

  /** Parses a pod once, and remembers it until {@link Cluster.forget}. */
  describe(pod: Pod): PodInfo {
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

  nominatedTo(nodeName: string): readonly PodInfo[] {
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
}
