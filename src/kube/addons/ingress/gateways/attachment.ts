import { Namespace } from '../../../api/generated/core.ts'
import { keyOf } from '../../../api/objects/resource.ts'
import { selectorMatches } from '../../../api/objects/selectors.ts'
import type { Index } from '../../../client/cache/cache.ts'
import type { View } from '../../../client/cache/view.ts'
import type { Problem } from '../../gateway-api/conditions.ts'
import {
  HTTPRoute,
  type Gateway,
  type GatewayListener,
  type ParentRef,
} from '../../gateway-api/types.ts'
import { isGatewayRef } from '../names.ts'
import { kindsOf } from './listeners.ts'

/** A listener that a route is attached to, and the host names that both have. '' is any. */
export interface Attachment {
  readonly listener: GatewayListener
  readonly hostnames: readonly string[]
}

/** The key of the Gateway that a route's reference names. */
export function parentKeyOf(route: HTTPRoute, { namespace, name }: ParentRef): string {
  return keyOf({ namespace: namespace ?? route.metadata.namespace, name })
}

/** A route's references to Gateways. */
export function gatewayRefsOf(route: HTTPRoute): readonly ParentRef[] {
  return route.spec.parentRefs?.filter(isGatewayRef) ?? []
}

/** The keys of the Gateways that a route names. */
export function gatewayKeysOf(route: HTTPRoute): readonly string[] {
  return [...new Set(gatewayRefsOf(route).map((ref) => parentKeyOf(route, ref)))]
}

/** Routes by the keys of their Gateways. */
export const ROUTES_BY_GATEWAY: Index<HTTPRoute> = { resource: HTTPRoute, termsOf: gatewayKeysOf }

/** Routes by the keys of their backends. */
export const ROUTES_BY_SERVICE: Index<HTTPRoute> = {
  resource: HTTPRoute,
  termsOf: ({ metadata, spec }) =>
    (spec.rules ?? [])
      .flatMap(({ backendRefs = [] }) => backendRefs)
      .map(({ namespace = metadata.namespace, name }) => keyOf({ namespace, name })),
}

/** The listeners that one reference attaches a route to, or why there are none. */
export function attach(
  view: View,
  route: HTTPRoute,
  ref: ParentRef,
  gateway: Gateway,
): readonly Attachment[] | Problem {
  const none = (reason: string, what: string): Problem => {
    return { reason, message: `no listener of the Gateway ${keyOf(gateway.metadata)} ${what}` }
  }
  const named = gateway.spec.listeners.filter(
    ({ name, port }) => (ref.sectionName ?? name) === name && (ref.port ?? port) === port,
  )
  if (named.length === 0) return none('NoMatchingParent', 'has this sectionName and port')
  const { namespace } = route.metadata
  const allowing = named.filter((listener) => allows(view, gateway, listener, namespace))
  if (allowing.length === 0)
    return none('NotAllowedByListeners', `allows HTTPRoutes of ${namespace}`)
  const wanted = route.spec.hostnames?.length ? route.spec.hostnames : ['']
  const attachments = allowing
    .map((listener) => ({
      listener,
      hostnames: wanted.flatMap((one) => narrower(one, listener.hostname ?? '')),
    }))
    .filter(({ hostnames }) => hostnames.length > 0)
  return attachments.length > 0
    ? attachments
    : none('NoMatchingListenerHostname', 'has a host name of this route')
}

/** Whether every host that `name` stands for matches `pattern`. */
export function covers(pattern: string, name: string): boolean {
  return (
    pattern === '' || pattern === name || (pattern[0] === '*' && name.endsWith(pattern.slice(1)))
  )
}

function narrower(a: string, b: string): readonly string[] {
  if (covers(a, b)) return [b]
  return covers(b, a) ? [a] : []
}

function allows(view: View, gateway: Gateway, listener: GatewayListener, name: string): boolean {
  if (kindsOf(listener).supported.length === 0) return false
  const { from = 'Same', selector } = listener.allowedRoutes?.namespaces ?? {}
  if (from === 'Selector')
    return selectorMatches(selector, view.get(Namespace, { name })?.metadata.labels)
  return from === 'All' || (from === 'Same' && name === gateway.metadata.namespace)
}
