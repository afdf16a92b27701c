import { parseAddress, type IpAddressFamily } from '../../../base/net/addresses.ts'
import type { Lease } from '../../api/generated/coordination.ts'
import { Endpoints } from '../../api/generated/core.ts'
import { EndpointSlice } from '../../api/generated/discovery.ts'
import type { Draft, KubeObject, Resource } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import { narrowed } from '../../client/cache/informers.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { lastSignOffsetMs } from '../../client/heartbeat.ts'
import {
  defineSingleton,
  SINGLETON_KEY,
  watch,
  type Controller,
} from '../../client/runner/controller.ts'
import { create, remove, update, type Write } from '../../client/runner/writes.ts'
import { IDENTITY_LEASES, IDENTITY_TTL_MS } from './identity.ts'

const namespace = 'default'
const NAME = 'kubernetes'
const SERVICE = 'kubernetes.io/service-name'
const ENDPOINTS = narrowed(Endpoints, { namespace, fieldSelector: `metadata.name=${NAME}` })
const SLICES = narrowed(EndpointSlice, { namespace })

/** API servers with the same address family and port. */
interface ApiServerEndpointGroup {
  readonly family: IpAddressFamily
  readonly port: number
  readonly addresses: string[]
}

/** The monotonic time at which each renewal was first seen. */
type ApiServerLeaseRenewals = ReadonlyMap<string, number>

/** Points the endpoints of the Service `kubernetes` at the API servers whose Leases are current. */
export const kubernetesEndpoints: Controller = defineSingleton<ApiServerLeaseRenewals>({
  name: 'kubernetes-service-controller',
  watches: [
    watch(IDENTITY_LEASES, () => [SINGLETON_KEY]),
    watch(ENDPOINTS, () => [SINGLETON_KEY]),
    watch(SLICES, (now, before) => (isOurs(now) || isOurs(before) ? [SINGLETON_KEY] : [])),
  ],
  plan(context) {
    const leases = context.list(IDENTITY_LEASES)
    const { now, monotonic = now, memory: before } = context
    // A server's clock may be wrong, so its dates count only when nothing else is known.
    const seenAt = (lease: Lease): number =>
      before === undefined
        ? monotonic - ageOf(lease, now)
        : (before.get(renewalOf(lease)) ?? monotonic)
    const expiryOf = (lease: Lease): number =>
      now + (seenAt(lease) - monotonic) + lastSignOffsetMs(lease) + IDENTITY_TTL_MS
    const memory = new Map(leases.map((lease) => [renewalOf(lease), seenAt(lease)]))
    const live = leases.filter((lease) => expiryOf(lease) > now)
    // If a Lease only looks expired in a stale cache, its deletion fails and ends the plan.
    const expired = leases
      .filter((lease) => !live.includes(lease))
      .map((lease) => {
        const { resourceVersion } = lease.metadata
        return remove(IDENTITY_LEASES, lease, { preconditions: { resourceVersion } })
      })
    const groups = grouped(live.map(({ spec }) => spec.holderIdentity ?? '').toSorted())
    // At least one server is answering this controller, so an empty list means late Leases.
    const published = groups.length === 0 ? [] : publish(groups, context)
    return { writes: [expired, published], wakeAt: Math.min(...live.map(expiryOf)), memory }
  },
})

function renewalOf({ metadata, spec }: Lease): string {
  return `${metadata.name} ${spec.renewTime}`
}

function ageOf({ spec }: Lease, now: number): number {
  return Math.max(0, now - Date.parse(spec.renewTime ?? ''))
}

function isOurs(slice: EndpointSlice | undefined): boolean {
  return slice?.metadata.labels?.[SERVICE] === NAME
}

function grouped(servers: readonly string[]): readonly ApiServerEndpointGroup[] {
  const groups = new Map<string, ApiServerEndpointGroup>()
  for (const server of servers) {
    const [, bracketed, plain = bracketed ?? '', port = ''] =
      /^(?:\[(.+)\]|([^:]+)):(\d+)$/.exec(server) ?? []
    const family = parseAddress(plain)?.family
    if (family === undefined) continue
    const group = groups.get(`${family} ${port}`) ?? { family, port: Number(port), addresses: [] }
    group.addresses.push(plain)
    groups.set(`${family} ${port}`, group)
  }
  return [...groups.values()]
}

function publish(
  groups: readonly ApiServerEndpointGroup[],
  view: InformerCacheReader,
): readonly Write[] {
  const portsOf = (port: number) => [{ name: 'https', port, protocol: 'TCP' } as const]
  const subsets = groups.map(({ port, addresses }) => ({
    addresses: addresses.map((ip) => ({ ip })),
    ports: portsOf(port),
  }))
  // This controller writes the EndpointSlices itself, so they must not be mirrored.
  const unmirrored = { 'endpointslice.kubernetes.io/skip-mirror': 'true' }
  const writes = [...ensure(view, ENDPOINTS, NAME, unmirrored, { subsets })]
  const names = new Set<string>()
  for (const { family, port, addresses } of groups) {
    // In a typical cluster all servers use the same port and share the slice `kubernetes`.
    const name = names.size === 0 ? NAME : `${NAME}-${family.toLowerCase()}-${port}`
    const current = view.get(SLICES, { namespace, name })
    // The address type is immutable, so such a slice is deleted first.
    if (current !== undefined && current.addressType !== family) return [remove(SLICES, current)]
    names.add(name)
    const endpoints = addresses.map((one) => ({ addresses: [one], conditions: { ready: true } }))
    const content = { addressType: family, endpoints, ports: portsOf(port) }
    writes.push(...ensure(view, SLICES, name, { [SERVICE]: NAME }, content))
  }
  const old = view.list(SLICES).filter((slice) => isOurs(slice) && !names.has(slice.metadata.name))
  return [...writes, ...old.map((slice) => remove(SLICES, slice))]
}

function ensure<Type extends KubeObject>(
  view: InformerCacheReader,
  resource: Resource<Type>,
  name: string,
  labels: Readonly<Record<string, string>>,
  content: Partial<NoInfer<Type>>,
): readonly Write[] {
  const current = view.get(resource, { namespace, name })
  if (current === undefined) {
    return [create(resource, { metadata: { namespace, name, labels }, ...content } as Draft<Type>)]
  }
  const metadata = { ...current.metadata, labels: { ...current.metadata.labels, ...labels } }
  const wanted = { ...current, ...content, metadata }
  return isSame(current, wanted) ? [] : [update(resource, wanted)]
}
