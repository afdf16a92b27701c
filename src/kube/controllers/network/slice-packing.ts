import type { Endpoint, EndpointPort, EndpointSlice } from '../../api/generated/discovery.ts'
import { oldestFirst } from '../../api/objects/resource.ts'
import { isSame } from '../../api/objects/same.ts'
import { portsKey } from './backend.ts'

/** What the endpoints of one slice have in common. */
export interface EndpointSliceShape {
  readonly addressType: string
  readonly ports: readonly EndpointPort[]
}

/** An endpoint that shall be in some slice of its shape. */
export interface DesiredSliceEndpoint extends EndpointSliceShape {
  readonly endpoint: Endpoint
}

/** The wanted content of a slice. `slice` is the stored one that gets it, if any. */
export interface PackedEndpointSlice extends EndpointSliceShape {
  readonly slice: EndpointSlice | undefined
  readonly endpoints: Endpoint[]
  isChanged: boolean
}

/**
 * Distributes endpoints over slices of at most `capacity`. Every proxy receives every changed
 * slice, so few writes matter more than full slices: no endpoint ever moves.
 */
export function pack(
  entries: readonly DesiredSliceEndpoint[],
  stored: readonly EndpointSlice[],
  capacity: number,
): readonly PackedEndpointSlice[] {
  const groups = new Map<string, { shape: EndpointSliceShape; wanted: Map<string, Endpoint> }>()
  for (const { endpoint, ...shape } of entries) {
    const key = shapeKey(shape)
    const group = groups.getOrInsertComputed(key, () => ({
      shape,
      wanted: new Map<string, Endpoint>(),
    }))
    if (!group.wanted.has(identityOf(endpoint))) group.wanted.set(identityOf(endpoint), endpoint)
  }
  const slices = stored.toSorted(oldestFirst)
  return [...groups].flatMap(([key, { shape, wanted }]) => {
    const fitting = slices.filter((slice) => shapeKey(slice) === key)
    const packed = fitting.map((slice) => keepWanted(slice, shape, wanted, capacity))
    const added = distribute([...wanted.values()], packed, capacity).map((endpoints) => {
      return { ...shape, slice: undefined, endpoints, isChanged: true }
    })
    return [...packed, ...added].filter(({ endpoints }) => endpoints.length > 0)
  })
}

/** Takes the slice's endpoints out of `wanted`, so that a duplicate in a later slice is dropped. */
function keepWanted(
  slice: EndpointSlice,
  shape: EndpointSliceShape,
  wanted: Map<string, Endpoint>,
  capacity: number,
): PackedEndpointSlice {
  const endpoints: Endpoint[] = []
  for (const stored of slice.endpoints ?? []) {
    const identity = identityOf(stored)
    const endpoint = wanted.get(identity)
    if (endpoint === undefined || endpoints.length === capacity) continue
    wanted.delete(identity)
    endpoints.push(endpoint)
  }
  return { ...shape, slice, endpoints, isChanged: !isSame(endpoints, slice.endpoints) }
}

/** Fills the slices that are written anyway, then returns the contents of the new ones. */
function distribute(
  rest: Endpoint[],
  packed: readonly PackedEndpointSlice[],
  capacity: number,
): Endpoint[][] {
  const fullestFirst = packed.toSorted((a, b) => b.endpoints.length - a.endpoints.length)
  for (const { endpoints, isChanged } of fullestFirst) {
    if (isChanged) endpoints.push(...rest.splice(0, capacity - endpoints.length))
  }
  const added: Endpoint[][] = []
  while (rest.length >= capacity) added.push(rest.splice(0, capacity))
  if (rest.length === 0) return added
  const roomy = fullestFirst.find(({ endpoints }) => endpoints.length + rest.length <= capacity)
  if (roomy === undefined) return [...added, rest]
  roomy.endpoints.push(...rest)
  roomy.isChanged = true
  return added
}

function shapeKey({ addressType, ports }: Pick<EndpointSlice, 'addressType' | 'ports'>): string {
  return `${addressType} ${portsKey(ports ?? [])}`
}

/** Pods in their node's network share an address. */
function identityOf({ addresses, targetRef }: Endpoint): string {
  return `${addresses.join()} ${targetRef?.name ?? ''}`
}
