import { KeelsonError, type PastTimeSelector } from '../../../base/index.ts'
import { findSpan, firstRevision, type ObjectHistorySource } from '../../api/history/index.ts'
import { timeText } from '../../api/times.ts'

/** The rewind cannot be made, and nothing was written. */
export class RewindError extends KeelsonError<
  'tooEarly' | 'future' | 'noTimes' | 'notFound' | 'notDeclared' | 'deleting' | 'changed' | 'inUse'
> {}

/** The revision of a point in the past. It has no write that came later. */
export async function revisionOf(
  past: ObjectHistorySource,
  when: PastTimeSelector,
  { latest, now }: { readonly latest: number; readonly now: number },
): Promise<number> {
  if (when.type === 'revision') {
    if (when.revision <= latest) return when.revision
    throw new RewindError('future', `there is no revision ${when.revision}; the last is ${latest}`)
  }
  const time = when.type === 'ago' ? now - when.milliseconds : when.time
  if (time > now) throw new RewindError('future', `${timeText(time)} is in the future`)
  if ((await past.mark(latest)) === undefined) {
    const why = 'the store tells no times, and no Lease in kube-system can be read to estimate them'
    throw new RewindError('noTimes', `${why}; name a revision of keelson history instead`)
  }
  const isLater = async (at: number): Promise<boolean> => ((await past.mark(at))?.time ?? 0) > time
  const last = (await firstRevision(1, latest + 1, isLater)) - 1
  const mark = last > 0 ? await past.mark(last) : undefined
  if (mark === undefined) throw await tooEarly(past)
  return mark.revision
}

/** The error for a revision at which the objects of a namespace cannot be listed. */
export async function outOfReach(
  past: ObjectHistorySource,
  namespace: string | undefined,
  revision: number,
): Promise<RewindError> {
  const isKept = (await past.mark(revision))?.revision === revision
  if (namespace === undefined || !isKept) return tooEarly(past)
  const why =
    'an earlier namespace of that name is shown only to users that may read all namespaces'
  return new RewindError(
    'tooEarly',
    `the namespace ${namespace} was created after that point; ${why}`,
  )
}

/** The error for a point before the history that is kept. It names the earliest one. */
export async function tooEarly(past: ObjectHistorySource): Promise<RewindError> {
  const text = 'the history does not reach back that far'
  const newest = await past.mark()
  if (newest === undefined) return new RewindError('tooEarly', text)
  const { oldest } = await findSpan((revision) => past.mark(revision), newest)
  // Rounded up, so that `--to` takes it.
  const time = timeText(Math.ceil(oldest.time / 1000) * 1000)
  const earliest = `the earliest time is ${time} (revision ${oldest.revision})`
  return new RewindError('tooEarly', `${text}: ${earliest}`)
}
