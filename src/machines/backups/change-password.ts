// `keelson backup change-password`: gives all backups at a place a new password.
import {
  checksumOf,
  decryptSnapshot,
  encryptSnapshot,
  fitsPassword,
} from '../../store/backup/archive/index.ts'
import {
  encrypt,
  isEncrypted,
  listEncryptable,
  NEW_PASSWORD_SUFFIX,
  overwrite,
} from '../../store/backup/archive/index.ts'
import {
  readBackError,
  readIfPresent,
  readPassword,
  readStart,
  tryDecrypt,
  type BackupStorage,
} from '../../store/backup/archive/index.ts'
import { errorText, isTextPassword, never, passwordText, UsageError } from '../../base/index.ts'
import type { ResticRepositoryAccess } from '../../kube/addons/local-volumes/backups/orders.ts'
import {
  idOf,
  NEEDS_TEXT,
  restic,
  WrongPassword,
} from '../../kube/addons/local-volumes/backups/restic.ts'
import { ifExists } from '../../os/index.ts'
import { listIds } from './repository/files.ts'
import { changeLedger } from '../../store/backup/verify/ledger-file.ts'
import { isSnapshot, planPasswordChange } from '../../store/backup/password/password-rules.ts'
import type {
  PasswordChangeState,
  PasswordChangeStep,
} from '../../store/backup/password/password-rules.ts'
import { folderIn, placeOf } from './repository/repository-files.ts'
import { repositoryAt, repositoryForNodes } from './repository/repository.ts'
import { withDerivedPassword } from './repository/repository.ts'
import type { LocalKeelsonInstallation } from '../find-cluster/own-cluster.ts'
import { chooseTarget, type BackupCommandOptions, type BackupProgressReporter } from './backup.ts'

/** A backup that runs meanwhile may add something under the old password, for another round. */
const ROUNDS_MAX = 5

/** The JSON of `keelson backup change-password`. It is read back from the place. */
export interface BackupPasswordChangeResult {
  readonly place: string
  readonly hasVolumes: boolean
  /** The archives of keys, the snapshots and the keys of changes that the new password opens. */
  readonly archives: readonly string[]
  /** Those that neither password opens. They are left as they were. */
  readonly unreadable: readonly string[]
}

/** One place, with each of the two passwords. Its repository need not exist. */
interface BackupPasswordChangeTarget extends BackupProgressReporter {
  readonly place: BackupStorage
  readonly before: ResticRepositoryAccess
  readonly after: ResticRepositoryAccess
}

/** It needs no cluster. It keeps no record: what the two passwords open says what is left to do. */
export async function changePassword(
  cluster: LocalKeelsonInstallation | undefined,
  choice: BackupCommandOptions & { readonly newPasswordFile: string },
  progress: BackupProgressReporter,
): Promise<BackupPasswordChangeResult> {
  const { location, passwordFile } = await chooseTarget(cluster, choice)
  if (!passwordFile) throw new UsageError('pass the old password with --password-file')
  const password = await readPassword(choice.newPasswordFile)
  const before = await repositoryAt(location, passwordFile)
  if (password === before.password) {
    throw new UsageError(
      `${passwordFile} and ${choice.newPasswordFile} have the same password; ` +
        'pass the old password with --password-file',
    )
  }
  const place = placeOf(before, progress.signal)
  const change = { ...progress, place, before, after: { ...before, password } }
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const state = await readState(change)
    const steps = planPasswordChange(state)
    if (steps === undefined) {
      const isEmpty = state.repository === undefined && state.archives.length === 0
      const cause = isEmpty ? 'there is no encrypted backup' : 'wrong password for the backups'
      throw new Error(`the password was not changed: ${cause} in ${location.url}`)
    }
    if (state.repository && !isTextPassword(password)) throw new UsageError(NEEDS_TEXT)
    if (steps.length === 0) return finish(change, location.url, state)
    await performAll(change, steps)
  }
  throw new Error('the old password still opens a part of the backups; run the same command again')
}

async function finish(
  { place, after, signal }: BackupPasswordChangeTarget,
  url: string,
  { repository, archives }: PasswordChangeState,
): Promise<BackupPasswordChangeResult> {
  if (repository !== undefined) {
    // A verification during the change may have noted a key that is now removed.
    const keys = (await listIds(folderIn(after, 'keys', signal))).toSorted()
    await changeLedger(place, () => ({ keys }))
  }
  for (const { name } of (await ifExists(place.list())) ?? []) {
    if (name.endsWith(NEW_PASSWORD_SUFFIX)) await place.remove(name)
  }
  const namesOf = (password: 'new' | 'neither'): readonly string[] =>
    archives.filter(({ opensWith }) => opensWith === password).map(({ name }) => name)
  return {
    place: url,
    hasVolumes: repository !== undefined,
    archives: namesOf('new'),
    unreadable: namesOf('neither'),
  }
}

