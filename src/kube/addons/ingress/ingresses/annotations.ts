// The annotations of other controllers that Keelson carries out.
import type { Ingress } from '../../../api/generated/networking.ts'
import type { ObjectName } from '../../../api/objects/resource.ts'
import type { InformerCacheReader } from '../../../client/cache/view.ts'
import type { KubeEventDraft } from '../../../client/event-recorder.ts'
import type {
  ProxyForwardAction,
  HaproxyAccessRules,
  HaproxyPathMatch,
  ProxyFixedRedirectAction,
} from '../../haproxy/model.ts'
import { isRewriteTarget, rangesOf } from '../../haproxy/syntax.ts'
import { keysWith } from './annotation-effects.ts'
import {
  IngressAnnotationReader,
  booleanOf,
  PATH_MATCHER,
  PREFIX,
  RANGES,
  type IngressAnnotationName,
} from './annotation-reader.ts'
import { AUTH_CA } from './auth-trust.ts'
import { externalAuthOf, serviceInAuthUrl } from './auth-url.ts'
import { UNCHECKED_TLS, type IngressBackendProtocol } from './backend-annotations.ts'
import { clientLimitsOf } from './client-limits.ts'
import { loginOf } from './login.ts'
import { schemesOf, type IngressSchemePolicy } from './schemes.ts'

/** What the annotations ask for all paths of an Ingress. */
export interface IngressAnnotationSettings {
  /** A guard is missing or wrong, or the rewrite is wrong, so the paths could expose too much. */
  readonly isClosed: boolean
  /** A canary relies on the guards of another Ingress, so it gets no requests. */
  readonly isCanary: boolean
  readonly schemes: IngressSchemePolicy
  readonly redirect: ProxyFixedRedirectAction | undefined
  readonly appRoot: string | undefined
  readonly usesPatterns: boolean
  /** How the paths of the type `ImplementationSpecific` are matched, if that is given. */
  readonly pathType: HaproxyPathMatch['type'] | undefined
  readonly rewriteTarget: string | undefined
  readonly forward: Pick<ProxyForwardAction, 'timeoutMs' | 'connectTimeoutMs' | 'guard'>
  readonly protocol: IngressBackendProtocol | undefined
  readonly problems: readonly string[]
  readonly notes: readonly KubeEventDraft[]
}

