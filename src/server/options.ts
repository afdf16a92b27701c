import type { Clock, Log, Random } from '../base/index.ts'
import type { CallerOptions } from './auth/callers.ts'
import type { PasswordHasher } from './auth/password-checks.ts'
import type { WorkTimes } from './work-times.ts'

/** What the services are told; names are those of etcd's flags. Times are milliseconds. */
export interface ServiceOptions {
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  readonly heartbeatMs: number
  readonly electionMs: number
  readonly maxTxnOps: number
  readonly maxRequestBytes: number
  /** An answer that is waited for longer is told in the log. */
  readonly slowCallMs: number
  /** 0 is etcd's default of ten minutes. */
  readonly progressNotifyMs: number
  readonly passwordHasher: PasswordHasher
  readonly callers: CallerOptions
  /** A call broke an invariant: the member must end. */
  readonly onFatal: (error: Error) => void
  /** Where ranges and what watches send are timed, if they are. */
  readonly workTimes?: WorkTimes | undefined
}