async function readState({
  place,
  before,
  after,
  signal,
}: BackupPasswordChangeTarget): Promise<PasswordChangeState> {
  // The repository comes first. Once it refuses the old password, no backup uses that password.
  const hasKeys = (await listIds(folderIn(before, 'keys', signal))).length > 0
  const repository = hasKeys ? await readKeys(before, after, signal) : undefined
  const archives: PasswordChangeState['archives'][number][] = []
  for (const name of (await ifExists(listEncryptable(place))) ?? []) {
    const archive = await (isSnapshot(name) ? readStart : readIfPresent)(place, name)
    if (archive === undefined || !isEncrypted(archive)) continue
    const opens = isSnapshot(name) ? fitsPassword : tryDecrypt
    const [byOld, byNew] = await Promise.all([
      opens(archive, before.password),
      opens(archive, after.password),
    ])
    archives.push({ name, opensWith: byNew ? 'new' : byOld ? 'old' : 'neither' })
  }
  return { repository, archives }
}

async function readKeys(
  before: ResticRepositoryAccess,
  after: ResticRepositoryAccess,
  signal: AbortSignal,
): Promise<PasswordChangeState['repository']> {
  const pairOf = async (old: ResticRepositoryAccess, changed: ResticRepositoryAccess) => {
    const ids = await Promise.all([keyOpenedBy(old, signal), keyOpenedBy(changed, signal)])
    return { old: ids[0], new: ids[1] }
  }
  const user = await pairOf(before, after)
  if ((user.old ?? user.new) === undefined) return { user, nodes: user }
  const id = await idOf(user.old === undefined ? after : before, signal)
  const nodes = await pairOf(withDerivedPassword(before, id), withDerivedPassword(after, id))
  return { user, nodes }
}

/** Older versions of restic give only the start of the id. */
async function keyOpenedBy(
  repository: ResticRepositoryAccess,
  signal: AbortSignal,
): Promise<string | undefined> {
  try {
    const text = await restic(repository, ['key', 'list', '--json', '--no-lock'], { signal })
    const keys = JSON.parse(text) as readonly { readonly id: string; readonly current: boolean }[]
    return keys.find(({ current }) => current)?.id
  } catch (error) {
    if (error instanceof WrongPassword) return undefined
    throw error
  }
}

async function performAll(
  change: BackupPasswordChangeTarget,
  steps: readonly PasswordChangeStep[],
): Promise<void> {
  try {
    for (const step of steps) await perform(change, step)
  } catch (cause) {
    const isBusy = errorText(cause).includes('already locked')
    const why = isBusy ? 'a backup is using the repository' : errorText(cause)
    const advice = 'keep both passwords, and run the same command again'
    throw new Error(`the change of the password is not complete: ${why}; ${advice}`, { cause })
  }
}

async function perform(
  change: BackupPasswordChangeTarget,
  step: PasswordChangeStep,
): Promise<void> {
  const { place, before, after, tell, signal } = change
  signal.throwIfAborted()
  switch (step.type) {
    case 'addKey':
      tell(`adding the new key of the ${step.owner} to the repository of the volumes`)
      if (step.owner === 'nodes') {
        await repositoryForNodes(after, signal)
        return
      }
      await restic(before, ['unlock'], { signal })
      await restic(before, ['key', 'add'], { input: `${passwordText(after.password)}\n`, signal })
      return
    case 'copyArchive':
      return encryptAgain(change, step.name, step.name + NEW_PASSWORD_SUFFIX)
    case 'encryptArchive':
      tell(`encrypting ${step.name} with the new password`)
      return (isSnapshot(step.name) ? encryptSnapshotAgain : encryptAgain)(change, step.name)
    case 'removeKey':
      tell(`removing the old key of the ${step.owner} from the repository of the volumes`)
      // A verification reports a key that it has seen as missing.
      await changeLedger(place, ({ keys }) => ({
        keys: keys?.filter((id) => !id.startsWith(step.id)),
      }))
      // A run that was killed may have left its lock.
      await restic(after, ['unlock'], { signal })
      await restic(after, ['key', 'remove', step.id], { signal })
      return
    default:
      return never(step)
  }
}

async function encryptAgain(
  { place, before, after }: BackupPasswordChangeTarget,
  name: string,
  target = name,
): Promise<void> {
  const archive = await readIfPresent(place, name)
  const plain = archive && (await tryDecrypt(archive, before.password))
  // Its backup has expired meanwhile.
  if (plain === undefined) return
  const encrypted = await encrypt(plain, after.password)
  await overwrite(place, target, () => [encrypted])
  if ((await readIfPresent(place, target))?.equals(encrypted) === false)
    throw readBackError(place, target)
}

/** A damaged snapshot stops the change before its file is replaced. */
async function encryptSnapshotAgain(
  { place, before, after }: BackupPasswordChangeTarget,
  name: string,
): Promise<void> {
  if ((await readStart(place, name)) === undefined) return
  await overwrite(place, name, () => {
    return encryptSnapshot(decryptSnapshot(place, name, before.password), after.password)
  })
  await checksumOf(decryptSnapshot(place, name, after.password))
}
