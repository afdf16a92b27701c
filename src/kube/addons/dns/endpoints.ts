import { familyOf } from '../../../base/net/addresses.ts'
import { Endpoints, Node, Service, type EndpointAddress } from '../../api/generated/core.ts'
import {
  GATEWAY_DNS,
  GATEWAY_ENDPOINTS,
  gatewayIn,
  isNodeDns,
  KUBE_DNS,
} from '../../api/objects/cluster-dns.ts'
import { isTrue } from '../../api/objects/conditions.ts'
import { isDeleting, keyOf, type KubeObject } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import { hasLabels } from '../../api/objects/selectors.ts'
import {
  defineSingleton,
  SINGLETON_KEY,
  watch,
  type Controller,
} from '../../client/runner/controller.ts'
import { create, remove, update } from '../../client/runner/writes.ts'

/**
 * Lists the ready nodes' servers as the endpoints of `kube-dns`, for other proxies and for tools
 * that look there. Keelson's proxy asks its own node. Endpoints that a user has made stay.
 */
export const dnsEndpoints: Controller = defineSingleton({
  name: 'dns-endpoints-controller',
  watches: [
    watch(Service, onOwnChange),
    watch(Endpoints, onOwnChange),
    watch(Node, (now, before) => (isSame(serverOf(now), serverOf(before)) ? [] : [SINGLETON_KEY])),
  ],
  plan(view) {
    const service = view.get(Service, KUBE_DNS)
    const current = view.get(Endpoints, KUBE_DNS)
    if (current !== undefined && !hasLabels(current.metadata.labels, GATEWAY_ENDPOINTS)) return {}
    if (service === undefined) return current ? { writes: [remove(Endpoints, current)] } : {}
    if (isDeleting(service) || !isNodeDns(service)) return {}
    const addresses = view
      .list(Node)
      .flatMap((node) => serverOf(node) ?? [])
      .toSorted((a, b) => (a.ip < b.ip ? -1 : 1))
    const ports = service.spec.ports
      ?.filter(({ port }) => port === 53)
      .map(({ name, port, protocol }) => ({ name, port, protocol }))
    const subsets = addresses.length > 0 && ports?.length ? [{ addresses, ports }] : undefined
    if (current === undefined) {
      const metadata = { ...KUBE_DNS, labels: { ...service.metadata.labels, ...GATEWAY_ENDPOINTS } }
      return { writes: [create(Endpoints, { metadata, subsets })] }
    }
    const isCurrent = isSame(subsets, current.subsets)
    return isCurrent ? {} : { writes: [update(Endpoints, { ...current, subsets })] }
  },
})

function onOwnChange(now: KubeObject | undefined, before: KubeObject | undefined): string[] {
  const object = now ?? before
  return object && keyOf(object.metadata) === keyOf(KUBE_DNS) ? [SINGLETON_KEY] : []
}

function serverOf(node: Node | undefined): EndpointAddress | undefined {
  if (node === undefined || !isTrue(node.status.conditions, 'Ready')) return undefined
  const { name, uid, annotations } = node.metadata
  const ip = (node.spec.podCIDRs ?? [])
    .flatMap((cidr) => gatewayIn(cidr) ?? [])
    .find((gateway) => familyOf(gateway) === annotations?.[GATEWAY_DNS])
  return ip === undefined
    ? undefined
    : { ip, nodeName: name, targetRef: { kind: 'Node', name, uid } }
}
