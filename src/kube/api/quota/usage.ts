/**
 * What objects use of a ResourceQuota. Admission and the controller share these functions, so a
 * recount always agrees with the charges. A `resource` is named as in `count/deployments.apps`.
 */
import type { JsonObject } from '../../../proto/index.ts'
import type { PersistentVolumeClaim, Pod, ResourceQuotaSpec, Service } from '../generated/core.ts'
import { isObject, objectsOf, textIn, valueAt } from '../json.ts'
import { asJson, type KubeObject } from '../objects/resource.ts'
import { NANO } from '../quantity.ts'
import { isExtendedResource, podUsage } from './pod-usage.ts'
import { count, maxOf, parseList, sumOf, type ResourceList } from './resource-list.ts'
import { isInScope } from './scopes.ts'

/** The resource whose objects claim devices. */
export const RESOURCE_CLAIMS = 'resourceclaims.resource.k8s.io'

const BY_STORAGE_CLASS = '.storageclass.storage.k8s.io/'
const BY_DEVICE_CLASS = '.deviceclass.resource.k8s.io/devices'
const OF_PODS = /^((requests\.|limits\.)?(cpu|memory|ephemeral-storage)$|(requests\.)?hugepages-)/
const OF_CLAIMS =
  /(^|\.storageclass\.storage\.k8s\.io\/)(persistentvolumeclaims|requests\.storage)$/
const OF_SERVICES = /^services(\.nodeports|\.loadbalancers)?$/
/** The resources that a quota may also count by their bare name. */
const LEGACY = new Set(['configmaps', 'replicationcontrollers', 'resourcequotas', 'secrets'])
/** A request for all devices of a class is charged the most that a claim can be given. */
const DEVICES_MAX = 32
const NOTHING: ResourceList = new Map()

/** The resource whose objects use what a quota calls `name`. Undefined if there is none. */
export function resourceLimitedBy(name: string): string | undefined {
  if (name.startsWith('count/')) return name.slice('count/'.length)
  if (LEGACY.has(name)) return name
  if (OF_SERVICES.test(name)) return 'services'
  if (OF_CLAIMS.test(name)) return 'persistentvolumeclaims'
  if (name.endsWith(BY_DEVICE_CLASS)) return RESOURCE_CLAIMS
  const isExtended = name.startsWith('requests.') && isExtendedResource(name)
  return name === 'pods' || isExtended || OF_PODS.test(name) ? 'pods' : undefined
}

/** The names among a quota's limits that concern one resource, in order. */
export function namesLimiting(hard: object | undefined, resource: string): readonly string[] {
  const names = Object.keys(hard ?? {})
  return names.filter((name) => resourceLimitedBy(name) === resource).toSorted()
}

/** What one object uses of a quota at `now`, in Unix ms: nothing if it is outside its scopes. */
export function usageIn(
  quota: ResourceQuotaSpec,
  resource: string,
  object: KubeObject | undefined,
  now: number,
): ResourceList {
  if (object === undefined || !isInScope(quota, resource, object)) return NOTHING
  if (resource === 'pods') return podUsage(object as Pod, now)
  return sumOf([new Map([[`count/${resource}`, count(1)]]), specificUsage(resource, object)])
}

function specificUsage(resource: string, object: KubeObject): ResourceList {
  if (resource === 'services') return serviceUsage(object as Service)
  if (resource === 'persistentvolumeclaims') return claimUsage(object as PersistentVolumeClaim)
  if (resource === RESOURCE_CLAIMS) return deviceUsage(asJson(object))
  return LEGACY.has(resource) ? new Map([[resource, count(1)]]) : NOTHING
}

/** Node ports are counted by intent, since admission runs before they are allocated. */
function serviceUsage({ spec }: Service): ResourceList {
  const { type, ports = [], allocateLoadBalancerNodePorts = true } = spec
  const isBalancer = type === 'LoadBalancer'
  const isAutomatic = type === 'NodePort' || (isBalancer && allocateLoadBalancerNodePorts)
  const nodePorts = ports.filter(({ nodePort = 0 }) => isAutomatic || (isBalancer && nodePort > 0))
  return new Map([
    ['services', count(1)],
    ['services.loadbalancers', count(Number(isBalancer))],
    ['services.nodeports', count(nodePorts.length)],
  ])
}

/** A claim whose expansion was taken back still uses what was allocated for it. */
function claimUsage({ metadata, spec, status }: PersistentVolumeClaim): ResourceList {
  const sizes = maxOf([parseList(spec.resources.requests), parseList(status.allocatedResources)])
  const { nano, form } = sizes.get('storage') ?? count(0)
  const usage = new Map([
    ['persistentvolumeclaims', count(1)],
    ['requests.storage', { nano: ((nano + NANO - 1n) / NANO) * NANO, form }],
  ])
  const className =
    metadata.annotations?.['volume.beta.kubernetes.io/storage-class'] ?? spec.storageClassName
  if (!className) return usage
  const byClass = [...usage].map(
    ([name, one]) => [className + BY_STORAGE_CLASS + name, one] as const,
  )
  return new Map([...usage, ...byClass])
}

/** Any of a request's alternatives may be chosen, so each class is charged its largest. */
function deviceUsage(claim: JsonObject): ResourceList {
  const devicesOf = (request: JsonObject): ResourceList => {
    const devices = request['allocationMode'] === 'All' ? DEVICES_MAX : (request['count'] ?? 1)
    return new Map([[textIn(request, 'deviceClassName') + BY_DEVICE_CLASS, count(Number(devices))]])
  }
  return sumOf(
    objectsOf(valueAt(claim, 'spec.devices.requests')).map((request) => {
      const { exactly, firstAvailable } = request
      const choices = objectsOf(firstAvailable)
      if (choices.length > 0) return maxOf(choices.map(devicesOf))
      // v1beta1 has the fields of `exactly` in the request itself.
      return devicesOf(isObject(exactly) ? exactly : request)
    }),
  )
}
