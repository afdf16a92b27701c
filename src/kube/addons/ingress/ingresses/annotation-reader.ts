import type { Ingress } from '../../../api/generated/networking.ts'
import { quoted } from '../../gateway-api/unsupported.ts'

/** What the names of ingress-nginx's annotations start with. */
export const PREFIX = 'nginx.ingress.kubernetes.io/'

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

const EXTERNAL_AUTH = /^auth-(url|method|signin|snippet|request|response)/

/** An annotation that Keelson carries out, without its prefix. */
export type AnnotationName = (typeof NAMES)[number]

/** Whether an annotation is one of those that Keelson carries out. */
export function isCarriedOut(key: string): boolean {
  return NAMES.some((name) => key === PREFIX + name)
}

/** Reads values, and collects what is wrong with them. */
export class AnnotationReader {
  readonly problems: string[] = []
  isClosed = false
  readonly #annotations: Ingress['metadata']['annotations']

  constructor({ metadata }: Ingress) {
    this.#annotations = metadata.annotations
  }

  text(name: AnnotationName): string | undefined {
    return this.#annotations?.[PREFIX + name]?.trim()
  }

  /** A wrong value counts as none. */
  read<Value>(name: AnnotationName, what: string, parse: (text: string) => Value | undefined) {
    return this.#parse(name, what, parse, (problem) => this.problems.push(problem))
  }

  /** A wrong value closes the Ingress. */
  demand<Value>(name: AnnotationName, what: string, parse: (text: string) => Value | undefined) {
    return this.#parse(name, what, parse, (problem) => this.close(problem))
  }

  close(problem: string): void {
    this.isClosed = true
    this.problems.push(`${problem}; all requests get 503`)
  }

  #parse<Value>(
    name: AnnotationName,
    what: string,
    parse: (text: string) => Value | undefined,
    report: (problem: string) => void,
  ): Value | undefined {
    const text = this.text(name)
    // Charts render these as empty when they are not set, and ingress-nginx then ignores them.
    if (text === undefined || (text === '' && EXTERNAL_AUTH.test(name))) return undefined
    const value = parse(text)
    if (value === undefined) report(`${PREFIX}${name} must be ${what}, not ${quoted(text)}`)
    return value
  }
}

/** The spellings that Go takes. */
export function booleanOf(text: string): boolean | undefined {
  if (/^(1|t|T|true|True|TRUE)$/.test(text)) return true
  return /^(0|f|F|false|False|FALSE)$/.test(text) ? false : undefined
}
