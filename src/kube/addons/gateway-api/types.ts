import type { Condition, LabelSelector } from '../../api/generated/meta.ts'
import type { KubeObject, NamespacedMeta, Resource } from '../../api/objects/resource.ts'
import type { HeaderChanges, NameValue } from '../haproxy/model.ts'

// The fields of Gateway API v1 that Keelson reads. Those with a default are optional here, so that
// the code does not depend on whose CRDs are installed.

/** The API group. */
export const GATEWAY_GROUP = 'gateway.networking.k8s.io'

/** A reference to an object of any kind. Each use has its own default group and kind. */
export interface Reference {
  readonly group?: string | undefined
  readonly kind?: string | undefined
  readonly namespace?: string | undefined
  readonly name: string
}

/** Names the controller of its Gateways. */
export interface GatewayClass extends KubeObject {
  readonly spec: { readonly controllerName: string; readonly parametersRef?: Reference }
  readonly status?: {
    readonly conditions?: readonly Condition[]
    readonly supportedFeatures?: readonly { readonly name: string }[]
  }
}
export const GatewayClass: Resource<GatewayClass> = {
  apiVersion: `${GATEWAY_GROUP}/v1`,
  kind: 'GatewayClass',
  plural: 'gatewayclasses',
  isNamespaced: false,
}

/** A proxy with listeners, to which routes attach. */
export interface Gateway extends KubeObject {
  readonly metadata: NamespacedMeta
  readonly spec: {
    readonly gatewayClassName: string
    readonly listeners: readonly GatewayListener[]
    readonly infrastructure?: { readonly parametersRef?: object }
  }
  readonly status?: GatewayStatus
}
export const Gateway: Resource<Gateway> = {
  apiVersion: `${GATEWAY_GROUP}/v1`,
  kind: 'Gateway',
  plural: 'gateways',
  isNamespaced: true,
}

/** A port, a protocol and perhaps a host name of a Gateway. */
export interface GatewayListener {
  readonly name: string
  readonly port: number
  readonly protocol: string
  readonly hostname?: string
  readonly tls?: { readonly mode?: string; readonly certificateRefs?: readonly Reference[] }
  readonly allowedRoutes?: {
    readonly namespaces?: { readonly from?: string; readonly selector?: LabelSelector }
    readonly kinds?: readonly RouteKind[]
  }
}

/** A kind of route. */
export interface RouteKind {
  readonly group?: string
  readonly kind: string
}

/** The status of a Gateway. */
export interface GatewayStatus {
  readonly addresses?: readonly { readonly type: string; readonly value: string }[]
  readonly conditions?: readonly Condition[]
  readonly listeners?: readonly ListenerStatus[]
}

/** The status of a listener. */
export interface ListenerStatus {
  readonly name: string
  readonly supportedKinds: readonly RouteKind[]
  readonly attachedRoutes: number
  readonly conditions: readonly Condition[]
}

/** Rules for the HTTP requests of Gateways or, in a mesh, of Services. */
export interface HTTPRoute extends KubeObject {
  readonly metadata: NamespacedMeta
  readonly spec: {
    readonly parentRefs?: readonly ParentRef[]
    readonly hostnames?: readonly string[]
    readonly rules?: readonly HTTPRouteRule[]
  }
  readonly status?: { readonly parents?: readonly ParentStatus[] }
}
export const HTTPRoute: Resource<HTTPRoute> = {
  apiVersion: `${GATEWAY_GROUP}/v1`,
  kind: 'HTTPRoute',
  plural: 'httproutes',
  isNamespaced: true,
}

/** What a route attaches to; a Gateway by default. */
export interface ParentRef extends Reference {
  readonly sectionName?: string | undefined
  readonly port?: number | undefined
}

/** What one controller says about one parent of a route. */
export interface ParentStatus {
  readonly parentRef: ParentRef
  readonly controllerName: string
  readonly conditions: readonly Condition[]
}

/** What happens to the requests that any of `matches` selects. */
export interface HTTPRouteRule {
  readonly name?: string
  readonly matches?: readonly HTTPRouteMatch[]
  readonly filters?: readonly HTTPRouteFilter[]
  readonly backendRefs?: readonly BackendRef[]
  readonly timeouts?: { readonly request?: string; readonly backendRequest?: string }
  readonly retry?: { readonly codes?: readonly number[]; readonly attempts?: number }
}

/** Conditions that must all hold. */
export interface HTTPRouteMatch {
  readonly path?: { readonly type?: string; readonly value?: string }
  readonly headers?: readonly (NameValue & { readonly type?: string })[]
  readonly queryParams?: readonly (NameValue & { readonly type?: string })[]
  readonly method?: string
}

/** `type` says which of the other fields is set. */
export interface HTTPRouteFilter {
  readonly type: string
  readonly requestHeaderModifier?: HeaderChanges
  readonly responseHeaderModifier?: HeaderChanges
  readonly urlRewrite?: { readonly hostname?: string; readonly path?: PathModifier }
  readonly requestRedirect?: {
    readonly scheme?: 'http' | 'https'
    readonly hostname?: string
    readonly path?: PathModifier
    readonly port?: number
    readonly statusCode?: number
  }
}

/** `type` says which of the other fields is set. */
export interface PathModifier {
  readonly type: string
  readonly replaceFullPath?: string
  readonly replacePrefixMatch?: string
}

/** A port of a Service, and its share of the requests. */
export interface BackendRef extends Reference {
  readonly port?: number
  readonly weight?: number
  readonly filters?: readonly HTTPRouteFilter[]
}

/** Lets objects of other namespaces refer to objects of this one. */
export interface ReferenceGrant extends KubeObject {
  readonly metadata: NamespacedMeta
  readonly spec: {
    readonly from: readonly { group: string; kind: string; namespace: string }[]
    readonly to: readonly { group: string; kind: string; name?: string }[]
  }
}
// Every release of Gateway API serves v1beta1, and only the latest serve v1.
export const ReferenceGrant: Resource<ReferenceGrant> = {
  apiVersion: `${GATEWAY_GROUP}/v1beta1`,
  kind: 'ReferenceGrant',
  plural: 'referencegrants',
  isNamespaced: true,
}
