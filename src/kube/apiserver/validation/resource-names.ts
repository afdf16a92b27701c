import { labelKeyProblem } from './names.ts'

/** The standard container resources. */
const OF_CONTAINERS = /^(cpu|memory|ephemeral-storage|hugepages-.+)$/
const IN_QUOTAS = new Set([
  'limits.cpu',
  'limits.ephemeral-storage',
  'limits.memory',
  'requests.cpu',
  'requests.ephemeral-storage',
  'requests.memory',
  'requests.storage',
])
/** The object counts that a quota can limit; they must be integers. */
const COUNTED = new Set([
  'configmaps',
  'persistentvolumeclaims',
  'pods',
  'replicationcontrollers',
  'resourcequotas',
  'secrets',
  'services',
  'services.loadbalancers',
  'services.nodeports',
])

export function isContainerResource(name: string): boolean {
  return OF_CONTAINERS.test(name)
}

/** Whether it is a standard quota resource. */
export function isQuotaResource(name: string): boolean {
  const isPages = name.startsWith('requests.hugepages-')
  return isContainerResource(name) || isPages || IN_QUOTAS.has(name) || COUNTED.has(name)
}

/** Whether quantities must be integers, as for object counts and extended resources. */
export function isIntegerResource(name: string): boolean {
  const isAdded = name.includes('/') && !/kubernetes\.io\/|^requests\./.test(name)
  return COUNTED.has(name) || isAdded
}

/** Validates a resource name. A name without a domain must be a standard resource. */
export function resourceNameProblems(
  name: string,
  place: 'containers' | 'quota' | 'anywhere',
): readonly string[] {
  const isOwn = !name.includes('/')
  const isKnown = isQuotaResource(name) || name === 'storage'
  const why =
    labelKeyProblem(name) ??
    (isOwn && !isKnown ? 'must be a standard resource type or fully qualified' : undefined)
  const isHere =
    place === 'anywhere' || (place === 'quota' ? isQuotaResource : isContainerResource)(name)
  return [
    ...(why === undefined ? [] : [why]),
    ...(isOwn && !isHere ? [`must be a standard resource for ${place}`] : []),
  ]
}
