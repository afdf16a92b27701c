import type { Log } from '../../base/index.ts'
import type { ProcessExitCause } from '../../os/supervisor/ending.ts'
import type { LiveValue } from '../../os/supervisor/index.ts'
import type { MachineRecord } from '../layout/machine.ts'

/** What the components of a machine share. */
export interface RunningMachineContext {
  readonly machine: LiveValue<MachineRecord>
  readonly log: Log
  /** Resolves when the machine is to stop. */
  readonly ending: Promise<ProcessExitCause>
  /** Starts a component. If it fails, the machine stops. */
  start(name: string, run: (signal: AbortSignal) => Promise<unknown>): Promise<unknown>
}
