import { EndpointSlice } from '../../api/generated/discovery.ts'
import { controllerOf, controllerReference } from '../../api/objects/owners.ts'
import { isDeleting, keyOf, type KubeObject, type ObjectName } from '../../api/objects/resource.ts'
import { hasSameLabels, isSameLabels, type ObjectLabels } from '../../api/objects/selectors.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import { watch, type ControllerWatch } from '../../client/runner/controller.ts'
import {
  create,
  remove,
  update,
  type Write,
  type ReconcileWriteOptions,
} from '../../client/runner/writes.ts'
import { TRIGGER_TIME } from './backend.ts'
import type { PackedEndpointSlice } from './slice-packing.ts'

const SERVICE_NAME = 'kubernetes.io/service-name'
const MANAGED_BY = 'endpointslice.kubernetes.io/managed-by'
const SLICES_BY_SERVICE: InformerIndex<EndpointSlice> = {
  resource: EndpointSlice,
  termsOf: ({ metadata: { namespace, labels = {} } }) => {
    const name = labels[SERVICE_NAME]
    return name === undefined ? [] : [keyOf({ namespace, name })]
  },
}

/** The object whose slices are written, and what they inherit. */
export interface EndpointSliceOwner extends ReconcileWriteOptions {
  readonly owner: KubeObject
  /** The `managed-by` label. A controller leaves the slices of other managers alone. */
  readonly manager: string
  readonly labels: ObjectLabels | undefined
  /** The annotations of a slice that is written. */
  readonly annotationsOf: (content: PackedEndpointSlice) => ObjectLabels
}

/** Wakes the Service's key when one of a manager's slices changes. */
export function watchSlices(manager: string): ControllerWatch {
  return watch(EndpointSlice, (now, before) =>
    [now, before].flatMap((slice) => {
      const isManaged = slice?.metadata.labels?.[MANAGED_BY] === manager
      return isManaged ? SLICES_BY_SERVICE.termsOf(slice) : []
    }),
  )
}

/** A manager's slices for a Service, without those being deleted. */
export function slicesOf(
  service: ObjectName,
  manager: string,
  view: InformerCacheReader,
): EndpointSlice[] {
  return view
    .find(SLICES_BY_SERVICE, keyOf(service))
    .filter((slice) => slice.metadata.labels?.[MANAGED_BY] === manager && !isDeleting(slice))
}

/**
 * Turns the stored slices into what `contentsFor` makes of the owner's. An unused slice is reused
 * for new content, and deletions come last, so that no endpoint is missing in between.
 */
export function sliceWrites(
  source: EndpointSliceOwner,
  stored: readonly EndpointSlice[],
  contentsFor: (owned: readonly EndpointSlice[]) => readonly PackedEndpointSlice[],
): readonly (readonly Write[])[] {
  const owned = stored.filter((slice) => controllerOf(slice)?.uid === source.owner.metadata.uid)
  const contents = contentsFor(owned)
  const unused = new Set(stored)
  for (const { slice } of contents) if (slice !== undefined) unused.delete(slice)
  const writes = contents.flatMap((content) => {
    const slice =
      content.slice ??
      owned.find((one) => unused.has(one) && one.addressType === content.addressType)
    if (slice !== undefined) unused.delete(slice)
    return writeOf(content, slice, source) ?? []
  })
  return [writes, [...unused].map((slice) => remove(EndpointSlice, slice))]
}

function writeOf(
  content: PackedEndpointSlice,
  slice: EndpointSlice | undefined,
  { owner, manager, labels: inherited, annotationsOf, onFailure }: EndpointSliceOwner,
): Write | undefined {
  const { addressType, ports, endpoints } = content
  const { namespace, name } = owner.metadata
  const labels = { ...inherited, [SERVICE_NAME]: name, [MANAGED_BY]: manager }
  const annotations = annotationsOf({ ...content, slice })
  if (slice === undefined) {
    if (isDeleting(owner)) return undefined
    const ownerReferences = [controllerReference(owner)]
    const metadata = { namespace, generateName: `${name}-`, labels, annotations, ownerReferences }
    return create(EndpointSlice, { metadata, addressType, ports, endpoints }, { onFailure })
  }
  const metadata = { ...slice.metadata, labels, annotations }
  const isUpToDate =
    !content.isChanged &&
    hasSameLabels({ metadata }, slice) &&
    isSameLabels(withoutTriggerTime(annotations), withoutTriggerTime(slice.metadata.annotations))
  if (isUpToDate) return undefined
  return update(EndpointSlice, { ...slice, metadata, ports, endpoints }, { onFailure })
}

/** Annotations without the one that describes only a single write. */
export function withoutTriggerTime(annotations: ObjectLabels = {}): ObjectLabels {
  const { [TRIGGER_TIME]: _, ...rest } = annotations
  return rest
}
