import { Node, Pod, type PodSpec } from '../../../src/kube/api/generated/core.ts'
import type { Draft } from '../../../src/kube/api/objects/resource.ts'
import type { Labels } from '../../../src/kube/api/objects/selectors.ts'
import { stored } from '../controllers/plan-rig.ts'

export const HOST = 'kubernetes.io/hostname'
export const ZONE = 'topology.kubernetes.io/zone'

type NodeOptions = Draft<Node['spec']> & { labels?: Labels; has?: Labels }
export type PodOptions = Draft<PodSpec> & { cpu?: string; labels?: Labels; namespace?: string }

/** A node with 2 CPUs. */
export function node(name: string, { labels, has, ...spec }: NodeOptions = {}): Node {
  const allocatable = { cpu: '2', memory: '4Gi', pods: '110', ...has }
  const metadata = { name, labels: { [HOST]: name, ...labels } }
  return stored(Node, { metadata, spec, status: { allocatable, capacity: allocatable } })
}

/** A pod with one container. */
export function pod(name: string, options: PodOptions = {}): Pod {
  const { cpu, labels, namespace = 'default', ...spec } = options
  const containers = [{ name: 'c', image: 'web', resources: { requests: { cpu } } }]
  return stored(Pod, { metadata: { name, namespace, labels }, spec: { containers, ...spec } })
}
