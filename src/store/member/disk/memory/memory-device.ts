import type { Clock, DiskError } from '../../../../base/index.ts'

/** The device's current latency and faults. */
export interface SimulatedDiskBehavior {
  readonly clock: Clock
  /** Milliseconds that the next write takes. */
  writeMs(sync: boolean): number
  /** The error with which the next write fails, if any. */
  fault(sync: boolean): DiskError | undefined
  /** The error with which the next read fails, if any. */
  readFault(): DiskError | undefined
  /** The time before which no write completes. */
  heldUntil(): number
}
