// Reads what a rewind decides on.
import {
  ConfigMap,
  PersistentVolume,
  PersistentVolumeClaim,
  Secret,
} from '../../api/generated/core.ts'
import type { ObjectHistorySource, ObjectHistoryScope } from '../../api/history/index.ts'
import type { KubeObject, Resource } from '../../api/objects/resource.ts'
import { ApiRefusal } from '../../client/api-client.ts'
import { discoverKind, discoverResources, groupResource } from '../../client/discovery.ts'
import { hasStatus, selectionByName, type KubeClient } from '../../client/kube-client.ts'
import type { UserNamedObject } from '../../client/target.ts'
import { ignoring, NoPastError } from './api-history-source.ts'
import { volumeNameOf } from './decide.ts'
import { typeOf } from './declared.ts'
import { isGone, lostOwners } from './dependents.ts'
import { outOfReach } from './moment.ts'
import { ownersOf } from './owners.ts'
import type { PastAndLiveObject } from './step.ts'
import { assertInStore, type LatestRevisionReader } from './stores.ts'
import {
  belongsTo,
  isEphemeral,
  mayOwnData,
  STATEFUL_SET,
  type RewindStorageState,
} from './volumes.ts'

/** Records of what programs did, which no user declares. */
const RECORDS = new Set(['events.', 'events.events.k8s.io', 'leases.coordination.k8s.io'])

