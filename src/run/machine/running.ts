import type { Log } from '../../base/index.ts'
import type { Ending } from '../supervisor/ending.ts'
import type { Live } from '../supervisor/index.ts'
import type { Machine } from '../layout/machine.ts'

/** What the components of a machine share. */
export interface Running {
  readonly machine: Live<Machine>
  readonly log: Log
  /** Resolves when the machine is to stop. */
  readonly ending: Promise<Ending>
  /** Starts a component. If it fails, the machine stops. */
  start(name: string, run: (signal: AbortSignal) => Promise<unknown>): Promise<unknown>
}
