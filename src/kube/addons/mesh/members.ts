// Which pods are in the mesh, and under which names.
import { createHash } from 'node:crypto'
import { Namespace, Pod } from '../../api/generated/core.ts'
import { hasMeshSidecar, MESH_MODE_LABEL } from '../../api/objects/mesh.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import { isDeleting, keyOf, oldestFirst } from '../../api/objects/resource.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'

/** A service account. All its pods share one certificate and one configuration. */
export interface MeshServiceAccount {
  readonly namespace: string
  readonly name: string
}

/** The end of every {@link serverName}. It tells a sidecar's handshake from an application's. */
export const SERVER_NAME_SUFFIX = '.mesh.keelson.internal'

/** A name of this length leaves room for a prefix in the name of a Secret, and for a DNS suffix. */
const NAME_MAX = 63

/** The running pods that have the sidecar, under '', their namespace and their account's key. */
export const MEMBERS: InformerIndex<Pod> = {
  resource: Pod,
  termsOf: (pod) => (isMember(pod) ? ['', pod.metadata.namespace, keyOf(accountOf(pod))] : []),
}

/** Whether a pod has a sidecar that runs or will run. */
export function isMember(pod: Pod | undefined): pod is Pod {
  return pod !== undefined && hasMeshSidecar(pod) && !isTerminal(pod)
}

/** The service account of a pod. */
export function accountOf({ metadata, spec }: Pod): MeshServiceAccount {
  return { namespace: metadata.namespace, name: spec.serviceAccountName ?? 'default' }
}

/** The value of a namespace's mesh label. */
export function modeOf(namespace: string, view: InformerCacheReader): string | undefined {
  return view.get(Namespace, { name: namespace })?.metadata.labels?.[MESH_MODE_LABEL]
}

/** Whether a namespace has the label, or still has pods from when it had. */
export function isInMesh(namespace: string, view: InformerCacheReader): boolean {
  return modeOf(namespace, view) !== undefined || view.find(MEMBERS, namespace).length > 0
}

/** The identity of an account. */
export function spiffeId({ namespace, name }: MeshServiceAccount): string {
  return `spiffe://cluster.local/ns/${namespace}/sa/${name}`
}

/** The same identity as a DNS name, which is what HAProxy can check in a server's certificate. */
export function serverName({ namespace, name }: MeshServiceAccount): string {
  return `${shortName(name)}.${namespace}${SERVER_NAME_SUFFIX}`
}

/** The name, or for a long one a hash that is longer than any name which is kept. */
export function shortName(name: string): string {
  if (name.length <= NAME_MAX) return name
  const hash = createHash('sha256').update(name).digest('hex')
  return `${hash.slice(0, 32)}.${hash.slice(32)}`
}

/** The keys of the accounts that have pods in the mesh, by default in any namespace. */
export function accountKeys(view: InformerCacheReader, namespace = ''): ReadonlySet<string> {
  return new Set(keysOfMembers(view.find(MEMBERS, namespace)))
}

/** The keys of the accounts of those of these pods that are in the mesh. */
export function keysOfMembers(pods: readonly (Pod | undefined)[]): readonly string[] {
  return pods.filter(isMember).map((pod) => keyOf(accountOf(pod)))
}

/**
 * The name in the certificate of each pod of the mesh, by its address; by default in any namespace.
 * A pod's status may still show an address that a newer pod has taken.
 */
export function podNames(view: InformerCacheReader, namespace = ''): ReadonlyMap<string, string> {
  const rank = (a: Pod, b: Pod): number =>
    Number(isDeleting(b)) - Number(isDeleting(a)) || oldestFirst(a, b)
  const entries = view
    .find(MEMBERS, namespace)
    .toSorted(rank)
    .flatMap((pod) => {
      const address = pod.status.podIP ?? ''
      return /^[\d.]+$/.test(address) ? [[address, serverName(accountOf(pod))] as const] : []
    })
  return new Map(entries)
}

/** What callers know of a pod. It is empty for one outside the mesh. */
export function traitsOf(pod: Pod | undefined): string {
  return isMember(pod) ? `${pod.metadata.uid} ${pod.status.podIP} ${isDeleting(pod)}` : ''
}
