import { errorText, type Log } from '../../base/index.ts'
import type { MachineRecord } from '../layout/machine.ts'
import { cloneCause } from './stand-back.ts'

/** Ends the pods that a marked machine has started, and keeps their volumes. Always rejects. */
export async function endClone({ dir, name, flags }: MachineRecord, log: Log): Promise<never> {
  const cause = cloneCause(dir)
  const { removePods } = await import('../process/remove-pods.ts')
  const warn = (error: unknown): void =>
    log.warn('cannot stop the pods', { error: errorText(error) })
  await removePods({ ...flags, name }, undefined, warn).catch(warn)
  throw cause
}
