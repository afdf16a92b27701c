import { DiskError, errorText, InvariantError, KeelsonError } from '../../../../base/index.ts'
import { DAMAGE_ADVICE } from '../../../raft/log/index.ts'

/**
 * Converts a LevelDB or file error into a {@link DiskError} that says what failed at `path` and
 * what to do about it. The failed operation is never retried.
 */
export function levelError(error: unknown, path: string): DiskError {
  if (error instanceof DiskError) return error
  const causes = causesOf(error)
  const cause = causes.at(-1)
  const text = errorText(cause)
  const has = (pattern: RegExp): boolean => causes.some((each) => pattern.test(codeAndText(each)))
  if (has(/LEVEL_LOCKED/)) {
    const locked = `${path} is in use by another process: stop that one, or use another directory`
    return new DiskError('locked', locked, { cause })
  }
  if (has(/ENOSPC|EDQUOT|No space left|quota exceeded/i)) {
    const full = `no space left for ${path}: free some space, or enlarge the disk`
    return new DiskError('noSpace', full, { cause })
  }
  // A missing file that the manifest names also shows as an I/O error. Errors of `getSync` have no
  // code.
  if (has(/LEVEL_CORRUPTION/) || (has(/LEVEL_|IO error: /) && has(/No such file/i))) {
    return new DiskError('damaged', `${path} is damaged (${text}); ${DAMAGE_ADVICE}`, { cause })
  }
  const failed = `the device failed at ${path} (${text}): check it, then start this member again`
  return new DiskError('io', failed, { cause })
}

/** Runs `work`; whatever LevelDB or a file fails with comes out as a {@link DiskError}. */
export async function asDiskError<T>(path: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (error) {
    // An error from a record visitor already describes the problem.
    if (error instanceof KeelsonError || error instanceof InvariantError) throw error
    throw levelError(error, path)
  }
}

/** The error and those beneath it, outermost first: LevelDB's own is the last. */
function causesOf(error: unknown): readonly unknown[] {
  const causes = [error]
  let at = error
  while (at instanceof Error && at.cause !== undefined) {
    at = at.cause
    causes.push(at)
  }
  return causes
}

function codeAndText(error: unknown): string {
  const code = error instanceof Error && 'code' in error ? String(error.code) : ''
  return `${code} ${errorText(error)}`
}
