// What every agent loads of the driver.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { errorText, sleep, type Clock } from '../../../base/index.ts'
import type { Pod } from '../../api/generated/core.ts'
import { EventRecorder } from '../../client/events.ts'
import type { BuiltInDriver, DriverPlace } from '../../csi-protocol/driver.ts'
import { FROZEN_FILE, LOCAL_DRIVER, nodeInfoOf } from './names.ts'

/** No file system announces the size of a folder, so it is measured again after this time. */
const MEASURE_MS = 30_000
/** The pause is at least this many times as long as the measurement, which reads every inode. */
const REST_FACTOR = 100

/** The driver on local folders, for an agent. */
export const localDriver: BuiltInDriver = {
  name: LOCAL_DRIVER,
  nodeInfo: nodeInfoOf,
  load: async (place) => {
    const { sharedStorage } = await import('./storage.ts')
    return (await import('./driver.ts')).openLocalDriver(place, sharedStorage)
  },
}

/** Reports volumes that outgrow their capacity, until the signal aborts. */
export async function watchSizes(
  { nodeName, deps, rootDir }: Omit<DriverPlace, 'dir'> & { readonly rootDir: string },
  pods: () => readonly Pod[],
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
      const storage = await (await import('./storage.ts')).sharedStorage({ nodeName, dir, deps })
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