const PATH_MATCHERS = new Map<string, HaproxyPathMatch['type']>([
  ['Path', 'exact'],
  ['PathPrefix', 'prefix'],
  ['PathRegexp', 'pattern'],
])
const PROTOCOLS = new Map<string, IngressBackendProtocol>([
  ['HTTP', {}],
  ['HTTPS', { tls: UNCHECKED_TLS }],
  ['GRPC', { isHttp2: true }],
  ['GRPCS', { isHttp2: true, tls: UNCHECKED_TLS }],
])
const MIB = 1024 * 1024
const REQUEST_URI = '$request_uri'
/** What a Location may hold. To nginx, `$` starts a variable. */
const LOCATION = /^[!-#%-[\]-~]{1,2048}$/

/** The names of the Secrets with an Ingress's passwords, and with the CA of its auth-url. */
export function authSecretsOf({ metadata: { annotations } }: Ingress): readonly string[] {
  const keys = [`${PREFIX}auth-secret`, AUTH_CA]
  return keys.flatMap((key) => annotations?.[key]?.trim().split('/').at(-1) ?? [])
}

/** The Service that decides on an Ingress's requests, if it names one. */
export function authServiceOf({ metadata }: Ingress): ObjectName | undefined {
  return serviceInAuthUrl(metadata.annotations?.[`${PREFIX}auth-url`]?.trim() ?? '')
}

/** Reads the annotations of an Ingress. */
export function readAnnotations(
  view: InformerCacheReader,
  ingress: Ingress,
): IngressAnnotationSettings {
  const reader = new IngressAnnotationReader(ingress)
  for (const key of keysWith('closes', reader.annotations)) {
    reader.close(`${key} may restrict access, and Keelson does not implement it`)
  }
  const isCanary = reader.read('canary', 'true or false', booleanOf) === true
  if (isCanary) {
    reader.problems.push(`${PREFIX}canary is not supported, so this Ingress gets no requests`)
  }
  const milliseconds = (name: IngressAnnotationName) =>
    reader.read(name, 'a number of seconds', (text) =>
      /^[1-9]\d{0,5}$/.test(text) ? Number(text) * 1000 : undefined,
    )
  // HAProxy has one time-out for both directions.
  const limits = [milliseconds('proxy-read-timeout'), milliseconds('proxy-send-timeout')]
  const [readMs = 60_000, sendMs = 0] = limits
  const annotated = {
    isCanary,
    schemes: schemesOf(reader),
    redirect: redirectOf(reader, 'temporal', 302) ?? redirectOf(reader, 'permanent', 301),
    appRoot: reader.read('app-root', 'a path other than /', (text) =>
      /^\/[^/]/.test(text) && LOCATION.test(text) ? text : undefined,
    ),
    usesPatterns: reader.demand('use-regex', 'true or false', booleanOf) === true,
    pathType: reader.demand(PATH_MATCHER, 'Path, PathPrefix or PathRegexp', (text) =>
      PATH_MATCHERS.get(text),
    ),
    rewriteTarget: reader.demand('rewrite-target', 'a path, with $1 to $9 for groups', (text) =>
      isRewriteTarget(text) ? text : undefined,
    ),
    forward: {
      timeoutMs: limits.some(Boolean) ? Math.max(readMs, sendMs) : undefined,
      connectTimeoutMs: milliseconds('proxy-connect-timeout'),
      guard: guardOf(view, ingress, reader),
    },
    protocol: reader.demand('backend-protocol', 'HTTP, HTTPS, GRPC or GRPCS', (text) =>
      PROTOCOLS.get(text.toUpperCase()),
    ),
  } as const
  return { ...annotated, isClosed: reader.isClosed, problems: reader.problems, notes: reader.notes }
}

/** Whether the Ingress keeps some clients or requests from its backends. */
export function isGuarded({
  isClosed,
  schemes,
  forward: { guard = {} },
}: IngressAnnotationSettings): boolean {
  if (isClosed || schemes.only === 'https') return true
  const { allowedRanges, deniedRanges, limits, login, externalAuth } = guard
  return (allowedRanges ?? deniedRanges ?? limits ?? login ?? externalAuth) !== undefined
}

function guardOf(
  view: InformerCacheReader,
  { metadata }: Ingress,
  reader: IngressAnnotationReader,
): HaproxyAccessRules {
  const ranges = (name: IngressAnnotationName) => reader.demand(name, RANGES, rangesOf)
  const allowed = [ranges('allowlist-source-range'), ranges('whitelist-source-range')]
  const size = reader.read('proxy-body-size', 'a size such as 8m (1m applies until then)', bytesOf)
  const auth = {
    type: reader.text('auth-type'),
    secret: reader.text('auth-secret'),
    secretType: reader.text('auth-secret-type'),
    realm: reader.text('auth-realm'),
  }
  const { login, problem } = loginOf(view, metadata.namespace, auth)
  if (problem !== undefined && login === undefined) reader.close(problem)
  else if (problem !== undefined) reader.problems.push(problem)
  return {
    allowedRanges: allowed.find(Boolean),
    deniedRanges: ranges('denylist-source-range'),
    bodyBytesMax: reader.text('proxy-body-size') === undefined ? undefined : (size ?? MIB),
    limits: clientLimitsOf(metadata, reader),
    login,
    externalAuth: externalAuthOf(view, metadata.namespace, reader),
  }
}

function redirectOf(
  reader: IngressAnnotationReader,
  kind: 'temporal' | 'permanent',
  usual: number,
): ProxyFixedRedirectAction | undefined {
  const status = reader.read(`${kind}-redirect-code`, '301, 302, 303, 307 or 308', (text) =>
    /^30[12378]$/.test(text) ? Number(text) : undefined,
  )
  const what = `an HTTP URL, with no variable but ${REQUEST_URI} at its end`
  return reader.read(`${kind}-redirect`, what, (text): ProxyFixedRedirectAction | undefined => {
    const addsRequest = text.endsWith(REQUEST_URI)
    const url = addsRequest ? text.slice(0, -REQUEST_URI.length) : text
    if (!/^https?:\/\/[^/]/.test(url) || !LOCATION.test(url)) return undefined
    return { type: 'relocate', status: status ?? usual, url, addsRequest }
  })
}

function bytesOf(text: string): number | undefined {
  const [, count, unit] = /^(\d+)([bkmg]?)$/.exec(text.toLowerCase()) ?? []
  const bytes = Number(count) * 1024 ** 'bkmg'.indexOf(unit || 'b')
  return Number.isSafeInteger(bytes) ? bytes : undefined
}
