// What the objects of a cluster say about the distribution that runs it. Pure.
import { isTexts, unlessThrown } from '../../../base/index.ts'
import { readYaml } from '../../../base/yaml/index.ts'
import { ConfigMap, Node, Service } from '../../../kube/api/generated/core.ts'
import { ServiceCIDR } from '../../../kube/api/generated/networking.ts'
import { partOf, textIn } from '../../../kube/api/json.ts'
import { keyOf, type KubeObject, type Resource } from '../../../kube/api/objects/resource.ts'
import { contains, parseClusterCidr, parseSubnet } from '../../../kube/network/subnets.ts'
import { KUBELET_DIR } from '../../../kube/node/volumes/paths.ts'
import type { JsonObject } from '../../../proto/index.ts'
import type { ClusterCidrRanges } from '../../layout/ranges.ts'
import { K3S } from '../../../kube/control-plane/like-k3s/index.ts'

/** The distributions that Keelson can take over. */
export type TakeoverDistribution = 'k3s' | 'kubeadm'

const K3S_RANGES: ClusterCidrRanges = { pods: '10.42.0.0/16', services: '10.43.0.0/16' }
const K3S_API_ADDRESS = '10.43.0.1'
/** A JSON list of k3s's arguments, with those from its config file. */
const K3S_ARGS = 'k3s.io/node-args'

/** Whether an object is of a resource. */
export function isA<Type extends KubeObject>(
  resource: Resource<Type>,
  object: KubeObject,
): object is Type {
  return object.kind === resource.kind && object.apiVersion === resource.apiVersion
}

/** The objects of a resource. */
export function allOf<Type extends KubeObject>(
  objects: readonly KubeObject[],
  resource: Resource<Type>,
): readonly Type[] {
  return objects.filter((one) => isA(resource, one))
}

/** The object of a resource with this `namespace/name`. */
export function oneOf<Type extends KubeObject>(
  objects: readonly KubeObject[],
  resource: Resource<Type>,
  key: string,
): Type | undefined {
  return allOf(objects, resource).find(({ metadata }) => keyOf(metadata) === key)
}

/** Undefined for a cluster of any other origin. */
export function distributionOf(objects: readonly KubeObject[]): TakeoverDistribution | undefined {
  const isOfK3s = ({ metadata, spec }: Node): boolean =>
    metadata.annotations?.[K3S_ARGS] !== undefined || spec.providerID?.startsWith('k3s://') === true
  if (allOf(objects, Node).some(isOfK3s)) return 'k3s'
  return oneOf(objects, ConfigMap, 'kube-system/kubeadm-config') && 'kubeadm'
}

/** The ranges of pods and Services, as far as the objects show them. */
export function rangesIn(
  objects: readonly KubeObject[],
  from: TakeoverDistribution,
): Partial<ClusterCidrRanges> {
  const { pods, services } = from === 'k3s' ? k3sRanges(objects) : kubeadmRanges(objects)
  const served = oneOf(objects, ServiceCIDR, 'kubernetes')?.spec.cidrs?.join() ?? services
  return { ...(pods && { pods }), ...(served && { services: served }) }
}

function kubeadmRanges(objects: readonly KubeObject[]): Record<keyof ClusterCidrRanges, string> {
  const text = oneOf(objects, ConfigMap, 'kube-system/kubeadm-config')?.data?.[
    'ClusterConfiguration'
  ]
  const config = unlessThrown(() => readYaml(text ?? '') as JsonObject | null) ?? {}
  const networking = partOf(config, 'networking')
  return { pods: textIn(networking, 'podSubnet'), services: textIn(networking, 'serviceSubnet') }
}

/** The folders that `k3s-uninstall.sh` or `kubeadm reset` deletes. */
export function uninstalledDirsOf(
  from: TakeoverDistribution,
  k3sDataDir?: string,
): readonly string[] {
  if (from === 'kubeadm') return [KUBELET_DIR, '/etc/kubernetes', '/var/lib/etcd']
  return [...K3S.uninstalledDirs, ...(k3sDataDir === undefined ? [] : [k3sDataDir])]
}

/** The value of a flag of k3s, as its nodes report it. */
export function k3sFlagIn(objects: readonly KubeObject[], flag: string): string | undefined {
  const args = allOf(objects, Node).flatMap(({ metadata }) => {
    const list = unlessThrown((): unknown => JSON.parse(metadata.annotations?.[K3S_ARGS] ?? ''))
    return isTexts(list) ? list : []
  })
  return args.includes(flag) ? args[args.lastIndexOf(flag) + 1] : undefined
}

/** A default counts only if the addresses in use confirm it. */
function k3sRanges(
  objects: readonly KubeObject[],
): Record<keyof ClusterCidrRanges, string | undefined> {
  const nodes = allOf(objects, Node)
  const hasDefaultPods = nodes
    .flatMap(({ spec }) => parseSubnet(spec.podCIDR ?? '') ?? [])
    .every((subnet) => contains(parseClusterCidr(K3S_RANGES.pods), subnet))
  const api = oneOf(objects, Service, 'default/kubernetes')?.spec.clusterIP
  return {
    pods: k3sFlagIn(objects, '--cluster-cidr') ?? (hasDefaultPods ? K3S_RANGES.pods : undefined),
    services:
      k3sFlagIn(objects, '--service-cidr') ??
      (api === K3S_API_ADDRESS ? K3S_RANGES.services : undefined),
  }
}
