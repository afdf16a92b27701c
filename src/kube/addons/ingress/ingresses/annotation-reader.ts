import type { Ingress } from '../../../api/generated/networking.ts'
import type { KubeEventDraft } from '../../../client/event-recorder.ts'
import { quoted } from '../../gateway-api/unsupported.ts'

/** What the names of ingress-nginx's annotations start with. */
export const PREFIX = 'nginx.ingress.kubernetes.io/'

/** What the names of Traefik's annotations start with. */
export const TRAEFIK = 'traefik.ingress.kubernetes.io/'

/** Traefik's choice of how paths of the type `ImplementationSpecific` are matched. */
export const PATH_MATCHER = `${TRAEFIK}router.pathmatcher` as const

/** How a message describes a list of source ranges. */
export const RANGES = 'IP addresses or CIDRs with commas between them'

const NAMES = [
  'allowlist-source-range',
  'app-root',
  'auth-always-set-cookie',
  'auth-method',
  'auth-realm',
  'auth-request-redirect',
  'auth-response-headers',
  'auth-secret',
  'auth-secret-type',
  'auth-signin',
  'auth-signin-redirect-param',
  'auth-snippet',
  'auth-type',
  'auth-url',
  'backend-protocol',
  'canary',
  'denylist-source-range',
  'force-ssl-redirect',
  'limit-allowlist',
  'limit-burst-multiplier',
  'limit-connections',
  'limit-rpm',
  'limit-rps',
  'limit-whitelist',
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

const EXTERNAL_AUTH = /^auth-(url|method|signin|snippet|request|response)/

/** An annotation of ingress-nginx without its prefix, or the whole key of any other. */
export type IngressAnnotationName = (typeof NAMES)[number] | `${string}/${string}`

/** Whether Keelson carries out an annotation. Those that concern plain text have their own list. */
export function isCarriedOut(key: string): boolean {
  return key === PATH_MATCHER || NAMES.some((name) => key === PREFIX + name)
}

/** Reads values, and collects what is wrong with them. */
export class IngressAnnotationReader {
  readonly problems: string[] = []
  /** Events that explain a value which is not wrong. */
  readonly notes: KubeEventDraft[] = []
  isClosed = false
  readonly annotations: Readonly<Record<string, string>>

  constructor({ metadata }: Ingress) {
    this.annotations = metadata.annotations ?? {}
  }

  text(name: IngressAnnotationName): string | undefined {
    return this.annotations[keyOf(name)]?.trim()
  }

  /** A wrong value counts as none. */
  read<Value>(
    name: IngressAnnotationName,
    what: string,
    parse: (text: string) => Value | undefined,
  ) {
    return this.#parse(name, what, parse, (problem) => this.problems.push(problem))
  }

  /** A wrong value closes the Ingress. */
  demand<Value>(
    name: IngressAnnotationName,
    what: string,
    parse: (text: string) => Value | undefined,
  ) {
    return this.#parse(name, what, parse, (problem) => this.close(problem))
  }

  close(problem: string): void {
    this.isClosed = true
    this.problems.push(`${problem}; all requests get 503`)
  }

  #parse<Value>(
    name: IngressAnnotationName,
    what: string,
    parse: (text: string) => Value | undefined,
    report: (problem: string) => void,
  ): Value | undefined {
    const text = this.text(name)
    // Charts render these as empty when they are not set, and ingress-nginx then ignores them.
    if (text === undefined || (text === '' && EXTERNAL_AUTH.test(name))) return undefined
    const value = parse(text)
    if (value === undefined) report(`${keyOf(name)} must be ${what}, not ${quoted(text)}`)
    return value
  }
}

function keyOf(name: IngressAnnotationName): string {
  return name.includes('/') ? name : PREFIX + name
}

/** The spellings that Go takes. */
export function booleanOf(text: string): boolean | undefined {
  if (/^(1|t|T|true|True|TRUE)$/.test(text)) return true
  return /^(0|f|F|false|False|FALSE)$/.test(text) ? false : undefined
}
