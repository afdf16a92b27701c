import { AdoptionError } from '../../backup/index.ts'
import { DiskError, NetworkError, UsageError } from '../../base/index.ts'
import { DataDirError } from '../../member/index.ts'
import { InitialClusterError, MembershipError } from '../../state/membership/index.ts'
import { EmbedError, type EmbedErrorCode } from '../error.ts'

/** The code under which the program gets an error of the member. */
export function embedCodeOf(error: unknown): EmbedErrorCode {
  if (error instanceof EmbedError) return error.code
  if (error instanceof UsageError) return 'badOption'
  if (error instanceof InitialClusterError) {
    const isRefused = ['unreachable', 'notAdded', 'startedBefore'].includes(error.code)
    return isRefused ? 'cannotJoin' : 'badOption'
  }
  if (error instanceof DataDirError) return 'badDataDir'
  if (error instanceof AdoptionError) return error.code === 'inUse' ? 'dataDirInUse' : 'badDataDir'
  if (error instanceof DiskError && error.code === 'locked') return 'dataDirInUse'
  if (error instanceof DiskError && error.code === 'damaged') return 'badDataDir'
  if (error instanceof NetworkError && error.code === 'addressInUse') return 'addressInUse'
  if (error instanceof MembershipError && error.code === 'removed') return 'removed'
  return 'failed'
}
