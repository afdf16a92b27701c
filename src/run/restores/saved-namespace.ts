// Finds the backup from which a namespace comes back, and reads what it had then.
import { listBackups, openPlace } from '../../backup/archive/index.ts'
import { UsageError } from '../../base/index.ts'
import { Namespace, PersistentVolumeClaim, Pod } from '../../kube/api/generated/core.ts'
import type { Past } from '../../kube/api/history/index.ts'
import { isDeleting } from '../../kube/api/objects/resource.ts'
import { timeText } from '../../kube/api/times.ts'
import { readPast } from '../backups/read-past.ts'
import type { Backups, RestoreSession } from './session.ts'

/** How a user names a backup. With neither, it is the newest that has the namespace. */
export interface BackupChoice {
  readonly backup?: string | undefined
  /** Unix milliseconds. */
  readonly time?: number | undefined
  readonly encryptionProviderConfig?: string | undefined
}

/** A namespace in a backup of the store. */
export interface SavedNamespace {
  readonly backup: string
  readonly past: Past
  readonly claims: readonly PersistentVolumeClaim[]
  readonly pods: readonly Pod[]
}

/** A backup that cannot be read ends the search, since an older one must not win unasked. */
export async function findNamespace(
  { signal, tell }: RestoreSession,
  { location }: Backups,
  name: string,
  { backup: asked, time = Infinity, encryptionProviderConfig }: BackupChoice,
): Promise<SavedNamespace> {
  const place = openPlace(location, process.env, signal)
  const all = await listBackups(place)
  const fit = all.filter((one) => (asked === undefined ? one.time <= time : one.name === asked))
  const advice = `keelson backup list ${location.url} lists them`
  if (fit.length === 0) {
    const which = asked ?? (time === Infinity ? 'of a store' : `of ${timeText(time)} or before`)
    throw new UsageError(`there is no backup ${which}; ${advice}`)
  }
  const flags = { ...location, ...(encryptionProviderConfig && { encryptionProviderConfig }) }
  for (const { name: backup } of fit.toReversed()) {
    signal.throwIfAborted()
    const past = await readPast(place.locate(backup), name, flags, tell)
    const [found] = (await past.list(Namespace, { name }))?.items ?? []
    if (found === undefined || isDeleting(found)) continue
    const claims = (await past.list(PersistentVolumeClaim, { namespace: name }))?.items ?? []
    const pods = (await past.list(Pod, { namespace: name }))?.items ?? []
    return { backup, past, claims, pods }
  }
  const searched = asked === undefined ? `none of ${fit.length} backups has the` : `${asked} has no`
  throw new Error(`${searched} namespace ${name}`)
}
