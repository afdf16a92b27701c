// Finds the backup from which a namespace comes back, and reads what it had then.
import { listBackups, openPlace, originOf } from '../../../store/backup/archive/index.ts'
import { refuseUnrelated } from '../../../store/backup/changes/index.ts'
import { UsageError } from '../../../base/index.ts'
import type { ResticVolumeSnapshot } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { Namespace, PersistentVolumeClaim, Pod } from '../../../kube/api/generated/core.ts'
import type { ObjectHistorySource } from '../../../kube/api/history/index.ts'
import { isDeleting } from '../../../kube/api/objects/resource.ts'
import { timeText } from '../../../kube/api/times.ts'
import { readPast } from '../../backups/read-past.ts'
import type { OpenedVolumeBackups, RestoreCommandDeps } from './session.ts'

/** How a user names a backup. With neither, it is the newest that has the namespace. */
export interface NamespaceBackupSelector {
  readonly backup?: string | undefined
  /** Unix milliseconds. */
  readonly time?: number | undefined
  readonly encryptionProviderConfig?: string | undefined
}

/** A namespace in a backup of the store. */
export interface BackedUpNamespace {
  readonly backup: string
  readonly past: ObjectHistorySource
  readonly claims: readonly PersistentVolumeClaim[]
  readonly pods: readonly Pod[]
}

/** A backup that cannot be read ends the search, since an older one must not win unasked. */
export async function findNamespace(
  { signal, tell }: RestoreCommandDeps,
  { location, passwordFile, saved, isForeign, encryptionFile }: OpenedVolumeBackups,
  name: string,
  {
    backup: asked,
    time = Infinity,
    encryptionProviderConfig = encryptionFile,
  }: NamespaceBackupSelector,
): Promise<BackedUpNamespace> {
  const place = openPlace(location, process.env, signal)
  const all = (await listBackups(place)).filter((one) => isForeign?.(one.name) !== true)
  if (asked === undefined)
    await refuseUnrelated(
      place,
      all,
      time === Infinity ? undefined : { time },
      ({ name: file }) => `pass --backup ${file}`,
    )
  const fit = all.filter((one) => (asked === undefined ? one.time <= time : one.name === asked))
  const advice = `keelson backup list ${location.url} lists them`
  if (fit.length === 0) {
    const which = asked ?? (time === Infinity ? 'of a store' : `from ${timeText(time)} or earlier`)
    throw new UsageError(`there is no backup ${which}; ${advice}`)
  }
  const flags = {
    ...location,
    passwordFile,
    ...(encryptionProviderConfig && { encryptionProviderConfig }),
  }
  for (const { name: backup } of fit.toReversed()) {
    signal.throwIfAborted()
    const past = await readPast(place.locate(backup), { name }, flags, tell)
    const [found] = (await past.list(Namespace, { name }))?.items ?? []
    if (found === undefined || isDeleting(found)) continue
    checkIntact(saved, backup, name, asked === undefined ? undefined : tell)
    const claims = (await past.list(PersistentVolumeClaim, { namespace: name }))?.items ?? []
    const pods = (await past.list(Pod, { namespace: name }))?.items ?? []
    return { backup, past, claims, pods }
  }
  const searched = asked === undefined ? `none of ${fit.length} backups has the` : `${asked} has no`
  throw new Error(`${searched} namespace ${name}`)
}

/**
 * Throws if a proof has found a claim of the namespace damaged in a backup. With `tell` it warns.
 */
export function checkIntact(
  saved: readonly ResticVolumeSnapshot[],
  backup: string,
  namespace: string,
  tell?: (warning: string) => void,
): void {
  const own = saved.filter(({ claim }) => claim.startsWith(`${namespace}/`))
  const damageIn = (name: string): ResticVolumeSnapshot | undefined =>
    own.find((one) => one.backup === name && one.damage !== undefined)
  const found = damageIn(backup)
  if (found === undefined) return
  const problem = `the files of ${found.claim} in ${backup} are damaged: ${found.damage}`
  if (tell) return tell(`warning: ${problem}`)
  // A backup of the volumes alone has no objects.
  const next = own.findLast(({ claim, time, backup: name }) => {
    const isEarlier = claim === found.claim && time <= found.time
    return isEarlier && originOf(name) !== undefined && damageIn(name) === undefined
  })
  const other = next ? `pass --backup ${next.backup}, or` : 'no earlier backup is intact; pass'
  throw new Error(`nothing was changed: ${problem}; ${other} --backup ${backup} to try it anyway`)
}
