import { ClientError, isCompacted, PastError, type PastErrorCode } from '../../../client/index.ts'
import { CtlError, type CtlExitCodeName } from '../ctl-error.ts'
import { callFailure } from '../failure.ts'

const EXITS: Readonly<Record<PastErrorCode, CtlExitCodeName>> = {
  notKept: 'badInput',
  future: 'badInput',
  objectKey: 'badInput',
  noTimes: 'badFeature',
  unfinished: 'interrupted',
  mismatch: 'failed',
}

/** Gives an error of `history`, `rewind` or `get --at` its exit code. */
export function pastFailure(error: unknown): unknown {
  if (error instanceof PastError) {
    const advice = error.code === 'notKept' ? '\nA backup may have it: see --from-backup.' : ''
    return new CtlError(EXITS[error.code], error.message + advice)
  }
  if (isCompacted(error)) {
    return new CtlError('badInput', 'the store has compacted a revision while the command used it')
  }
  return error instanceof ClientError ? callFailure(error) : error
}
