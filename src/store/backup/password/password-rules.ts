// One password opens a whole backup: its snapshot, its changes, its keys and its volumes.
// These rules keep that true when a backup is taken, and while the password is changed. Pure.

/** What one password opens at a place of backups. */
export interface BackupPasswordMatch {
  /** Undefined if the place has no repository, or restic cannot tell. */
  readonly opensRepository: boolean | undefined
  /** One value for each encrypted file that was tried. */
  readonly opensArchives: readonly boolean[]
}

/**
 * - `right`: the password opens all that was tried. At an empty place, any password is right.
 * - `partial`: a new backup would be whole, but some earlier keys need another password.
 * - `wrong`: no backup may be taken with it, and so none may be deleted.
 */
export type BackupPasswordResult = 'right' | 'partial' | 'wrong'

/** All backups share the repository, so it decides. A single archive may merely be damaged. */
export function judgePassword({
  opensRepository,
  opensArchives,
}: BackupPasswordMatch): BackupPasswordResult {
  if (opensRepository === false) return 'wrong'
  if (opensArchives.every(Boolean)) return 'right'
  return opensRepository === true || opensArchives.includes(true) ? 'partial' : 'wrong'
}

/** A repository has a key for the user's password, and one for the password that nodes get. */
export type ResticKeyOwner = 'user' | 'nodes'

/** The ids of the repository's keys that the old and the new password open. */
export interface ResticKeyIdsByPassword {
  readonly old: string | undefined
  readonly new: string | undefined
}

/** What the two passwords of a change open at a place. */
export interface PasswordChangeState {
  /** Undefined if the place has no repository. */
  readonly repository: Readonly<Record<ResticKeyOwner, ResticKeyIdsByPassword>> | undefined
  /** The encrypted archives of keys, snapshots and keys of changes, the oldest first. */
  readonly archives: readonly {
    readonly name: string
    readonly opensWith: 'old' | 'new' | 'neither'
  }[]
}

/** One atomic write at the place. */
export type PasswordChangeStep =
  | { readonly type: 'addKey'; readonly owner: ResticKeyOwner }
  /** Leaves a copy under the new password beside a small file, which readers try too. */
  | { readonly type: 'copyArchive'; readonly name: string }
  | { readonly type: 'encryptArchive'; readonly name: string }
  | { readonly type: 'removeKey'; readonly owner: ResticKeyOwner; readonly id: string }

/**
 * The steps that remain of a change, which is complete when there are none. After each step, one
 * of the two passwords opens each backup: the repository and the small files accept both for as
 * long as the snapshots differ. Undefined if neither password is that of the place.
 */
export function planPasswordChange({
  repository,
  archives,
}: PasswordChangeState): readonly PasswordChangeStep[] | undefined {
  const isKnown = repository
    ? (repository.user.old ?? repository.user.new) !== undefined
    : archives.some(({ opensWith }) => opensWith !== 'neither')
  if (!isKnown) return undefined
  const additions: PasswordChangeStep[] = []
  const removals: PasswordChangeStep[] = []
  for (const owner of ['user', 'nodes'] as const) {
    const keys = repository?.[owner]
    if (keys === undefined) continue
    if (keys.new === undefined) additions.push({ type: 'addKey', owner })
    if (keys.old !== undefined) removals.push({ type: 'removeKey', owner, id: keys.old })
  }
  const names = archives.filter(({ opensWith }) => opensWith === 'old').map(({ name }) => name)
  const small = names.filter((name) => !isSnapshot(name))
  const copies = small.map((name) => ({ type: 'copyArchive', name }) as const)
  const rewrites = [...names.filter(isSnapshot), ...small].map((name) => {
    return { type: 'encryptArchive', name } as const
  })
  return [...additions, ...copies, ...rewrites, ...removals]
}

export function isSnapshot(name: string): boolean {
  return name.endsWith('.db')
}
