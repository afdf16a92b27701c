import { AdoptionError } from '../../snapshot/index.ts'
import { DiskError, NetworkError, UsageError } from '../../../base/index.ts'
import { DataDirError } from '../../member/index.ts'
import { InitialClusterError, MembershipError } from '../../state/membership/index.ts'
import { EmbedError, type EmbedErrorCode } from '../error.ts'

const REFUSALS: readonly InitialClusterError['code'][] = [
  'unreachable',
  'notAdded',
  'startedBefore',
  'addedAgain',
  'otherCluster',
  'olderBackups',
]

/** The code under which the program gets an error of the member. */
export function embedCodeOf(error: unknown): EmbedErrorCode {
  if (error instanceof EmbedError) return error.code
  if (error instanceof UsageError) return 'badOption'
  if (error instanceof InitialClusterError) {
    return REFUSALS.includes(error.code) ? 'cannotJoin' : 'badOption'
  }
  if (error instanceof DataDirError)
    return error.code === 'otherStore' ? 'cannotJoin' : 'badDataDir'
  if (error instanceof AdoptionError) return error.code === 'inUse' ? 'dataDirInUse' : 'badDataDir'
  if (error instanceof DiskError && error.code === 'locked') return 'dataDirInUse'
  if (error instanceof DiskError && error.code === 'damaged') return 'badDataDir'
  if (error instanceof NetworkError && error.code === 'addressInUse') return 'addressInUse'
  if (error instanceof MembershipError && error.code === 'removed') return 'removed'
  return 'failed'
}
