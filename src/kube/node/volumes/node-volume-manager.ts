import { existsSync, mkdirSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { errorText } from '../../../base/index.ts'
import type { Container, Node, Pod } from '../../api/generated/core.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import { ifExists } from '../../../os/index.ts'
import type { Device, Mount } from '../cri/generated/messages.ts'
import type { CsiVolumeSetup } from '../csi/model.ts'
import type { PodConfigSources } from '../sources/pod-config-sources.ts'
import type { ExpandEnvReferences } from './container-mounts.ts'
import { ensureTmpfs, removeTree } from './mount-table.ts'
import type { ProjectedTokenDeps } from './token.ts'
import { PodVolumeSet } from './pod-volume-set.ts'

/** Options of {@link NodeVolumeManager}. */
export interface NodeVolumeManagerOptions {
  readonly rootDir: string
  readonly sources: PodConfigSources
  readonly node: () => Node
  readonly csi: CsiVolumeSetup
}

/** The size is a share of the machine's memory. Only what the files use is taken. */
const MEMORY_OPTIONS = ['mode=700', 'size=25%']
/** Keeps a UID from naming any other directory than its own. */
const POD_UID = /^\w[\w.-]*$/

/**
 * The volumes of a node's pods. `ROOT/pods/UID` has what is on disk. Files that the agent writes
 * are in `ROOT/memory/UID`, on one tmpfs for the node. Containers get those read-only, so none can
 * fill it. All but hostPaths are also at the kubelet's paths, `ROOT/pods/UID/volumes/PLUGIN/NAME`.
 */
export class NodeVolumeManager {
  readonly #deps: ProjectedTokenDeps
  readonly #options: NodeVolumeManagerOptions
  readonly #memoryDir: string
  readonly #sets = new Map<string, PodVolumeSet>()
  readonly #removals = new Map<string, Promise<void>>()
  #memoryMounted: Promise<void> | undefined

  constructor(deps: ProjectedTokenDeps, options: NodeVolumeManagerOptions) {
    this.#deps = deps
    this.#options = { ...options, rootDir: resolve(options.rootDir) }
    this.#memoryDir = resolve(options.rootDir, 'memory')
    options.sources.subscribe((podUid) => this.#sets.get(podUid)?.refresh())
    deps.signal.addEventListener('abort', () => {
      for (const set of this.#sets.values()) void set.stop()
    })
  }

  /** The pod's directory, which others may use too. */
  podDir(podUid: string): string {
    if (!POD_UID.test(podUid)) throw new Error(`invalid pod UID "${podUid}"`)
    return join(this.#options.rootDir, 'pods', podUid)
  }

  /** The UIDs of the pods that have a directory. */
  async listPods(): Promise<string[]> {
    const names = await ifExists(readdir(join(this.#options.rootDir, 'pods')))
    return (names ?? []).filter((name) => POD_UID.test(name))
  }

  /** Prepares the pod's volumes and keeps their files current. Rejects with `StartError`. */
  async setUp(pod: Pod): Promise<void> {
    await this.#setOf(pod).setUp()
  }

  /** Takes a new version of a pod. Adopts it if an earlier agent set it up and it is not over. */
  update(pod: Pod): void {
    const { namespace, name, uid } = pod.metadata
    if (this.#sets.has(uid)) return this.#sets.get(uid)?.update(pod)
    if (isTerminal(pod) || this.#removals.has(uid) || !existsSync(this.podDir(uid))) return
    this.setUp(pod).catch((error: unknown) => {
      const fields = { namespace, name, error: errorText(error) }
      this.#deps.log.warn("cannot adopt all of a pod's volumes", fields)
    })
  }

  /** The mounts for a new run of a container. Rejects with `StartError`. */
  async mounts(pod: Pod, container: Container, expand: ExpandEnvReferences): Promise<Mount[]> {
    return this.#setOf(pod).mounts(container, expand)
  }

  /** Where a volume of a pod is on the node, if it is set up. */
  async pathOf(podUid: string, name: string): Promise<string | undefined> {
    return this.#sets.get(podUid)?.pathOf(name)
  }

  /** The raw block volumes for a new run of a container. Rejects with `StartError`. */
  async devices(pod: Pod, container: Container): Promise<Device[]> {
    return this.#setOf(pod).devices(container)
  }

  /** Unmounts and deletes a pod's volumes, and releases its sources. Its other files stay. */
  release(podUid: string): Promise<void> {
    return this.#remove(podUid, 'volumes')
  }

  /** Unmounts and deletes all of a pod, in whatever state, and releases its sources. */
  tearDown(podUid: string): Promise<void> {
    return this.#remove(podUid, '.')
  }

  /** The removals of one pod take turns. `part` is relative to its directory. */
  async #remove(podUid: string, part: string): Promise<void> {
    const dir = this.podDir(podUid)
    const earlier = [this.#removals.get(podUid), this.#sets.get(podUid)?.stop()]
    const underWay = earlier.filter((work) => work !== undefined)
    this.#sets.delete(podUid)
    this.#options.sources.release(podUid)
    const removal = Promise.allSettled(underWay).then(async () => {
      // The directory on disk goes last, because it is how a new agent finds what is left.
      await removeTree(join(this.#memoryDir, podUid))
      // A subPath is a mount of a part of a volume, and would keep that busy.
      await removeTree(join(dir, 'volume-subpaths'))
      await this.#options.csi.tearDown(podUid)
      await removeTree(join(dir, part))
    })
    this.#removals.set(podUid, removal)
    await removal.finally(() => {
      if (this.#removals.get(podUid) === removal) this.#removals.delete(podUid)
    })
  }

  #setOf(pod: Pod): PodVolumeSet {
    const { uid } = pod.metadata
    this.#deps.signal.throwIfAborted()
    if (this.#removals.has(uid)) throw new Error('the pod is being removed')
    const { sources, node, csi } = this.#options
    const dirs = {
      disk: this.podDir(uid),
      memory: join(this.#memoryDir, uid),
      mountMemory: () => this.#mountMemory(),
    }
    const set =
      this.#sets.get(uid) ?? new PodVolumeSet({ ...this.#deps, sources, node }, dirs, csi, pod)
    this.#sets.set(uid, set)
    set.update(pod)
    return set
  }

  #mountMemory(): Promise<void> {
    if (this.#memoryMounted !== undefined) return this.#memoryMounted
    mkdirSync(this.#memoryDir, { recursive: true, mode: 0o700 })
    this.#memoryMounted = ensureTmpfs(this.#memoryDir, MEMORY_OPTIONS)
    this.#memoryMounted.catch(() => (this.#memoryMounted = undefined))
    return this.#memoryMounted
  }
}
