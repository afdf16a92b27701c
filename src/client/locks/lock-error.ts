import { KeelsonError } from '../../base/index.ts'

/**
 * Why a lock or a leadership is not held.
 * - `busy`: another holder kept the lock for longer than `waitMs`.
 * - `lost`: the lock was lost, or may have been, before the callback ended.
 * - `notALock`: an ordinary key lies under the lock's name, and would block the lock forever.
 * - `released`: the callback has ended. This is only ever the reason of the callback's signal.
 */
export type LockErrorCode = 'busy' | 'lost' | 'notALock' | 'released'

/** The error of a lock or an election. */
export class LockError extends KeelsonError<LockErrorCode> {}
