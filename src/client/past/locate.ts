// Finds the state of the keys at a point: in the store, or else in an archive.
import { PastError } from './past-error.ts'
import { pointText, type HistoryPoint } from './point.ts'
import type { ArchivedKeys, KeyArchive, PastOptions } from './source.ts'
import { notKept, type StoreHistory } from './store-history.ts'

/** A revision, and the part of an archive that has it. The caller closes that part. */
export interface LocatedRevision {
  readonly revision: number
  /** Undefined if the store has the revision. */
  readonly archived: ArchivedKeys | undefined
}

/** An archive is read this far past a time, to find the first revision after that time. */
const LOOK_AHEAD_MS = 60_000

/** Throws PastError if neither has the point, or if an archive that is named lacks it. */
export async function locate(store: StoreHistory, options: PastOptions): Promise<LocatedRevision> {
  const position = await store.position()
  const isNamed = options.isArchiveNamed === true
  // Only the backup of another store, such as one that was lost, can have a later revision.
  const archive = await (position.type === 'later'
    ? options.archive?.(undefined, store.wanted)
    : position.type !== 'kept' || isNamed
      ? archiveOf(store, options)
      : undefined)
  if (archive === undefined) {
    if (position.type !== 'kept') throw store.refusal(position)
    return { revision: position.revision, archived: undefined }
  }
  const { wanted } = store
  const to = 'time' in wanted ? { time: wanted.time + LOOK_AHEAD_MS } : wanted
  const archived = await archive.open(store.reader.span, wanted, to)
  const ofStore = isNamed || position.type === 'kept' ? undefined : position
  try {
    const found = 'time' in wanted ? archived.revisionAt(wanted.time) : wanted.revision
    if (found === undefined) throw ofStore ? store.refusal(ofStore) : undatedArchive(archived)
    if (typeof found !== 'number' || found < archived.first) {
      const begin = typeof found === 'number' ? await pointOf(archived, archived.first) : found
      const isOlder = begin.revision < store.first || (begin.time ?? 0) < (ofStore?.next?.time ?? 0)
      throw isOlder || ofStore === undefined ? notKept(begin) : store.refusal(ofStore)
    }
    const isSure =
      'time' in wanted && found === archived.last
        ? await endsAfter(store, archive, archived, wanted.time)
        : found <= archived.last
    if (isSure) return { revision: found, archived }
    throw await beyondArchive(archived, ofStore?.next)
  } catch (error) {
    await archived.close()
    throw error
  }
}

/** The error for a time that an archive cannot place. */
export function undatedArchive({ first, last }: ArchivedKeys): PastError {
  const text = `the backup has no times around that point; name a revision from ${first} to ${last}`
  return new PastError('noTimes', text)
}

/** The error for a point after the end of a part of an archive. */
export async function beyondArchive(
  archived: ArchivedKeys,
  next?: HistoryPoint,
): Promise<PastError> {
  const end = pointText(await pointOf(archived, archived.last))
  const text = `the backups lack that point; the last one before it that they have is ${end}`
  return new PastError('notKept', text, { next })
}

/** The caller's archive, if it has one. */
export async function archiveOf(
  { first, times, wanted }: StoreHistory,
  { archive }: PastOptions,
): Promise<KeyArchive | undefined> {
  // Until the first compaction, the store's own backups have nothing that it lacks.
  const place = first > 1 ? times?.backups : undefined
  return archive?.(place && { ...place, clusterId: times?.header?.clusterId ?? 0n }, wanted)
}

/** A revision with its time. */
export async function pointOf(archived: ArchivedKeys, revision: number): Promise<HistoryPoint> {
  return { revision, time: await archived.timeOf(revision) }
}

/** An archive may end because the store was idle, or because later changes were not saved. */
async function endsAfter(
  store: StoreHistory,
  archive: KeyArchive,
  { last: revision, sharedUntil = Infinity }: ArchivedKeys,
  time: number,
): Promise<boolean> {
  const next = revision + 1
  // The revisions of one store say nothing about those of another.
  if (next >= store.first && next <= sharedUntil) {
    return revision === store.last || ((await store.timeOf(next)) ?? 0) > time
  }
  const later = await archive.open(store.reader.span, { revision }, { revision: next })
  try {
    return next >= later.first && ((await later.timeOf(next)) ?? 0) > time
  } finally {
    await later.close()
  }
}
