import { allTerms } from './affinity-terms.ts'
import type { SchedulerPodInfo } from './pod-info.ts'
import { tagsOf } from './tags.ts'

const NO_PODS: readonly SchedulerPodInfo[] = []
const NO_NODES: ReadonlyMap<string, number> = new Map()

/** Pods by the node that each is assigned to, and nodes by the tags of their pods. */
export class PodNodeAssignments {
  readonly #nodeNames = new Map<string, string>()
  readonly #pods = new Map<string, Map<string, SchedulerPodInfo>>()
  readonly #tagged = new Map<string, Map<string, number>>()

  nodeOf(uid: string): string | undefined {
    return this.#nodeNames.get(uid)
  }

  on(nodeName: string): readonly SchedulerPodInfo[] {
    const pods = this.#pods.get(nodeName)
    return pods === undefined ? NO_PODS : [...pods.values()]
  }

  /** How often each node's pods have a tag, by the node's name. */
  tagged(tag: string): ReadonlyMap<string, number> {
    return this.#tagged.get(tag) ?? NO_NODES
  }

  /** The pod must not be assigned yet. */
  add(info: SchedulerPodInfo, nodeName: string): void {
    this.#nodeNames.set(info.uid, nodeName)
    this.#pods.getOrInsertComputed(nodeName, () => new Map()).set(info.uid, info)
    this.#countTags(info, nodeName, 1)
  }

  delete(uid: string): void {
    const nodeName = this.#nodeNames.get(uid) ?? ''
    const pods = this.#pods.get(nodeName)
    const info = pods?.get(uid)
    if (pods === undefined || info === undefined) return
    this.#nodeNames.delete(uid)
    pods.delete(uid)
    if (pods.size === 0) this.#pods.delete(nodeName)
    this.#countTags(info, nodeName, -1)
  }

  #countTags({ pod }: SchedulerPodInfo, nodeName: string, change: 1 | -1): void {
    for (const tag of tagsOf(pod, allTerms(pod))) {
      const counts = this.#tagged.get(tag) ?? new Map<string, number>()
      const count = (counts.get(nodeName) ?? 0) + change
      if (count > 0) this.#tagged.set(tag, counts.set(nodeName, count))
      else if (counts.delete(nodeName) && counts.size === 0) this.#tagged.delete(tag)
    }
  }
}
