// What every agent loads of the driver.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Clock } from '../../../base/index.ts'
import type { BuiltInDriver } from '../../csi-protocol/driver.ts'
import { FROZEN_FILE, LOCAL_DRIVER, nodeInfoOf } from './names.ts'

/** The driver on local folders, for an agent. */
export const localDriver: BuiltInDriver = {
  name: LOCAL_DRIVER,
  nodeInfo: nodeInfoOf,
  load: async (place) => {
    const { sharedStorage } = await import('./storage.ts')
    return (await import('./driver.ts')).openLocalDriver(place, sharedStorage)
  },
}

/** Thaws the pods of a copy during which the last agent died. It needs no API and no runtime. */
export async function thawLeftPods(clock: Clock, rootDir: string): Promise<void> {
  const journal = join(rootDir, 'plugins', LOCAL_DRIVER, FROZEN_FILE)
  if (!existsSync(journal)) return
  const { Freezer } = await import('./freezer.ts')
  new Freezer(clock, journal).thaw()
}
