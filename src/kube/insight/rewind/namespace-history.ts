import { firstRevision, type ObjectHistorySource } from '../../api/history/index.ts'
import type { KubeObject, Resource } from '../../api/objects/resource.ts'
import { discoverResources } from '../../client/discovery.ts'
import type { UserNamedObject } from '../../client/target.ts'
import { ApiHistorySource } from './api-history-source.ts'
import { isRewindable } from './decide.ts'
import { isContent, reasonOf, type RewindSources } from './gather.ts'
import { writesTo, type ObjectHistoryEntry } from './history.ts'
import { labelOf } from './step.ts'

/** At how many revisions each kind is listed, to find the objects that are gone. */
const SAMPLES = 8

/** The writes to one object. They are read only when their turn comes, since each is a request. */
interface ObjectWriteCursor {
  readonly object: string
  readonly writes: AsyncIterator<ObjectHistoryEntry, void> | Iterator<ObjectHistoryEntry, void>
  /** No write that is still to come is later. */
  readonly bound: number
  readonly next?: ObjectHistoryEntry
}

/** Yields the writes to a namespace and to what users declared in it, the newest first. */
export async function* writesIn(
  { client, past }: RewindSources,
  target: UserNamedObject,
  onUnread: (text: string) => void,
): AsyncGenerator<ObjectHistoryEntry, void, void> {
  const own: ObjectHistoryEntry[] = []
  for await (const write of writesTo(past, target.resource, target)) own.push(write)
  if (own.length === 0) return
  const revisions = await samplesOf(past, target, own)
  const { resources } = await discoverResources(client.api)
  const inside = await Promise.all(
    resources.filter(isContent).map((resource) =>
      trailsOf(past, resource, target.name, revisions).catch((error: unknown) => {
        onUnread(`${resource.plural}: ${reasonOf(error)}`)
        return []
      }),
    ),
  )
  const trails: ObjectWriteCursor[] = [
    { object: labelOf(target), writes: own.values(), bound: Infinity },
    ...inside.flat(),
  ]
  for (;;) {
    const trail = trails.sort((a, b) => a.bound - b.bound).pop()
    if (trail === undefined) return
    if (trail.next !== undefined) yield { ...trail.next, object: trail.object }
    const { value: next } = await trail.writes.next()
    if (next) trails.push({ ...trail, next, bound: next.revision })
  }
}

/** Revisions over the part of a namespace's life that is kept, in order. */
async function samplesOf(
  past: ObjectHistorySource,
  target: UserNamedObject,
  own: readonly ObjectHistoryEntry[],
): Promise<readonly number[]> {
  const { resource } = target
  const [last] = own
  const end = (last?.type === 'deleted' ? last : await past.list(resource, target))?.revision ?? 0
  const isKept = async (at: number): Promise<boolean> =>
    (await past.list(resource, target, at)) !== undefined
  const start = await firstRevision(own.at(-1)?.revision ?? end, end, isKept)
  const even = Array.from(
    { length: SAMPLES },
    (_, at) => start + Math.round(((end - start) * at) / (SAMPLES - 1)),
  )
  const emptied = own.filter(({ fields }) =>
    fields.some(({ path }) => path === 'metadata.deletionTimestamp'),
  )
  return [...new Set([...even, ...emptied.map(({ revision }) => revision)])].toSorted(
    (a, b) => a - b,
  )
}

async function trailsOf(
  past: ObjectHistorySource,
  resource: Resource,
  namespace: string,
  revisions: readonly number[],
): Promise<readonly ObjectWriteCursor[]> {
  const trails = new Map<string, ObjectWriteCursor>()
  const note = (object: KubeObject, bound: number, writes: ObjectWriteCursor['writes']): void => {
    const { uid, name } = object.metadata
    if (isRewindable(object))
      trails.set(uid, { object: labelOf({ resource, name }), bound, writes })
  }
  for (const [at, revision] of revisions.entries()) {
    const later = revisions[at + 1]
    for (const one of (await past.list(resource, { namespace }, revision))?.items ?? []) {
      // A later sample that still has the object replaces this trail.
      if (later !== undefined) note(one, later, fromDeletion(past, resource, one, revision, later))
      else note(one, versionOf(one), writesTo(past, resource, one.metadata, revision))
    }
  }
  const recent =
    past instanceof ApiHistorySource
      ? await past.deleted(resource, { namespace }, revisions[0])
      : []
  for (const one of recent) {
    const revision = versionOf(one)
    note(one, revision, fromDeletion(past, resource, one, revision, revision))
  }
  return [...trails.values()]
}

/** The writes to an object that was deleted between two revisions. */
async function* fromDeletion(
  past: ObjectHistorySource,
  resource: Resource,
  { metadata }: KubeObject,
  low: number,
  high: number,
): AsyncGenerator<ObjectHistoryEntry, void, void> {
  const revision = await firstRevision(
    low,
    high,
    async (at) =>
      (await past.list(resource, metadata, at))?.items[0]?.metadata.uid !== metadata.uid,
  )
  const knowing: ObjectHistorySource = {
    list: past.list.bind(past),
    mark: past.mark.bind(past),
    deletions: async () => [revision],
  }
  yield* writesTo(knowing, resource, metadata, revision)
}

function versionOf({ metadata }: KubeObject): number {
  return Number(metadata.resourceVersion)
}
