import { isCompacted, unlessUnimplemented } from '../../../client/index.ts'
import { method } from '../../../proto/index.ts'
import type { Lease } from '../../api/generated/coordination.ts'
import {
  lastRenewal,
  MARK_NAMESPACE,
  type RevisionTimeMark,
} from '../../api/history/revision-search.ts'
import { ApiError, pathNotFound } from '../api-error.ts'
import type { ApiVerbContext } from '../context.ts'
import type { VerbHttpResponse } from '../http/response.ts'
import { LEASES } from '../storage/leader-write-fences.ts'
import { listObjects, readVersion, waitFor } from './list-objects.ts'

const REVISION_AT = method('keelson.past.Past', 'RevisionAt')
const STAMPS = method('keelson.past.Past', 'Stamps')
/** A revision that is dated further ahead of the store's time was dated by a wrong clock. */
const AHEAD_MS_MAX = 1000

/**
 * The time of `?revision=`, or the current revision and time. It is `{}` if nothing tells, and a
 * 410 for a compacted revision. `hasLeases` is false if another store has the Leases, whose
 * revisions say nothing about the objects.
 */
export async function markAnswer(
  context: ApiVerbContext,
  query: URLSearchParams,
  hasLeases: boolean,
): Promise<VerbHttpResponse> {
  const { client, clock, registry } = context
  const revision = readVersion(query.get('revision') ?? '')
  const times = await client.call(REVISION_AT, {}, { kind: 'read' }).catch(unlessUnimplemented)
  if (times === undefined && !hasLeases) throw pathNotFound()
  if (revision === 0) {
    return answer({ revision: await registry.latest(), time: times?.now ?? clock.wallTime() })
  }
  await checkKept(context, revision)
  const time = times && (await storedTime(context, revision, times.now))
  if (time !== undefined) return answer({ revision, time })
  return answer(hasLeases ? await lastRenewalAt(context, revision) : undefined)
}

function answer(mark: RevisionTimeMark | undefined): VerbHttpResponse {
  return {
    status: 200,
    type: 'application/json',
    pieces: [Buffer.from(JSON.stringify(mark ?? {}))],
  }
}

async function checkKept(
  { client, root, registry }: ApiVerbContext,
  revision: number,
): Promise<void> {
  await waitFor(registry, revision)
  await client.range(root, { revision, countOnly: true }).catch((error: unknown) => {
    throw isCompacted(error)
      ? new ApiError('Expired', `the revision ${revision} is compacted`)
      : error
  })
}

async function storedTime(
  { client }: ApiVerbContext,
  revision: number,
  now: number,
): Promise<number | undefined> {
  const asked = client.call(STAMPS, { writes: [{ revision }] }, { kind: 'read' })
  const time = (await asked.catch(unlessUnimplemented))?.stamps[0]?.time ?? 0
  return time > 0 && time <= now + AHEAD_MS_MAX ? time : undefined
}

async function lastRenewalAt(
  context: ApiVerbContext,
  revision: number,
): Promise<RevisionTimeMark | undefined> {
  const { objects } = await listObjects(context, {
    selection: { prefix: `${LEASES}${MARK_NAMESPACE}/`, labels: [], fields: [] },
    limit: 0,
    continued: '',
    resourceVersion: String(revision),
    match: 'Exact',
  })
  return lastRenewal(objects.map((stored) => stored.read() as unknown as Lease))
}