/** What a rewind never deletes, besides volumes. The plan shows what an owner does to those. */
const HOLDERS = [
  { apiVersion: 'snapshot.storage.k8s.io/v1', kind: 'VolumeSnapshot' },
  { apiVersion: 'snapshot.storage.k8s.io/v1', kind: 'VolumeSnapshotContent' },
  { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition' },
  { apiVersion: 'v1', kind: 'Node' },
]

/** Where a rewind reads the past and the present. */
export interface RewindSources {
  readonly client: KubeClient
  readonly past: ObjectHistorySource
  /** With it, a resource of another store is refused. */
  readonly latest?: LatestRevisionReader
}

/** The objects of a rewind. */
export interface GatheredRewindObjects {
  readonly pairs: readonly PastAndLiveObject[]
  /** The resources that were left out, by the reason. */
  readonly unread: ReadonlyMap<string, readonly string[]>
  /** The reasons that leave out resources which the past does hold. */
  readonly gaps?: ReadonlySet<string>
}

/** The objects of a resource at a revision and now. */
export async function pairsOf(
  { client, past, latest }: RewindSources,
  served: Resource,
  { namespace, name }: ObjectHistoryScope,
  revision: number,
): Promise<readonly PastAndLiveObject[]> {
  if (latest) await assertInStore(client, latest, served, { namespace, name })
  const then = await past.list(served, { namespace, name }, revision)
  if (then === undefined) throw await outOfReach(past, namespace, revision)
  // A backup has each object in the version that it was stored in.
  const resource = { ...served, apiVersion: then.items[0]?.apiVersion ?? served.apiVersion }
  const selection = name === undefined ? { namespace } : selectionByName({ namespace, name })
  const byName = (objects: readonly KubeObject[]) =>
    new Map(objects.map((object) => [object.metadata.name, object]))
  const old = byName(then.items)
  const now = byName((await client.list(resource, selection)).items)
  return [...new Set([...old.keys(), ...now.keys()])].map((name) => {
    return { resource, namespace, name, past: old.get(name), live: now.get(name) }
  })
}

/** One object, and the claims, Secrets and ConfigMaps that it had and has lost. */
export async function gatherObject(
  sources: RewindSources,
  target: UserNamedObject,
  revision: number,
): Promise<GatheredRewindObjects> {
  const pairs = [...(await pairsOf(sources, target.resource, target, revision))]
  const unread = new Map<string, readonly string[]>()
  const { namespace } = target
  const owner = pairs[0]?.past
  if (owner === undefined || namespace === undefined) return { pairs, unread }
  const isSame = owner.metadata.uid === pairs[0]?.live?.metadata.uid
  // A set also loses claims by scaling down.
  const ofSame = typeOf(owner) === STATEFUL_SET ? [PersistentVolumeClaim] : []
  const isLost = (pair: PastAndLiveObject): boolean =>
    pair.past !== undefined && belongsTo(owner, pair.past) && isGone(pair)
  for (const resource of isSame ? ofSame : [PersistentVolumeClaim, Secret, ConfigMap]) {
    try {
      pairs.push(...(await pairsOf(sources, resource, { namespace }, revision)).filter(isLost))
    } catch (error) {
      const why = reasonOf(error)
      // Other kinds rarely own any, and their users often may not list Secrets.
      if (!mayOwnData(owner)) continue
      unread.set(why, [...(unread.get(why) ?? []), resource.plural])
    }
  }
  return { pairs, unread }
}

/** A namespace and all that is or was in it, as far as the user may list it. */
export async function gatherNamespace(
  sources: RewindSources,
  { resource: own, name }: UserNamedObject,
  revision: number,
): Promise<GatheredRewindObjects> {
  const { resources, unavailable } = await discoverResources(sources.client.api)
  const unread = new Map(unavailable.length > 0 ? [['their API is down', unavailable]] : [])
  const inside = resources.filter(isContent)
  const results = await Promise.allSettled([
    pairsOf(sources, own, { name }, revision),
    ...inside.map((resource) => pairsOf(sources, resource, { namespace: name }, revision)),
  ])
  const [first] = results
  if (first.status === 'rejected' && results.every(({ status }) => status === 'rejected')) {
    throw first.reason
  }
  const gaps = new Set<string>()
  const pairs = results.flatMap((result, at) => {
    if (result.status === 'fulfilled') return result.value
    const why = reasonOf(result.reason)
    unread.set(why, [...(unread.get(why) ?? []), (inside[at - 1] ?? own).plural])
    if (!(result.reason instanceof NoPastError && result.reason.code === 'notKept')) gaps.add(why)
    return []
  })
  return { pairs, unread, gaps }
}

/** Whether users declare objects of this resource in a namespace. */
export function isContent(resource: Resource): boolean {
  return resource.isNamespaced && !RECORDS.has(groupResource(resource))
}

/** Why a resource is left out. Throws an error that is not about one resource alone. */
export function reasonOf(error: unknown): string {
  if (error instanceof NoPastError) return error.message
  if (hasStatus(error, 403)) return 'you may not list them'
  if (error instanceof ApiRefusal && error.status !== 401) return error.message
  throw error
}

/** The present objects with the kinds and names of the owners that deleted objects had. */
export async function gatherOwners(
  client: KubeClient,
  pairs: readonly PastAndLiveObject[],
): Promise<readonly KubeObject[]> {
  const orphans = pairs.flatMap((pair) =>
    pair.past && lostOwners(pair).length > 0 ? pair.past : [],
  )
  return (await ownersOf(client, orphans, false)).owners
}

/** The claims, volumes and snapshots that the writes to these objects may touch. */
export async function gatherStorage(
  client: KubeClient,
  pairs: readonly PastAndLiveObject[],
): Promise<RewindStorageState> {
  const risky = pairs.filter(({ resource, past, live }) => {
    return past === undefined || (live === undefined && typeOf(resource) === STATEFUL_SET)
  })
  // Without a namespace, an owner may have claims in all.
  const namespace = risky.find((one) => one.namespace)?.namespace
  const claims =
    risky.length === 0
      ? []
      : (await client.list(PersistentVolumeClaim, { namespace }).catch(ignoring(403)))?.items
  const lasting = (claims ?? []).filter((claim) => !isEphemeral(claim))
  const { holders, unlisted } =
    risky.length === 0 ? { holders: [], unlisted: [] } : await ownedHolders(client, namespace)
  const { owners, untraced } = await ownersOf(
    client,
    [...lasting, ...holders],
    namespace !== undefined,
  )
  const named = [...(claims ?? []), ...pairs.map(({ past }) => past)].map(volumeNameOf)
  const volumes = new Map<string, PersistentVolume | 'gone'>()
  for (const name of new Set(named.filter((one) => one !== undefined))) {
    await client
      .get(PersistentVolume, { name })
      .then((volume) => volumes.set(name, volume ?? 'gone'), ignoring(403))
  }
  const present = pairs.flatMap(({ live }) => live ?? [])
  return { claims, volumes, untraced, unlisted, owners: [...owners, ...holders, ...present] }
}

/** The objects of {@link HOLDERS} that an owner or a namespace would take along. */
async function ownedHolders(
  client: KubeClient,
  namespace: string | undefined,
): Promise<{ readonly holders: readonly KubeObject[]; readonly unlisted: readonly string[] }> {
  const holders: KubeObject[] = []
  const unlisted: string[] = []
  for (const { apiVersion, kind } of HOLDERS) {
    const resource = await discoverKind(client.api, apiVersion, kind)
    // An object in a namespace owns nothing outside it.
    if (resource === undefined || (namespace !== undefined && !resource.isNamespaced)) continue
    const list = await client.list(resource, { namespace }).catch(ignoring(403))
    if (list === undefined) unlisted.push(resource.plural)
    for (const { metadata } of list?.items ?? []) {
      const isOwned = resource.isNamespaced || metadata.ownerReferences !== undefined
      if (isOwned) holders.push({ apiVersion, kind, metadata })
    }
  }
  return { holders, unlisted }
}
