import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { textOrEmpty } from '../../../os/index.ts'
import type { ContainerConfig, LinuxContainerResources } from './generated/messages.ts'

const BURSTABLE = ['kubepods', 'burstable']

/** The cgroups in which the kubelet keeps the pods of each QoS class. */
const PARENTS: Readonly<Record<string, readonly string[]>> = {
  Guaranteed: ['kubepods'],
  Burstable: BURSTABLE,
  BestEffort: ['kubepods', 'besteffort'],
}

/** Where the cgroup hierarchies are mounted. */
export const CGROUP_ROOT = '/sys/fs/cgroup'

/** A cgroup as its ancestors and its own name, such as `kubepods`, `burstable`, `podUID`. */
export type CgroupName = readonly string[]

/** One way to manage cgroups. It has to be the runtime's. */
export interface CgroupDriver {
  readonly version: 1 | 2
  /** What a sandbox's config calls the cgroup. */
  pathOf(name: CgroupName): string
  /** Creates the cgroup if need be, and sets its limits. */
  apply(name: CgroupName, resources: LinuxContainerResources): Promise<void>
  /** Kills what is left in the cgroup, and removes it with its children. Idempotent. */
  remove(name: CgroupName): Promise<void>
}

/** A pod, as far as its cgroup's name goes. */
export interface PodCgroupIdentity {
  readonly metadata: { readonly uid: string }
  readonly status: { readonly qosClass?: string | undefined }
}

/** The cgroup of each pod, which holds its containers and the limits of the whole pod. */
export class PodCgroups {
  readonly #driver: CgroupDriver
  /** The CPU shares of each Burstable pod that may run, by uid. */
  readonly #burstable = new Map<string, number>()
  /** The sum that their parent has, and the end of the last write. Writes must not overtake. */
  #burstableShares = 0
  #weighed = Promise.resolve()
  #hasBestEffort = false
  /** What the parent of all pods has yet to get. */
  #due: LinuxContainerResources | undefined

  /** As with the kubelet, all pods together weigh 1024 shares for each of the node's `cpus`. */
  constructor(driver: CgroupDriver, cpus = 0, memoryLimitInBytes?: number) {
    this.#driver = driver
    this.#due = cpus > 0 ? { cpuShares: Math.ceil(cpus * 1024), memoryLimitInBytes } : undefined
  }

  /** The path of the parent of all pods. */
  get root(): string {
    return this.#driver.pathOf(['kubepods'])
  }

  /** How many processes of the pod the OOM killer has ended. Always 0 under cgroup v1. */
  oomKills(uid: string, root = CGROUP_ROOT): number {
    if (this.#driver.version === 1) return 0
    const events = Object.keys(PARENTS).map((qos) =>
      textOrEmpty(join(root, this.#driver.pathOf(nameOf(uid, qos)), 'memory.events')),
    )
    return Number(/^oom_kill (\d+)/m.exec(events.join(''))?.[1] ?? 0)
  }

  /** The `cgroupParent` of the pod's sandbox. */
  parentOf(pod: PodCgroupIdentity): string {
    return this.#driver.pathOf(nameOf(pod.metadata.uid, pod.status.qosClass))
  }

  /**
   * Adds the kubelet's settings for cgroup v2: the OOM killer ends all processes of a container
   * together, and no container swaps. A kernel without swap accounting would refuse the second.
   */
  withUnifiedSettings(
    pod: PodCgroupIdentity,
    config: ContainerConfig,
    root = CGROUP_ROOT,
  ): ContainerConfig {
    if (this.#driver.version === 1) return config
    const countsSwap = existsSync(join(root, this.parentOf(pod), 'memory.swap.max'))
    const unified = { 'memory.oom.group': '1', ...(countsSwap && { 'memory.swap.max': '0' }) }
    const resources = { ...config.linux?.resources, unified }
    return { ...config, linux: { ...config.linux, resources } }
  }

  /** The bytes of memory that the pod's cgroup uses, with its page cache. 0 if it has no cgroup. */
  memoryUsage(pod: PodCgroupIdentity, root = CGROUP_ROOT): number {
    const file =
      this.#driver.version === 2
        ? join(root, this.parentOf(pod), 'memory.current')
        : join(root, 'memory', this.parentOf(pod), 'memory.usage_in_bytes')
    return Number(textOrEmpty(file))
  }

  /** Creates the pod's cgroup if need be, and sets its limits. */
  async apply(pod: PodCgroupIdentity, resources: LinuxContainerResources): Promise<void> {
    const name = nameOf(pod.metadata.uid, pod.status.qosClass)
    if (this.#due !== undefined) {
      await this.#driver.apply(name.slice(0, 1), this.#due)
      this.#due = undefined
    }
    if (pod.status.qosClass === 'BestEffort' && !this.#hasBestEffort) {
      // Pods without requests get only the CPU time that the others leave.
      await this.#driver.apply(name.slice(0, -1), {})
      this.#hasBestEffort = true
    }
    if (pod.status.qosClass === 'Burstable') {
      this.#burstable.set(pod.metadata.uid, resources.cpuShares ?? 0)
      await this.#weighBurstable()
    }
    await this.#driver.apply(name, resources)
  }

  /** Counts the requests of a pod that an earlier agent has started. Others are counted already. */
  async adopt(pod: PodCgroupIdentity, { cpuShares = 0 }: LinuxContainerResources): Promise<void> {
    if (pod.status.qosClass !== 'Burstable' || this.#burstable.has(pod.metadata.uid)) return
    this.#burstable.set(pod.metadata.uid, cpuShares)
    await this.#weighBurstable()
  }

  /** Stops counting the requests of a pod that has ended. */
  async discount(uid: string): Promise<void> {
    if (this.#burstable.delete(uid)) await this.#weighBurstable()
  }

  /** The pod may be gone from the API, so its cgroup is looked for in each class. */
  async remove(uid: string): Promise<void> {
    await Promise.all(Object.keys(PARENTS).map((qos) => this.#driver.remove(nameOf(uid, qos))))
    await this.discount(uid)
  }

  /** The class competes with each Guaranteed pod, so it weighs as much as its pods request. */
  #weighBurstable(): Promise<void> {
    const write = async (): Promise<void> => {
      const cpuShares = [...this.#burstable.values()].reduce((sum, shares) => sum + shares, 0)
      if (cpuShares === this.#burstableShares) return
      await this.#driver.apply(BURSTABLE, { cpuShares })
      this.#burstableShares = cpuShares
    }
    this.#weighed = this.#weighed.then(write, write)
    return this.#weighed
  }
}

function nameOf(uid: string, qosClass = 'Burstable'): CgroupName {
  return [...(PARENTS[qosClass] ?? ['kubepods']), `pod${uid}`]
}
