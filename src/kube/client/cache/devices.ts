// The resources of dynamic resource allocation, which an older Kubernetes does not serve.
import * as api from '../../api/generated/resource.ts'
import { deviceKey } from '../../api/objects/devices.ts'
import type { KubeObject, Resource } from '../../api/objects/resource.ts'
import type { InformerIndex } from './informer-cache.ts'

export const DEVICE_CLASSES: Resource<api.DeviceClass> = optional(api.DeviceClass)
export const TAINT_RULES: Resource<api.DeviceTaintRule> = optional(api.DeviceTaintRule)
export const RESOURCE_CLAIMS: Resource<api.ResourceClaim> = optional(api.ResourceClaim)
export const CLAIM_TEMPLATES: Resource<api.ResourceClaimTemplate> = optional(
  api.ResourceClaimTemplate,
)
export const RESOURCE_SLICES: Resource<api.ResourceSlice> = optional(api.ResourceSlice)

/** Slices by `DRIVER/POOL`. */
export const SLICES_BY_POOL: InformerIndex<api.ResourceSlice> = {
  resource: RESOURCE_SLICES,
  termsOf: ({ spec }) => [`${spec.driver}/${spec.pool.name}`],
}

/** Claims by the `deviceKey` of each device that they hold. Administrative access holds none. */
export const CLAIMS_BY_DEVICE: InformerIndex<api.ResourceClaim> = {
  resource: RESOURCE_CLAIMS,
  termsOf: ({ status }) =>
    (status.allocation?.devices.results ?? []).filter((one) => !one.adminAccess).map(deviceKey),
}

function optional<Type extends KubeObject>(resource: Resource<Type>): Resource<Type> {
  return { ...resource, isOptional: true }
}
