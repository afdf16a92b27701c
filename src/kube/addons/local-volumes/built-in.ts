// What every agent loads of the driver.
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { errorText, sleep, type Clock } from '../../../base/index.ts'
import { readMountTable } from '../../../os/index.ts'
import type { Pod } from '../../api/generated/core.ts'
import { EventRecorder } from '../../client/events.ts'
import type { BuiltInDriver, DriverPlace } from '../../csi-protocol/driver.ts'
import { ProcessFence } from './fence/process-fence.ts'
import {
  FROZEN_FILE,
  isPooled,
  LOCAL_DRIVER,
  NEEDS_CGROUPS,
  nodeInfoOf,
  type PoolFlags,
} from './names.ts'

/** No file system announces the size of a folder, so it is measured again after this time. */
const MEASURE_MS = 30_000
/** The pause is at least this many times as long as the measurement, which reads every inode. */
const REST_FACTOR = 100

/** The driver on local folders, for an agent. */
export function localDriver(flags: PoolFlags): BuiltInDriver {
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
      new ProcessFence(handle).assertOpen()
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

/** Reports volumes that outgrow their capacity, until the signal aborts. */
export async function watchSizes(
  { nodeName, deps, rootDir }: Omit<DriverPlace, 'dir'> & { readonly rootDir: string },
  pods: () => readonly Pod[],
  flags: PoolFlags,
): Promise<void> {
  const { clock, log, signal } = deps
  const dir = join(rootDir, 'plugins', LOCAL_DRIVER)
  const events = new EventRecorder(deps, { component: 'kubelet', host: nodeName })
  for (let tookMs = 0; ;) {
    await sleep(clock, Math.max(MEASURE_MS, REST_FACTOR * tookMs), signal).catch(() => undefined)
    if (signal.aborted) return
    if (!existsSync(dir)) continue
    const startedAt = clock.now()
    try {
      const { sharedStorage } = await import('./storage.ts')
      const storage = await sharedStorage({ nodeName, dir, deps, flags })
      await (await import('./overruns.ts')).reportOverruns(storage, pods(), events)
    } catch (error) {
      log.warn('cannot measure the local volumes', { error: errorText(error) })
    }
    tookMs = clock.now() - startedAt
  }
}

/** Thaws the pods of a copy during which the last agent died. It needs no API and no runtime. */
export async function thawLeftPods(clock: Clock, rootDir: string): Promise<void> {
  const journal = join(rootDir, 'plugins', LOCAL_DRIVER, FROZEN_FILE)
  if (!existsSync(journal)) return
  const { Freezer } = await import('./freezer.ts')
  new Freezer(clock, journal).thaw()
}
