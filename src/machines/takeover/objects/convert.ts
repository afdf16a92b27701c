// From the objects of k3s or kubeadm to those with which Keelson starts. Pure.
import { Node, Service, type PersistentVolume } from '../../../kube/api/generated/core.ts'
import { StorageClass } from '../../../kube/api/generated/storage.ts'
import { wantsBalancer } from '../../../kube/api/objects/cloud.ts'
import { KUBE_DNS } from '../../../kube/api/objects/cluster-dns.ts'
import { LOCAL_DRIVER, NODE_KEY } from '../../../kube/api/objects/local-volumes.ts'
import { isDeleting, keyOf, type KubeObject } from '../../../kube/api/objects/resource.ts'
import { replacedIn } from './components.ts'
import {
  asLocalVolume,
  folderVolumesIn,
  LOCAL_PATH,
  movable,
  type TakeoverFolderVolume,
} from './folder-volumes.ts'
import { allOf, isA, type TakeoverDistribution } from './origin.ts'

/** Only k3s removes these. A cloud's own controller puts the last one back when it starts. */
const K3S_FINALIZERS = new Set([
  'wrangler.cattle.io/node',
  'wrangler.cattle.io/managed-etcd-controller',
  'wrangler.cattle.io/managed-etcd-snapshots-controller',
  'svccontroller.k3s.cattle.io/daemonset',
  'service.kubernetes.io/load-balancer-cleanup',
])

/** What becomes of a cluster's objects. One that neither field has stays as it is. */
export interface TakeoverObjectConversion {
  readonly removed: ReadonlySet<KubeObject>
  readonly changed: ReadonlyMap<KubeObject, KubeObject>
  /** The volumes whose folders must be moved before Keelson starts their pods. */
  readonly volumes: readonly TakeoverFolderVolume[]
}

/** `adopts` chooses the folder volumes that become Keelson's, if its driver can have them. */
export function convert(
  objects: readonly KubeObject[],
  from: TakeoverDistribution,
  adopts: (volume: PersistentVolume) => boolean,
): TakeoverObjectConversion {
  const removed = new Set(replacedIn(objects, from))
  const changed = new Map<KubeObject, KubeObject>()
  const volumes: TakeoverFolderVolume[] = []
  for (const volume of folderVolumesIn(objects).filter(adopts)) {
    const folder = movable(volume, objects)
    if (typeof folder === 'string') continue
    volumes.push(folder)
    changed.set(volume, asLocalVolume(volume, folder))
  }
  const nodes = allOf(objects, Node)
  for (const node of nodes) changed.set(node, convertNode(node))
  const hasProvisioner = objects.some((one) => {
    return (
      one.kind === 'Deployment' &&
      one.metadata.name === 'local-path-provisioner' &&
      !removed.has(one)
    )
  })
  for (const object of objects) {
    if (removed.has(object)) continue
    const next = isA(Service, object)
      ? convertService(object, from === 'k3s' ? nodes : [])
      : isA(StorageClass, object) && !hasProvisioner
        ? convertClass(object)
        : undefined
    if (next !== undefined) changed.set(object, next)
    const freed = from === 'k3s' ? withoutK3sFinalizers(changed.get(object) ?? object) : undefined
    if (freed === undefined) continue
    // Its deletion has waited only for k3s.
    if (isDeleting(freed) && freed.metadata.finalizers === undefined) removed.add(object)
    else changed.set(object, freed)
  }
  return { removed, changed, volumes }
}

/** The objects after a conversion. */
export function converted(
  objects: readonly KubeObject[],
  { removed, changed }: TakeoverObjectConversion,
): readonly KubeObject[] {
  return objects.filter((one) => !removed.has(one)).map((one) => changed.get(one) ?? one)
}

/** Undefined if the object has none of them. */
function withoutK3sFinalizers(object: KubeObject): KubeObject | undefined {
  const { finalizers = [], ...metadata } = object.metadata
  const kept = finalizers.filter((one) => !K3S_FINALIZERS.has(one))
  if (kept.length === finalizers.length) return undefined
  return { ...object, metadata: { ...metadata, ...(kept.length > 0 && { finalizers: kept }) } }
}

/** A `providerID` would say that a cloud deletes the Node, so a deletion would revoke nothing. */
function convertNode(node: Node): Node {
  const { metadata } = node
  const { providerID, ...spec } = node.spec
  return {
    ...node,
    metadata: { ...metadata, labels: { ...metadata.labels, [NODE_KEY]: metadata.name } },
    spec: providerID?.startsWith('k3s://') ? spec : node.spec,
  }
}

/** `balancingNodes` are those at whose addresses the old cluster may have served the Service. */
function convertService(service: Service, balancingNodes: readonly Node[]): Service | undefined {
  if (keyOf(service.metadata) === keyOf(KUBE_DNS)) {
    // Without a selector, the Service leads to the DNS server of each node.
    const { selector: _, ...spec } = service.spec
    return { ...service, spec: { ...spec, ports: spec.ports?.filter(({ port }) => port === 53) } }
  }
  const addresses = balancingNodes
    .flatMap(({ status }) => status.addresses ?? [])
    .map(({ address }) => address)
  const isAtNodes = service.status.loadBalancer.ingress?.some(({ ip }) =>
    addresses.includes(ip ?? ''),
  )
  if (!wantsBalancer(service) || !isAtNodes) return undefined
  // Keelson's provider leaves a Service alone that has an address from another.
  return { ...service, status: { ...service.status, loadBalancer: {} } }
}

function convertClass(storageClass: StorageClass): StorageClass | undefined {
  if (storageClass.provisioner !== LOCAL_PATH) return undefined
  const { parameters: _, ...others } = storageClass
  return { ...others, provisioner: LOCAL_DRIVER, allowVolumeExpansion: true }
}
