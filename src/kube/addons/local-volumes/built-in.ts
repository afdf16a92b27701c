// What every agent loads of the driver.
import { existsSync, readdirSync } from 'node:fs'
import { realpath } from 'node:fs/promises'
import { join } from 'node:path'
import { errorText, sleep, type Clock } from '../../../base/index.ts'
import { readMountTable } from '../../../os/index.ts'
import type { Node, Pod } from '../../api/generated/core.ts'
import type { KubeClientDeps } from '../../client/deps.ts'
import type {
  BuiltInCsiDriver,
  BuiltInDriverContext,
  LocalVolumeDiskUsage,
} from '../../csi-protocol/driver.ts'
import { ExternalProcessVolumeFence } from './fence/process-fence.ts'
import {
  FROZEN_FILE,
  isPooled,
  LOCAL_DRIVER,
  NEEDS_CGROUPS,
  nodeInfoOf,
  type VolumePoolFlags,
} from './names.ts'
import type { SubvolumeQuota } from './pool/subvolumes.ts'
import type { VolumeSpaceMonitor } from './space.ts'
import type { LocalVolumeStorage } from './storage.ts'

const REPORT_MS = 10_000

/** The driver on local folders, for an agent. */
export function localDriver(flags: VolumePoolFlags): BuiltInCsiDriver {
  return {
    name: LOCAL_DRIVER,
    nodeInfo: nodeInfoOf,
    async load(place) {
      const { sharedStorage } = await import('./storage.ts')
      const { mountGate } = await import('./mount-gate.ts')
      const { openLocalDriver } = await import('./driver.ts')
      return openLocalDriver({ ...place, flags }, sharedStorage, mountGate(place))
    },
    assertUsable(handle) {
      if (!isPooled(handle)) return
      if (flags.cgroups === false) throw new Error(NEEDS_CGROUPS)
      new ExternalProcessVolumeFence(handle).assertOpen()
    },
  }
}

/** Whether the node has a volume that no pod uses, such as that of a deleted claim. */
export function hasUnusedVolume(rootDir: string): boolean {
  const dir = join(rootDir, 'plugins', LOCAL_DRIVER, 'volumes')
  const roots = readMountTable().map(({ root }) => root)
  const isUnused = (id: string): boolean => !roots.some((root) => root.endsWith(`/${id}/data`))
  return existsSync(dir) && readdirSync(dir).some(isUnused)
}

/** The sizes of a node's local volumes. The code is loaded when the node has its first volume. */
export class LazyVolumeSizes {
  readonly #place: BuiltInDriverContext
  readonly #flags: VolumePoolFlags
  #space: VolumeSpaceMonitor | undefined

  constructor(
    deps: KubeClientDeps,
    nodeName: string,
    flags: VolumePoolFlags & { readonly rootDir: string },
  ) {
    this.#place = { deps, nodeName, dir: join(flags.rootDir, 'plugins', LOCAL_DRIVER) }
    this.#flags = flags
  }

  /** Reports the volumes that are filling up, until the signal aborts. */
  async watch(node: { readonly node: Node; pods(): readonly Pod[] }): Promise<void> {
    const { clock, log, signal } = this.#place.deps
    for (let lastProblem = ''; ;) {
      await sleep(clock, REPORT_MS, signal).catch(() => undefined)
      if (signal.aborted) return
      try {
        await (await this.#open())?.report(node.node, node.pods())
        lastProblem = ''
      } catch (error) {
        if (errorText(error) === lastProblem) continue
        lastProblem = errorText(error)
        log.warn('cannot report the sizes of the local volumes', { error: lastProblem })
      }
    }
  }

  async uses(): Promise<readonly LocalVolumeDiskUsage[]> {
    return (await this.#open())?.uses() ?? []
  }

  /** The usage and limit of the replicated volume mounted at this path, which `statfs` lacks. */
  async quotaAt(path: string): Promise<SubvolumeQuota | undefined> {
    const point = await realpath(path)
    const { root = '' } = readMountTable().findLast((mount) => mount.point === point) ?? {}
    const id = /\/volumes\/([^/]+)\/data$/.exec(root)?.[1]
    if (id === undefined || !isPooled(id)) return undefined
    const { pool, volumes } = await this.#storage()
    return pool.usageOf(volumes.dataDir(id))
  }

  async #open(): Promise<VolumeSpaceMonitor | undefined> {
    if (!existsSync(this.#place.dir)) return undefined
    const storage = await this.#storage()
    const { VolumeSpaceMonitor } = await import('./space.ts')
    return (this.#space ??= new VolumeSpaceMonitor(this.#place.deps, storage))
  }

  async #storage(): Promise<LocalVolumeStorage> {
    const { sharedStorage } = await import('./storage.ts')
    return sharedStorage({ ...this.#place, flags: this.#flags })
  }
}

/** Thaws the pods of a copy during which the last agent died. It needs no API and no runtime. */
export async function thawLeftPods(clock: Clock, rootDir: string): Promise<void> {
  const journal = join(rootDir, 'plugins', LOCAL_DRIVER, FROZEN_FILE)
  if (!existsSync(journal)) return
  const { PodCgroupFreezer } = await import('./pod-cgroup-freezer.ts')
  new PodCgroupFreezer(clock, journal).thaw()
}
