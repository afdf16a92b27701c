import { labelKeyProblem } from './names.ts'

/** What every node has; of anything else only a driver knows. */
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
/** There are so many of them: no part of one. */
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

export function isOfContainers(name: string): boolean {
  return OF_CONTAINERS.test(name)
}

/** Whether a quota knows it by itself. */
export function isInQuotas(name: string): boolean {
  const isPages = name.startsWith('requests.hugepages-')
  return isOfContainers(name) || isPages || IN_QUOTAS.has(name) || COUNTED.has(name)
}

/** Whether there can be only so many of it, as of all that drivers add. */
export function isWhole(name: string): boolean {
  const isAdded = name.includes('/') && !/kubernetes\.io\/|^requests\./.test(name)
  return COUNTED.has(name) || isAdded
}

/** Why a resource cannot be called so: what has no domain is Kubernetes' own. */
export function resourceNameProblems(
  name: string,
  place: 'containers' | 'quota' | 'anywhere',
): readonly string[] {
  const isOwn = !name.includes('/')
  const isKnown = isInQuotas(name) || name === 'storage'
  const why =
    labelKeyProblem(name) ??
    (isOwn && !isKnown ? 'must be a standard resource type or fully qualified' : undefined)
  const isHere = place === 'anywhere' || (place === 'quota' ? isInQuotas : isOfContainers)(name)
  return [
    ...(why === undefined ? [] : [why]),
    ...(isOwn && !isHere ? [`must be a standard resource for ${place}`] : []),
  ]
}
