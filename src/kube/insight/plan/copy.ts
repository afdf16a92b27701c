import { CustomResourceDefinition } from '../../api/generated/apiextensions.ts'
import { Namespace, Node, PersistentVolume, Pod, Secret } from '../../api/generated/core.ts'
import { StorageClass } from '../../api/generated/storage.ts'
import { objectsOf, textsOf } from '../../api/json.ts'
import { builtInKinds } from '../../api/kinds.ts'
import type { KubeObject, Resource } from '../../api/objects/resource.ts'
import { ApiRefusal } from '../../client/api-client.ts'
import { discoverResources, groupResource } from '../../client/discovery.ts'
import { inTurns } from '../../client/in-turns.ts'
import {
  collectionPath,
  hasStatus,
  type KubeClient,
  type KubeListSelection,
} from '../../client/kube-client.ts'

/** The objects of one resource. */
export interface PlanCopiedResourceObjects {
  readonly resource: Resource
  readonly objects: readonly KubeObject[]
  /** Where it could be listed, if that was tried namespace by namespace. */
  readonly namespaces?: readonly string[]
}

/** A cluster's objects, as far as the user may read them. */
export interface PlanClusterObjectsCopy {
  readonly parts: readonly PlanCopiedResourceObjects[]
  /** The resources that could not be listed anywhere, by {@link groupResource}. */
  readonly unread: ReadonlySet<string>
  /** Those that could be listed only in some namespaces. */
  readonly partial: ReadonlySet<string>
  /** The namespaces that the change touches. */
  readonly own: readonly string[]
  /** The resources that the cluster serves and the copy leaves out. */
  readonly skipped: readonly Resource[]
  /** Whether the sandbox also starts the pending pods that have a node already. */
  readonly restartsPods?: boolean
}

/** No outcome depends on these, and they are many or would make the sandbox call a server. */
const SKIPPED = new Set([
  'events.',
  'events.events.k8s.io',
  'endpoints.',
  'endpointslices.discovery.k8s.io',
  'leases.coordination.k8s.io',
  'ipaddresses.networking.k8s.io',
  'servicecidrs.networking.k8s.io',
  'apiservices.apiregistration.k8s.io',
  'flowschemas.flowcontrol.apiserver.k8s.io',
  'prioritylevelconfigurations.flowcontrol.apiserver.k8s.io',
  'certificatesigningrequests.certificates.k8s.io',
])

/** Whether the sandbox leaves out a resource, although it could serve it. */
export function isSkipped(resource: Resource): boolean {
  return SKIPPED.has(groupResource(resource))
}

/**
 * Lists the kinds that Keelson knows and the custom resources. What the user may not list
 * everywhere is listed in the namespaces `own`, which the change touches.
 */
export async function copyCluster(
  real: KubeClient,
  own: readonly string[],
): Promise<PlanClusterObjectsCopy> {
  const unread = new Set<string>()
  const partial = new Set<string>()
  const read = async (resource: Resource): Promise<PlanCopiedResourceObjects> => {
    const everywhere = await listed(real, resource)
    if (everywhere !== undefined) return { resource, objects: everywhere }
    const namespaces = resource.isNamespaced ? own : []
    const lists = await inTurns(namespaces, (namespace) => listed(real, resource, { namespace }))
    ;(lists.some(Boolean) ? partial : unread).add(groupResource(resource))
    return {
      resource,
      objects: lists.flatMap((list) => list ?? []),
      namespaces: namespaces.filter((_, at) => lists[at]),
    }
  }
  const { resources } = await discoverResources(real.api)
  const served = resources.filter((one) => !isSkipped(one))
  const builtIn = served.filter((one) => isBuiltIn(one) && groupResource(one) !== 'secrets.')
  const parts = await inTurns(builtIn, read)
  if (unread.has('pods.')) throw new Error(`you may not list pods in ${own.join(', ')}`)
  const defined = new Set(objectsIn(parts, CustomResourceDefinition).map(nameOf))
  const custom = served.filter((one) => !isBuiltIn(one) && defined.has(groupResource(one)))
  const known = objectsIn(parts, Namespace).map(nameOf)
  const namespaces = unread.has('namespaces.') ? await ownNamespaces(real, own) : []
  const names = [...known, ...namespaces.map(nameOf)]
  const secrets = await inTurns(names, (one) => secretsIn(real, { namespace: one }))
  if (secrets.includes(undefined)) (secrets.some(Boolean) ? partial : unread).add('secrets.')
  parts.push(
    ...(await inTurns(custom, read)),
    { resource: Namespace, objects: namespaces },
    {
      resource: Secret,
      objects: secrets.flatMap((list) => list ?? []),
      namespaces: names.filter((_, at) => secrets[at]),
    },
  )
  return { parts, unread, partial, own, skipped: resources.filter(isSkipped) }
}

/** The copied objects of a resource. */
export function objectsIn<Type extends KubeObject>(
  parts: readonly PlanCopiedResourceObjects[],
  wanted: Resource<Type>,
): readonly Type[] {
  const found = parts.filter(({ resource }) => groupResource(resource) === groupResource(wanted))
  return found.flatMap(({ objects }) => objects as readonly Type[])
}

/** Whether the copy has all that the scheduler needs to tell where a pod fits. */
export function canSchedule({ unread }: PlanClusterObjectsCopy): boolean {
  return ![Node, PersistentVolume, StorageClass].some((one) => unread.has(groupResource(one)))
}

function isBuiltIn({ apiVersion, plural }: Resource): boolean {
  return builtInKinds().some((kind) => kind.apiVersion === apiVersion && kind.plural === plural)
}

/** Undefined if the server refuses. Only pods are indispensable. */
export async function listed(
  real: KubeClient,
  resource: Resource,
  selection: KubeListSelection = {},
): Promise<readonly KubeObject[] | undefined> {
  try {
    return (await real.list(resource, selection)).items
  } catch (error) {
    const isOptional = error instanceof ApiRefusal && resource.kind !== Pod.kind
    if (hasStatus(error, 403) || isOptional) return undefined
    throw error
  }
}

/** A namespace that the user may not even get is taken to exist, without labels. */
async function ownNamespaces(real: KubeClient, own: readonly string[]): Promise<KubeObject[]> {
  const found = await inTurns(own, (name) =>
    real.get(Namespace, { name }).catch((error: unknown) => {
      if (!hasStatus(error, 403)) throw error
      return { ...standIn(Namespace, undefined, name), spec: { finalizers: ['kubernetes'] } }
    }),
  )
  return found.flatMap((namespace) => namespace ?? [])
}

/** A table's rows do not name their namespace, so each namespace takes a request. */
export async function secretsIn(
  real: KubeClient,
  selection: KubeListSelection,
): Promise<KubeObject[] | undefined> {
  try {
    const { rows } = await real.api.call('GET', collectionPath(Secret, selection))
    return objectsOf(rows).map(({ cells }) => {
      const [name = '', type] = textsOf(cells)
      return { ...standIn(Secret, selection.namespace, name), type }
    })
  } catch (error) {
    if (error instanceof ApiRefusal) return undefined
    throw error
  }
}

function standIn(resource: Resource, namespace: string | undefined, name: string): KubeObject {
  const { apiVersion, kind } = resource
  const stored = { resourceVersion: '', creationTimestamp: '1970-01-01T00:00:00Z' }
  const metadata = { ...stored, ...(namespace && { namespace }), name, uid: crypto.randomUUID() }
  return { apiVersion, kind, metadata }
}

function nameOf({ metadata }: KubeObject): string {
  return metadata.name
}
