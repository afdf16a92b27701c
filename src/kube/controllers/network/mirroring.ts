import { addressText, parseAddress } from '../../../base/net/addresses.ts'
import { Endpoints, Service, type EndpointSubset } from '../../api/generated/core.ts'
import { EndpointSlice } from '../../api/generated/discovery.ts'
import type { ObjectName } from '../../api/objects/resource.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { warning, type KubeEventDraft } from '../../client/event-recorder.ts'
import {
  defineController,
  watch,
  type Controller,
  type ReconcilePlan,
} from '../../client/runner/controller.ts'
import { remove } from '../../client/runner/writes.ts'
import { TRIGGER_TIME } from './backend.ts'
import { namesakeKeys } from './endpoints.ts'
import { pack, type DesiredSliceEndpoint } from './slice-packing.ts'
import { slicesOf, sliceWrites, watchSlices } from './slice-writes.ts'

const MANAGER = 'endpointslicemirroring-controller.k8s.io'
const SKIP_MIRROR = 'endpointslice.kubernetes.io/skip-mirror'
/** Marks Endpoints that old clients use as a lock. */
const LEADER = 'control-plane.alpha.kubernetes.io/leader'
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration'
const ADDRESSES_PER_SUBSET = 1000

/** Mirrors the Endpoints of each Service without a selector into EndpointSlices. */
export const mirroring: Controller = defineController({
  name: 'endpointslice-mirroring-controller',
  component: 'endpoint-slice-mirroring-controller',
  for: Endpoints,
  watches: [watch(Service, namesakeKeys), watchSlices(MANAGER)],
  planAbsent: deleteMirrors,
  plan(endpoints, context) {
    const { metadata, subsets = [] } = endpoints
    if (!isMirrored(endpoints, context.get(Service, metadata))) {
      return deleteMirrors(metadata, context)
    }
    const { [TRIGGER_TIME]: _, [LAST_APPLIED]: __, ...annotations } = metadata.annotations ?? {}
    const { labels } = metadata
    const source = { owner: endpoints, manager: MANAGER, labels, annotationsOf: () => annotations }
    const bySubset = subsets.map(entriesOf)
    const entries = bySubset.flatMap((all) => all.slice(0, ADDRESSES_PER_SUBSET))
    const stored = slicesOf(metadata, MANAGER, context)
    return {
      writes: sliceWrites(source, stored, (owned) => pack(entries, owned, ADDRESSES_PER_SUBSET)),
      events: noticesOnSkipped(subsets, bySubset.flat().length, entries.length),
    }
  },
})

function isMirrored({ metadata }: Endpoints, service: Service | undefined): boolean {
  if (service === undefined || Object.keys(service.spec.selector ?? {}).length > 0) return false
  return metadata.labels?.[SKIP_MIRROR] !== 'true' && metadata.annotations?.[LEADER] === undefined
}

function deleteMirrors(at: ObjectName, view: InformerCacheReader): ReconcilePlan<never, never> {
  return { writes: [slicesOf(at, MANAGER, view).map((slice) => remove(EndpointSlice, slice))] }
}

/** The valid addresses of a subset, the ready ones first. */
function entriesOf(subset: EndpointSubset): readonly DesiredSliceEndpoint[] {
  const { addresses = [], notReadyAddresses = [] } = subset
  const ports = (subset.ports ?? []).map((port) => ({ ...port, name: port.name ?? '' }))
  return [...addresses, ...notReadyAddresses].flatMap(({ ip, ...identity }, at) => {
    const address = parseAddress(ip)
    if (address === undefined) return []
    const conditions = { ready: at < addresses.length }
    const endpoint = { ...identity, addresses: [addressText(address)], conditions }
    return [{ addressType: address.family, ports, endpoint }]
  })
}

function noticesOnSkipped(
  subsets: readonly EndpointSubset[],
  valid: number,
  mirrored: number,
): readonly KubeEventDraft[] {
  const all = subsets.flatMap((one) => [one.addresses ?? [], one.notReadyAddresses ?? []]).flat()
  const skipped = all.length - valid
  const invalid = `Skipped ${skipped} invalid IP addresses when mirroring to EndpointSlices`
  const tooMany =
    `A max of ${ADDRESSES_PER_SUBSET} addresses can be mirrored to EndpointSlices per Endpoints` +
    ` subset. ${valid - mirrored} addresses were skipped`
  return [
    ...(skipped > 0 ? [warning('InvalidIPAddress', invalid)] : []),
    ...(mirrored < valid ? [warning('TooManyAddressesToMirror', tooMany)] : []),
  ]
}
