import { KeelsonError } from '../../../base/index.ts'

/**
 * Why an etcd data directory is refused:
 * - `unreadable`: one of etcd's files is missing, damaged or of an unknown version.
 * - `inUse`: etcd, or another Keelson, has the directory open.
 * - `needsPeers`: the other members of its cluster may hold writes that it lacks.
 * - `diverged`: etcd has run on the directory since Keelson took it over.
 * - `doubtful`: only etcd can tell whether it applied an entry of its WAL.
 */
export type AdoptionErrorCode = 'unreadable' | 'inUse' | 'needsPeers' | 'diverged' | 'doubtful'

/** An etcd data directory that Keelson cannot start on. etcd's files are unchanged. */
export class AdoptionError extends KeelsonError<AdoptionErrorCode> {}

/** The error for a missing or damaged file of etcd. */
export function unreadable(problem: string, cause?: unknown): AdoptionError {
  const advice = 'if etcd does not start on it either, restore a snapshot into an empty --data-dir'
  const text = `cannot adopt etcd's data directory: ${problem}; ${advice}`
  return new AdoptionError('unreadable', text, { cause })
}

/** The error for an entry that Keelson refuses for `reason`, and that etcd may have applied. */
export function doubtful(index: number, reason: string): AdoptionError {
  const text = [
    `cannot adopt etcd's data directory: Keelson refuses entry ${index} of its WAL (${reason}),`,
    'but some releases of etcd apply such an entry. Start etcd on the directory, change any key,',
    'and stop etcd with SIGTERM, so that its database holds the outcome. Then start Keelson again',
  ]
  return new AdoptionError('doubtful', text.join(' '))
}
