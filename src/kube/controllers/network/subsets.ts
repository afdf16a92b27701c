import type {
  EndpointAddress,
  EndpointPort,
  EndpointSubset,
  Pod,
  Service,
} from '../../api/generated/core.ts'
import { isReady } from '../../api/objects/pods.ts'
import { compareText, isDeleting } from '../../api/objects/resource.ts'
import { addressOf, familiesOf, portsKey, portsOf } from './backend.ts'
import type { BuiltInComponentEndpoint } from './components.ts'

/** The most addresses in one Endpoints object. Only slices hold more. */
const ADDRESSES_MAX = 1000

interface EndpointSubsetAddress {
  readonly address: EndpointAddress
  readonly ports: readonly EndpointPort[]
  readonly isReady: boolean
}

/** The subsets of a Service's Endpoints, in a fixed order. Pods with equal ports share one. */
export function subsetsOf(
  service: Service,
  pods: readonly Pod[],
  components: readonly BuiltInComponentEndpoint[],
): { readonly subsets: readonly EndpointSubset[]; readonly isTruncated: boolean } {
  const members = [
    ...pods.flatMap((pod) => memberOf(pod, service) ?? []),
    ...components.map((one) => ({ ...one, isReady: true })),
  ].toSorted(readyFirst)
  const groups = Map.groupBy(members, ({ ports }) => portsKey(ports))
  // Each subset keeps its share, so that no port loses all its addresses.
  const share = Math.min(1, ADDRESSES_MAX / members.length)
  let room = ADDRESSES_MAX
  const subsets = [...groups]
    .toSorted(
      ([keyA, a], [keyB, b]) => (share < 1 && a.length - b.length) || compareText(keyA, keyB),
    )
    .map(([, group]) => {
      const kept = group.slice(0, Math.min(room, Math.ceil(group.length * share)))
      room -= kept.length
      return kept
    })
    .filter((kept) => kept.length > 0)
    .map(subsetOf)
  return { subsets, isTruncated: share < 1 }
}

function memberOf(pod: Pod, service: Service): EndpointSubsetAddress | undefined {
  const { publishNotReadyAddresses = false, ports: wanted = [] } = service.spec
  const [family = 'IPv4'] = familiesOf(service)
  const address = addressOf(pod, service, family)
  if (address === undefined || (isDeleting(pod) && !publishNotReadyAddresses)) return undefined
  const ports = portsOf(pod, service)
  if (ports.length === 0 && wanted.length > 0) return undefined
  return { address, ports, isReady: publishNotReadyAddresses || isReady(pod) }
}

function subsetOf(members: readonly EndpointSubsetAddress[]): EndpointSubset {
  return {
    addresses: members.filter((one) => one.isReady).map(({ address }) => address),
    notReadyAddresses: members.filter((one) => !one.isReady).map(({ address }) => address),
    ports: members[0]?.ports,
  }
}

function readyFirst(a: EndpointSubsetAddress, b: EndpointSubsetAddress): number {
  return (
    Number(b.isReady) - Number(a.isReady) ||
    compareText(a.address.ip, b.address.ip) ||
    compareText(a.address.targetRef?.uid ?? '', b.address.targetRef?.uid ?? '')
  )
}
