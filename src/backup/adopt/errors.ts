import { KeelsonError } from '../../base/index.ts'

/**
 * Why an etcd data directory is refused:
 * - `unreadable`: one of etcd's files is missing, damaged or of an unknown version.
 * - `inUse`: etcd, or another Keelson, has the directory open.
 * - `needsPeers`: the other members of its cluster may hold writes that it lacks.
 * - `diverged`: etcd has run on the directory since Keelson took it over.
 */
export type AdoptionErrorCode = 'unreadable' | 'inUse' | 'needsPeers' | 'diverged'

/** An etcd data directory that Keelson cannot start on. etcd's files are unchanged. */
export class AdoptionError extends KeelsonError<AdoptionErrorCode> {}

/** The error for a missing or damaged file of etcd. */
export function unreadable(problem: string, cause?: unknown): AdoptionError {
  const advice = 'if etcd does not start on it either, restore a snapshot into an empty --data-dir'
  const text = `cannot adopt etcd's data directory: ${problem}; ${advice}`
  return new AdoptionError('unreadable', text, { cause })
}
