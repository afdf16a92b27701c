// These pure checks find where a takeover would change who can reach the API or the pods.
import { listText } from '../../../base/index.ts'
import { ConfigMap, Node, Service } from '../../../kube/api/generated/core.ts'
import { NetworkPolicy } from '../../../kube/api/generated/networking.ts'
import { ClusterRoleBinding, RoleBinding } from '../../../kube/api/generated/rbac.ts'
import { keyOf, type KubeObject } from '../../../kube/api/objects/resource.ts'
import { verdictsOf } from '../../../kube/health/finding.ts'
import { TUNNELS } from '../../../kube/network/pod-network/backends.ts'
import { allOf, type TakeoverDistribution } from './origin.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'

const BALANCER_LABEL = /^svccontroller\.k3s\.cattle\.io\/(enablelb|lbpool)$/
const ENCRYPTING_BACKEND = /"Type"\s*:\s*"(wireguard|ipsec)"/i
const ANONYMOUS = new Set(['system:anonymous', 'system:unauthenticated'])
/** It grants only the version and the health checks. */
const PUBLIC_ROLE = 'system:public-info-viewer'

const { warning, failure } = verdictsOf('access')

export function judgeGuards(
  objects: readonly KubeObject[],
  from: TakeoverDistribution,
): readonly HealthFinding[] {
  const { vxlan, wireguard } = TUNNELS
  const ports = warning(
    'TunnelPortsDiffer',
    `Where nodes need a tunnel, Keelson uses UDP ${vxlan.port}, or ${wireguard.port} with WireGuard, and not flannel's ports.`,
    'open that port between the machines, in each firewall and security group',
  )
  return [
    ...(allOf(objects, Node).length > 1 ? [ports] : []),
    ...(from === 'k3s' ? ofK3s(objects) : ofKubeadm(objects)).flatMap((one) => one || []),
  ]
}

function ofK3s(objects: readonly KubeObject[]): readonly (HealthFinding | '')[] {
  const limited = namesOf(
    [...allOf(objects, Node), ...allOf(objects, Service)].filter(({ metadata }) => {
      return Object.keys(metadata.labels ?? {}).some((key) => BALANCER_LABEL.test(key))
    }),
  )
  const open = namesOf(
    [...allOf(objects, ClusterRoleBinding), ...allOf(objects, RoleBinding)].filter(
      ({ roleRef, subjects = [] }) =>
        roleRef.name !== PUBLIC_ROLE && subjects.some(({ name }) => ANONYMOUS.has(name)),
    ),
  )
  return [
    limited &&
      failure(
        'GuardIgnored',
        `Keelson serves load balancers at every node, despite ServiceLB's labels on ${limited}.`,
        'close those ports in the firewalls of the other nodes, and pass --force',
      ),
    open &&
      failure(
        'GuardIgnored',
        `k3s refuses anonymous requests, and on Keelson these bindings give them rights: ${open}.`,
        'delete the bindings, or pass --force if you want that',
      ),
  ]
}

function ofKubeadm(objects: readonly KubeObject[]): readonly (HealthFinding | '' | false)[] {
  const policies = namesOf(allOf(objects, NetworkPolicy))
  const isEncrypted = allOf(objects, ConfigMap).some(({ metadata, data }) => {
    return (
      metadata.name === 'kube-flannel-cfg' && ENCRYPTING_BACKEND.test(data?.['net-conf.json'] ?? '')
    )
  })
  return [
    isEncrypted &&
      failure(
        'GuardIgnored',
        "flannel encrypts the traffic of pods, and Keelson's default network does not.",
        'pass --pod-network wireguard and --force',
      ),
    policies &&
      failure(
        'PoliciesEnforced',
        `flannel ignores NetworkPolicies, and Keelson will enforce them: ${policies}.`,
        'delete those that would cut off your pods, and pass --force',
      ),
  ]
}

function namesOf(objects: readonly KubeObject[]): string {
  return listText(objects.map(({ metadata }) => keyOf(metadata)))
}
