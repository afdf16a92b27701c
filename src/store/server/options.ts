import type { Clock, Log, Random } from '../../base/index.ts'
import type { BackupPlace } from '../../proto/index.ts'
import type { CallerAuthOptions } from './auth/authenticator.ts'
import type { PasswordHasher } from './auth/password-verifier.ts'
import type { WorkTimes } from './work-times.ts'

/** The settings of the services. Names follow etcd's flags, and times are in milliseconds. */
export interface EtcdServiceOptions {
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  readonly heartbeatMs: number
  readonly electionMs: number
  readonly maxTxnOps: number
  readonly maxRequestBytes: number
  /** Unary calls that take longer are logged. */
  readonly slowCallMs: number
  /** 0 selects etcd's default of ten minutes. */
  readonly progressNotifyMs: number
  readonly passwordHasher: PasswordHasher
  readonly callers: CallerAuthOptions
  /** Called when a call breaks an invariant or finds damage; the member must stop. */
  readonly onFatal: (error: Error) => void
  /** Where the member saves its backups now, if it does. */
  readonly backupPlace?: (() => BackupPlace | undefined) | undefined
  /** Records the duration of ranges and watch sends, if set. */
  readonly workTimes?: WorkTimes | undefined
}
