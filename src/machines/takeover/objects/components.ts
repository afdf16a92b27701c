// The parts of k3s and kubeadm whose work Keelson does itself. Pure.
import { APIService } from '../../../kube/api/generated/apiregistration.ts'
import { DaemonSet, Deployment } from '../../../kube/api/generated/apps.ts'
import { Job } from '../../../kube/api/generated/batch.ts'
import { Lease } from '../../../kube/api/generated/coordination.ts'
import { Endpoints, Pod, Service } from '../../../kube/api/generated/core.ts'
import { EndpointSlice } from '../../../kube/api/generated/discovery.ts'
import { KUBE_DNS } from '../../../kube/api/objects/cluster-dns.ts'
import { MIRROR } from '../../../kube/api/objects/pods.ts'
import type { KubeObject } from '../../../kube/api/objects/resource.ts'
import { isA, type TakeoverDistribution } from './origin.ts'

const SYSTEM = 'kube-system'
/** The static pods of kubeadm's control plane, by their label `component`. */
export const CONTROL_PLANE: readonly string[] = [
  'etcd',
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
]
/** k3s gives this label to what it applies from its manifests folder, but not to Helm's objects. */
const K3S_APPLIED = 'objectset.rio.cattle.io/hash'
const K3S_LOAD_BALANCER = 'svccontroller.k3s.cattle.io/svcname'
/** Keelson's controllers would wait until these have expired. */
const LEADER_LEASE = /^(kube-controller-manager|kube-scheduler|apiserver-.*|k3s(-.*)?)$/

/** The objects that a takeover leaves out: the components, and all that they own. */
export function replacedIn(
  objects: readonly KubeObject[],
  from: TakeoverDistribution,
): ReadonlySet<KubeObject> {
  const isOwn = from === 'k3s' ? isOfK3s : isOfKubeadm
  const replaced = new Set(objects.filter((one) => isOfBoth(one) || isOwn(one)))
  for (let known = -1; known < replaced.size;) {
    known = replaced.size
    const uids = new Set([...replaced].map(({ metadata }) => metadata.uid))
    for (const one of objects) {
      if (one.metadata.ownerReferences?.some(({ uid }) => uids.has(uid))) replaced.add(one)
    }
  }
  return replaced
}

function isOfBoth(object: KubeObject): boolean {
  const { namespace, name, labels } = object.metadata
  if (namespace !== SYSTEM) return false
  if (isA(Lease, object)) return LEADER_LEASE.test(name)
  if (isA(Endpoints, object)) return name === KUBE_DNS.name
  if (isA(EndpointSlice, object)) return labels?.['kubernetes.io/service-name'] === KUBE_DNS.name
  return isA(Deployment, object) && name === 'coredns'
}

function isOfK3s(object: KubeObject): boolean {
  const { namespace, name, labels = {}, ownerReferences = [] } = object.metadata
  if (isA(DaemonSet, object)) return K3S_LOAD_BALANCER in labels
  if (isA(Job, object)) return ownerReferences.some(({ kind }) => kind === 'HelmChart')
  if (!(K3S_APPLIED in labels)) return false
  if (isA(APIService, object)) return name === 'v1beta1.metrics.k8s.io'
  if (namespace !== SYSTEM) return false
  if (isA(Service, object) || isA(Endpoints, object)) return name === 'metrics-server'
  return isA(Deployment, object) && ['metrics-server', 'local-path-provisioner'].includes(name)
}

function isOfKubeadm(object: KubeObject): boolean {
  const { namespace, name, labels, annotations = {} } = object.metadata
  if (isA(DaemonSet, object)) {
    return name.startsWith('kube-flannel') || (namespace === SYSTEM && name === 'kube-proxy')
  }
  const isMirror = isA(Pod, object) && namespace === SYSTEM && MIRROR in annotations
  return isMirror && CONTROL_PLANE.includes(labels?.['component'] ?? '')
}
