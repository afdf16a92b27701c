import { Namespace } from '../../api/generated/core.ts'
import { isDeleting, keyOf, keysOf, type ObjectName } from '../../api/objects/resource.ts'
import { hasSameLabels } from '../../api/objects/selectors.ts'
import type { KubeComponentDeps } from '../../client/cache/informers.ts'
import { httpTransport } from '../../client/http/http-transport.ts'
import {
  defineController,
  watch,
  type ReconcileContext,
  type Controller,
} from '../../client/runner/controller.ts'
import { task, type ControllerTask } from '../../client/runner/writes.ts'
import { accessIn, CREDENTIALS, credentialsName } from './credentials.ts'
import { MemberClusterLinks, type MemberClusterDialer } from './members/member-cluster-links.ts'
import { removal, type MemberClusterWrites } from './plan/changes.ts'
import { isBeingEmptied, planCluster } from './plan/cluster.ts'
import {
  planInventory,
  sparingUnknown,
  type FederationInventoryIdleTimes,
} from './plan/inventory.ts'
import {
  planPlacement,
  planRemoval,
  type FederationReconcilePlan,
  type FederationReconcileInput,
} from './plan/placement.ts'
import { MemberCluster, Placement } from './resources.ts'

type MemberClustersGetter = (deps: KubeComponentDeps) => MemberClusterLinks

/** The controllers of a hub. They share one link to each member. */
export function federationControllers(
  dial: MemberClusterDialer = httpTransport,
): readonly Controller[] {
  let members: MemberClusterLinks | undefined
  const membersOf: MemberClustersGetter = (deps) => (members ??= new MemberClusterLinks(deps, dial))
  return [clusterController(membersOf), placementController(membersOf)]
}

function clusterController(membersOf: MemberClustersGetter): Controller {
  return defineController<MemberCluster, FederationInventoryIdleTimes, MemberClusterLinks>({
    name: 'member-cluster-controller',
    for: MemberCluster,
    minIntervalMs: 100,
    watches: [
      watch(CREDENTIALS),
      watch(Namespace),
      watch(Placement, (now, before, { list }) =>
        now?.metadata.generation === before?.metadata.generation ? [] : keysOf(list(MemberCluster)),
      ),
    ],
    source: (deps, wake) => {
      const members = membersOf(deps)
      members.subscribe((cluster) => wake(cluster))
      return members
    },
    plan: (cluster, { observed: members, get, list, memory, now }) => {
      const { name } = cluster.metadata
      const { health, version, session } = members.get(name)
      const access = accessIn(get(CREDENTIALS, credentialsName(name)))
      const server = typeof access === 'string' ? undefined : access.url
      const placements = isBeingEmptied(cluster) ? session?.placements() : undefined
      const seen = health.state === 'Up' ? session?.entries() : undefined
      const { unusedSince, wakeAt, ...entries } = planInventory(
        cluster,
        list(Placement),
        seen,
        memory,
        now,
      )
      const facts = { ...entries, health, server, version, isEmpty: placements?.size === 0 }
      const { writes = [], ...rest } = planCluster(cluster, facts, now)
      const deletions = [...(placements ?? [])].flatMap((key) =>
        tasksOf(
          members,
          name,
          key,
          sparingUnknown(removal(members.observe(name, key).copies), key, cluster),
        ),
      )
      return { ...rest, writes: [deletions, ...writes], memory: unusedSince, wakeAt }
    },
  })
}

function placementController(membersOf: MemberClustersGetter): Controller {
  return defineController<Placement, never, MemberClusterLinks>({
    name: 'placement-controller',
    for: Placement,
    // A plan waits for its writes to members, and some of those may be slow.
    concurrency: 64,
    minIntervalMs: 100,
    watches: [
      watch(CREDENTIALS),
      watch(Namespace),
      watch(MemberCluster, (now, before, { list }) => {
        const isUnchanged = now && hasSameLabels(now, before) && !isDeleting(now)
        return isUnchanged && before ? [] : keysOf(list(Placement))
      }),
      watch(MemberCluster, newlyRecorded),
    ],
    source: (deps, wake) => wakeOnChanges(membersOf(deps), deps, wake),
    plan: (placement, context) =>
      carryOut(placement.metadata, context, (situation) =>
        isDeleting(placement) ? planRemoval(situation) : planPlacement(placement, situation),
      ),
    // No finalizer waits for a lost cluster: its copies name the Placement when it returns.
    planAbsent: (at, context) => ({ writes: carryOut(at, context, planRemoval).writes }),
  })
}

/** The Placements whose deletions may have waited for their entries in the inventory. */
function newlyRecorded(
  now: MemberCluster | undefined,
  before: MemberCluster | undefined,
): string[] {
  const known = new Set(before?.status?.inventory)
  const added = (now?.status?.inventory ?? []).filter((entry) => !known.has(entry))
  return added.map((entry) => entry.split('/', 2).join('/'))
}

function wakeOnChanges(
  members: MemberClusterLinks,
  deps: KubeComponentDeps,
  wake: (key: string) => void,
): MemberClusterLinks {
  const { informers } = deps
  const wakeAll = (cluster: string): void => {
    for (const { metadata } of informers.of(Placement).cache.list()) wake(keyOf(metadata))
    for (const key of members.get(cluster).session?.placements() ?? []) wake(key)
  }
  members.subscribe((cluster, key) => (key === undefined ? wakeAll(cluster) : wake(key)))
  for (const { metadata } of informers.of(MemberCluster).cache.list()) wakeAll(metadata.name)
  return members
}

function carryOut(
  at: ObjectName,
  { observed, get, list, now }: ReconcileContext,
  plan: (situation: FederationReconcileInput) => FederationReconcilePlan,
): Omit<FederationReconcilePlan, 'changes'> & { readonly writes: readonly ControllerTask[][] } {
  const members = observed as MemberClusterLinks
  const key = keyOf(at)
  const { changes, ...rest } = plan({
    hub: members.hub,
    clusters: list(MemberCluster),
    observe: (cluster) => members.observe(cluster, key),
    now,
  })
  const tasks = [...changes].flatMap(([name, some]) =>
    tasksOf(members, name, key, sparingUnknown(some, key, get(MemberCluster, { name }))),
  )
  return { ...rest, writes: [tasks] }
}

/** Even empty changes are applied, because that clears the last refusal. */
function tasksOf(
  members: MemberClusterLinks,
  cluster: string,
  key: string,
  changes: MemberClusterWrites,
): ControllerTask[] {
  const { session } = members.get(cluster)
  return session ? [task(`write ${key} to ${cluster}`, () => session.apply(key, changes))] : []
}
