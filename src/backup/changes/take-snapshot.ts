import { errorText } from '../../base/index.ts'
import { ifExists } from '../../os/index.ts'
import { takeBackup } from '../archive/index.ts'
import { pruneChains } from './chain-list.ts'
import { aroundLosses } from './reach.ts'

/** Like `takeBackup`, and deletes the chains of the snapshots that are gone. */
export const takeSnapshot: typeof takeBackup = async (place, order, snapshot, signal) => {
  const { origin } = order
  const faults = new Set<string>()
  const prune = (time: number, which: 'all' | 'empty'): Promise<unknown> =>
    ifExists(pruneChains(place, { ...origin, time }, which)).catch((error: unknown) => {
      faults.add(`cannot delete old changes: ${errorText(error)}`)
    })
  // An attempt that was killed has left the start of a chain.
  await prune(origin.time - 1, 'empty')
  const findNeeded = (expired: readonly string[]) => aroundLosses(place, origin, expired)
  const taken = await takeBackup(place, { ...order, findNeeded }, snapshot, signal).catch(
    async (error: unknown) => {
      if (!signal.aborted) await prune(origin.time, 'empty')
      throw error
    },
  )
  await prune(origin.time, 'all')
  return { ...taken, warnings: [...taken.warnings, ...faults] }
}
