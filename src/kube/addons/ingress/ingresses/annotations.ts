// The annotations of ingress-nginx that Keelson carries out.
import type { Ingress } from '../../../api/generated/networking.ts'
import type { View } from '../../../client/cache/view.ts'
import { quoted } from '../../gateway-api/unsupported.ts'
import type { Forward, Guard, Pool, Relocate } from '../../haproxy/model.ts'
import { isRange, isRewriteTarget } from '../../haproxy/syntax.ts'
import { loginOf } from './login.ts'

const PREFIX = 'nginx.ingress.kubernetes.io/'

const NAMES = [
  'allowlist-source-range',
  'app-root',
  'auth-realm',
  'auth-secret',
  'auth-secret-type',
  'auth-type',
  'backend-protocol',
  'denylist-source-range',
  'force-ssl-redirect',
  'permanent-redirect',
  'permanent-redirect-code',
  'proxy-body-size',
  'proxy-connect-timeout',
  'proxy-read-timeout',
  'proxy-send-timeout',
  'rewrite-target',
  'ssl-redirect',
  'temporal-redirect',
  'temporal-redirect-code',
  'use-regex',
  'whitelist-source-range',
] as const
type Name = (typeof NAMES)[number]

/** What the annotations ask for all paths of an Ingress. */
export interface Annotated {
  /** A guard or the rewrite is wrong, so serving the paths could expose too much. */
  readonly isClosed: boolean
  readonly toHttps: 'always' | 'withCertificate' | undefined
  readonly redirect: Relocate | undefined
  readonly appRoot: string | undefined
  readonly usesPatterns: boolean
  readonly rewriteTarget: string | undefined
  readonly forward: Pick<Forward, 'timeoutMs' | 'connectTimeoutMs' | 'guard'>
  readonly protocol: Pick<Pool, 'isHttp2' | 'tls'> | undefined
  readonly problems: readonly string[]
}

const UNCHECKED_TLS = { ca: null }
const PROTOCOLS = new Map<string, Annotated['protocol']>([
  ['HTTP', {}],
  ['HTTPS', { tls: UNCHECKED_TLS }],
  ['GRPC', { isHttp2: true }],
  ['GRPCS', { isHttp2: true, tls: UNCHECKED_TLS }],
])
const MIB = 1024 * 1024
const REQUEST_URI = '$request_uri'
/** What a Location may hold. To nginx, `$` starts a variable. */
const LOCATION = /^[!-#%-[\]-~]{1,2048}$/

/** Whether an annotation is one of those that Keelson carries out. */
export function isCarriedOut(key: string): boolean {
  return NAMES.some((name) => key === PREFIX + name)
}

/** The name of the Secret with an Ingress's passwords, if it names one. */
export function authSecretOf({ metadata }: Ingress): string | undefined {
  return metadata.annotations?.[`${PREFIX}auth-secret`]?.trim().split('/').at(-1)
}

/** Reads the annotations of an Ingress. */
export function readAnnotations(view: View, ingress: Ingress): Annotated {
  const reader = new Reader(ingress)
  const flag = (name: Name) => reader.read(name, 'true or false', booleanOf)
  const milliseconds = (name: Name) =>
    reader.read(name, 'a number of seconds', (text) =>
      /^[1-9]\d{0,5}$/.test(text) ? Number(text) * 1000 : undefined,
    )
  // HAProxy has one time-out for both directions.
  const limits = [milliseconds('proxy-read-timeout'), milliseconds('proxy-send-timeout')]
  const [readMs = 60_000, sendMs = 0] = limits
  const isForced = flag('force-ssl-redirect')
  const isWanted = flag('ssl-redirect')
  const annotated = {
    toHttps: isForced ? 'always' : isWanted ? 'withCertificate' : undefined,
    redirect: redirectOf(reader, 'temporal', 302) ?? redirectOf(reader, 'permanent', 301),
    appRoot: reader.read('app-root', 'a path other than /', (text) =>
      /^\/[^/]/.test(text) && LOCATION.test(text) ? text : undefined,
    ),
    usesPatterns: reader.demand('use-regex', 'true or false', booleanOf) === true,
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
  return { ...annotated, isClosed: reader.isClosed, problems: reader.problems }
}

/** Reads values, and collects what is wrong with them. */
class Reader {
  readonly problems: string[] = []
  isClosed = false
  readonly #annotations: Ingress['metadata']['annotations']

  constructor({ metadata }: Ingress) {
    this.#annotations = metadata.annotations
  }

  text(name: Name): string | undefined {
    return this.#annotations?.[PREFIX + name]?.trim()
  }

  /** A wrong value counts as none. */
  read<Value>(name: Name, what: string, parse: (text: string) => Value | undefined) {
    return this.#parse(name, what, parse, (problem) => this.problems.push(problem))
  }

  /** A wrong value closes the Ingress. */
  demand<Value>(name: Name, what: string, parse: (text: string) => Value | undefined) {
    return this.#parse(name, what, parse, (problem) => this.close(problem))
  }

  close(problem: string): void {
    this.isClosed = true
    this.problems.push(`${problem}; all requests get 503`)
  }

  #parse<Value>(
    name: Name,
    what: string,
    parse: (text: string) => Value | undefined,
    report: (problem: string) => void,
  ): Value | undefined {
    const text = this.text(name)
    if (text === undefined) return undefined
    const value = parse(text)
    if (value === undefined) report(`${PREFIX}${name} must be ${what}, not ${quoted(text)}`)
    return value
  }
}

function guardOf(view: View, { metadata }: Ingress, reader: Reader): Guard {
  const ranges = (name: Name) =>
    reader.demand(name, 'IP addresses or CIDRs with commas between them', (text) => {
      const all = text.split(',').map((one) => one.trim())
      return all.every(isRange) ? all : undefined
    })
  const allowed = [ranges('allowlist-source-range'), ranges('whitelist-source-range')]
  const size = reader.read('proxy-body-size', 'a size such as 8m, or it counts as 1m', bytesOf)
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
    login,
  }
}

function redirectOf(
  reader: Reader,
  kind: 'temporal' | 'permanent',
  usual: number,
): Relocate | undefined {
  const status = reader.read(`${kind}-redirect-code`, '301, 302, 303, 307 or 308', (text) =>
    /^30[12378]$/.test(text) ? Number(text) : undefined,
  )
  const what = `an HTTP URL, with no variable but ${REQUEST_URI} at its end`
  return reader.read(`${kind}-redirect`, what, (text): Relocate | undefined => {
    const addsRequest = text.endsWith(REQUEST_URI)
    const url = addsRequest ? text.slice(0, -REQUEST_URI.length) : text
    if (!/^https?:\/\/[^/]/.test(url) || !LOCATION.test(url)) return undefined
    return { type: 'relocate', status: status ?? usual, url, addsRequest }
  })
}

/** The spellings that Go takes. */
function booleanOf(text: string): boolean | undefined {
  if (/^(1|t|T|true|True|TRUE)$/.test(text)) return true
  return /^(0|f|F|false|False|FALSE)$/.test(text) ? false : undefined
}

function bytesOf(text: string): number | undefined {
  const [, count, unit] = /^(\d+)([bkmg]?)$/.exec(text.toLowerCase()) ?? []
  const bytes = Number(count) * 1024 ** 'bkmg'.indexOf(unit || 'b')
  return Number.isSafeInteger(bytes) ? bytes : undefined
}
