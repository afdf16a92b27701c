import type { Pod, Service } from '../../../../kube/api/generated/core.ts'
import type { Endpoint, EndpointSlice } from '../../../../kube/api/generated/discovery.ts'
import { compareText, keyOf } from '../../../../kube/api/objects/resource.ts'
import { hasLabels } from '../../../../kube/api/objects/selectors.ts'
import { memoized } from './collections.ts'
import { selectorText } from './kinds.ts'
import type { DisplayStatus } from './status.ts'

/** The label by which an EndpointSlice names its Service. */
export const SERVICE_NAME = 'kubernetes.io/service-name'

/** An address to which a Service may send traffic. */
export interface ConsoleServiceEndpoint extends DisplayStatus {
  readonly address: string
  /** The name of the pod that has the address. */
  readonly pod: string | undefined
}

/** Where the traffic of a Service goes. */
export interface ConsoleServiceEndpoints extends DisplayStatus {
  readonly slices: readonly EndpointSlice[]
  readonly backends: readonly ConsoleServiceEndpoint[]
  readonly ready: number
}

const NO_ENDPOINTS: DisplayStatus = { text: 'No endpoints', tone: 'warn' }

const byService = memoized((slices: readonly EndpointSlice[]) =>
  Map.groupBy(slices, ({ metadata: { namespace, labels } }) =>
    keyOf({ namespace, name: labels?.[SERVICE_NAME] ?? '' }),
  ),
)

/** The route of a Service. A pod with an address of each IP family counts once. */
export function routeOf(
  service: Service,
  allSlices: readonly EndpointSlice[],
): ConsoleServiceEndpoints {
  const slices = byService(allSlices).get(keyOf(service.metadata)) ?? []
  const all = slices.flatMap(({ endpoints }) => endpoints ?? []).map(backendOf)
  const backends = [...new Map(all.map((one) => [one.pod ?? one.address, one]))]
    .sort(([a], [b]) => compareText(a, b))
    .map(([, backend]) => backend)
  const ready = backends.filter(({ tone }) => tone === 'good').length
  return { slices, backends, ready, ...statusOf(service, backends.length, ready) }
}

/** Why traffic may not arrive, in plain words. `pods` is undefined unless they are all known. */
export function hintOf(
  { metadata, spec }: Service,
  route: ConsoleServiceEndpoints,
  pods: readonly Pod[] | undefined,
): string | undefined {
  if (spec.type === 'ExternalName') return `DNS answers with the name ${spec.externalName ?? ''}.`
  if (route.backends.length > 0) {
    return route.ready === 0 ? 'No endpoint is ready, so connections fail.' : portHint(spec, route)
  }
  const selector = selectorText({ matchLabels: spec.selector })
  if (selector === '') return 'This Service has no selector, and no EndpointSlice names it.'
  if (pods === undefined) return undefined
  const isSelected = ({ metadata: { namespace, labels } }: Pod): boolean =>
    namespace === metadata.namespace && hasLabels(labels, spec.selector)
  return pods.some(isSelected)
    ? `No pod with the labels ${selector} is running with an address.`
    : `The selector ${selector} matches no pod in the namespace ${metadata.namespace}.`
}

function portHint(
  { ports = [] }: Service['spec'],
  { slices }: ConsoleServiceEndpoints,
): string | undefined {
  const served = slices.flatMap((slice) => slice.ports ?? []).map(({ name }) => name)
  const lost = ports.find(
    ({ name = '', targetPort }) => typeof targetPort === 'string' && !served.includes(name),
  )
  return lost && `No selected pod has a port named ${lost.targetPort}.`
}

function backendOf({
  addresses: [address = ''],
  conditions,
  targetRef,
}: Endpoint): ConsoleServiceEndpoint {
  const pod = targetRef?.kind === 'Pod' ? targetRef.name : undefined
  if (conditions.terminating === true) return { address, pod, text: 'Terminating', tone: 'muted' }
  // The API defines an absent `ready` as true.
  if (conditions.ready === false) return { address, pod, text: 'Not ready', tone: 'warn' }
  return { address, pod, text: 'Ready', tone: 'good' }
}

function statusOf({ spec }: Service, backends: number, ready: number): DisplayStatus {
  if (spec.type === 'ExternalName') return { text: 'External', tone: 'muted' }
  // Without a selector no pods are expected.
  if (backends === 0) return spec.selector ? NO_ENDPOINTS : { text: 'Manual', tone: 'muted' }
  return ready === 0 ? { text: 'Not ready', tone: 'bad' } : { text: 'Ready', tone: 'good' }
}
