import { ControllerRevision, ReplicaSet } from '../../../../kube/api/generated/apps.ts'
import { Job } from '../../../../kube/api/generated/batch.ts'
import { ConfigMap, PersistentVolumeClaim } from '../../../../kube/api/generated/core.ts'
import { Pod, Service } from '../../../../kube/api/generated/core.ts'
import { EndpointSlice } from '../../../../kube/api/generated/discovery.ts'
import type { KubeObject, Resource } from '../../../../kube/api/objects/resource.ts'
import { WORKLOAD_KINDS } from './kinds.ts'

/** The kinds that the objects of a built-in kind own, directly or not. */
const OWNED: ReadonlyMap<string, readonly Resource[]> = new Map<string, readonly Resource[]>([
  ['Deployment', [ReplicaSet, Pod]],
  ['ReplicaSet', [Pod]],
  ['ReplicationController', [Pod]],
  ['StatefulSet', [Pod, ControllerRevision, PersistentVolumeClaim]],
  ['DaemonSet', [Pod, ControllerRevision]],
  ['CronJob', [Job, Pod]],
  ['Job', [Pod]],
  ['Service', [EndpointSlice]],
])

const OWNERS: readonly Resource[] = [...WORKLOAD_KINDS, ReplicaSet, Service]

/** The kinds that operators commonly create. Secrets are left out: a list would load them. */
const OPERATED: readonly Resource[] = [...OWNERS, Pod, ConfigMap, PersistentVolumeClaim]

/** The kinds among which to look for what an object owns. The API has no index by owner. */
export function ownedKindsOf({ apiVersion, kind }: KubeObject): readonly Resource[] {
  const isBuiltIn = /^([a-z]+\/|[a-z.]+\.k8s\.io\/)?v\w+$/.test(apiVersion)
  return isBuiltIn ? (OWNED.get(kind) ?? []) : OPERATED
}

/** The kinds among which to look for an object's owners, and for theirs. */
export function ownerKindsOf({ metadata: { ownerReferences = [] } }: KubeObject): Resource[] {
  const named = new Set(ownerReferences.map(({ kind }) => kind))
  return OWNERS.filter(
    ({ kind }) => named.has(kind) || OWNED.get(kind)?.some((owned) => named.has(owned.kind)),
  )
}
