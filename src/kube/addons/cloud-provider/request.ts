// What a Service asks of its load balancer, also in the words of MetalLB and kube-vip. Pure.
import { parseAddress } from '../../../base/net/addresses.ts'
import { Pod, type Service } from '../../api/generated/core.ts'
import { portName } from '../../api/objects/cloud.ts'
import { isTerminal } from '../../api/objects/pods.ts'
import { isSame } from '../../api/objects/same.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'

const metallb = (name: string): readonly string[] => [
  `metallb.io/${name}`,
  `metallb.universe.tf/${name}`,
]
const KUBE_VIP_ADDRESS = 'kube-vip.io/loadbalancerIPs'
/** In the order of precedence. */
const ADDRESS = [...metallb('loadBalancerIPs'), KUBE_VIP_ADDRESS]
const SHARING = metallb('allow-shared-ip')
const POOL = metallb('address-pool')

/** The address that a Service asks for. */
export interface LoadBalancerAddressRequest {
  readonly address: string
  /** The field or annotation that names it. */
  readonly from: string
}

/** The first address that a Service names, but rather none of IPv6. It may not be an address. */
export function requestOf(service: Service): LoadBalancerAddressRequest | undefined {
  const all = requestsOf(service)
  return all.find(({ address }) => parseAddress(address)?.family !== 'IPv6') ?? all[0]
}

/** What a Service asks for in vain. `granted` are the addresses that it has, or waits for. */
export function unmetRequests(service: Service, granted: readonly string[]): readonly string[] {
  const { annotations = {} } = service.metadata
  return [
    ...requestsOf(service)
      .filter(({ address }) => !granted.includes(address))
      .map(({ address, from }) => `${from} asks for the address ${address}`),
    ...POOL.filter((name) => name in annotations).map((name) => `${name} names a pool of MetalLB`),
  ]
}

/** Whether two Services may have one address. */
export function canShare(a: Service, b: Service): boolean {
  const key = sharingKeyOf(a)
  if (key === undefined || key !== sharingKeyOf(b)) return false
  const ports = (a.spec.ports ?? []).map(portName)
  const hasClash = b.spec.ports?.some((port) => ports.includes(portName(port)))
  return !hasClash && isSame(localPodsOf(a), localPodsOf(b))
}

/**
 * Whether a program that runs in the cluster serves a Service. MetalLB serves all of them, and
 * clears every address that is not of its own pools.
 */
export function isForOtherProgram({ metadata }: Service, view: InformerCacheReader): boolean {
  const runs = (program: string): boolean =>
    view.find({ resource: Pod, termsOf: programsIn }, program).length > 0
  return runs('metallb') || (KUBE_VIP_ADDRESS in (metadata.annotations ?? {}) && runs('kube-vip'))
}

/** The programs with which a pod announces load balancers. They need the host's network. */
export function programsIn(pod: Pod): readonly string[] {
  if (pod.spec.hostNetwork !== true || isTerminal(pod)) return []
  return pod.spec.containers.flatMap(({ image = '', env = [], args = [] }) => {
    // With a class, MetalLB serves only the Services that name it.
    const hasClass = args.some((one) => /^--?lb-class($|=.)/.test(one))
    if (/metallb[/-]speaker\b/.test(image)) return hasClass ? [] : 'metallb'
    // Without it, kube-vip holds only the address of the API.
    const servesServices = env.some(({ name, value }) => name === 'svc_enable' && value === 'true')
    return image.includes('kube-vip') && servesServices ? 'kube-vip' : []
  })
}

function requestsOf({
  metadata: { annotations = {} },
  spec,
}: Service): readonly LoadBalancerAddressRequest[] {
  const lists = [
    ['spec.loadBalancerIP', spec.loadBalancerIP] as const,
    ...ADDRESS.map((name) => [name, annotations[name]] as const),
  ]
  return lists.flatMap(([from, list = '']) =>
    list.split(',').flatMap((text) => (text.trim() ? { address: text.trim(), from } : [])),
  )
}

/** kube-vip needs no key: it lets all Services share an address that ask for it. */
function sharingKeyOf({ metadata: { annotations = {} } }: Service): string | undefined {
  const key = SHARING.map((name) => annotations[name]).find(Boolean)
  if (key !== undefined) return `metallb ${key}`
  return KUBE_VIP_ADDRESS in annotations ? 'kube-vip' : undefined
}

/** One node holds an address, and with the policy `Local` it needs a pod of each Service. */
function localPodsOf({ metadata, spec }: Service): unknown {
  return spec.externalTrafficPolicy === 'Local' ? [metadata.namespace, spec.selector] : 'any'
}
