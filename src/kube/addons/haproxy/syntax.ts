import { isIP } from 'node:net'

// What HTTP allows in the places where a model has a user's text. Translations report what fails
// these checks, and the renderer refuses it.

/** Whether the text is a token, as header names, methods and Gateway API's query names are. */
export function isToken(text: string): boolean {
  return /^[\w!#$%&'*+.^`|~-]{1,256}$/.test(text)
}

/** Whether a header can have this value: it has no control character but tabs. */
export function isHeaderValue(text: string): boolean {
  return Buffer.byteLength(text) <= 4096 && /^[\t -~\u0080-\uffff]*$/.test(text)
}

/** Whether the text is an absolute path as it stands in a request line. */
export function isPath(text: string): boolean {
  return text.length <= 1024 && /^\/[!-~]*$/.test(text) && !/[?#]/.test(text)
}

/** Whether the text is a DNS name in lower case. */
export function isHostName(text: string): boolean {
  return text.length <= 253 && text.split('.').every((label) => /^[a-z0-9][a-z0-9-]*$/.test(label))
}

/** Whether the text is a DNS name, with or without `*.` before it. */
export function isHostPattern(text: string): boolean {
  return isHostName(text.replace(/^\*\./, ''))
}

/** Whether a route may change this header. The others frame messages on a shared connection. */
export function isChangeable(header: string): boolean {
  return isToken(header) && !/^(content-length|transfer-encoding|connection|upgrade)$/i.test(header)
}

/** Whether the text is an IP address or a CIDR. */
export function isRange(text: string): boolean {
  const [, address = '', bits = '0'] = /^([\da-f:.]+)(?:\/(0|[1-9]\d*))?$/i.exec(text) ?? []
  return isIP(address) !== 0 && Number(bits) <= (isIP(address) === 4 ? 32 : 128)
}

/** The ranges of a list with commas, or undefined if one of them is wrong. */
export function rangesOf(text: string): readonly string[] | undefined {
  const ranges = text.split(',').map((one) => one.trim())
  return ranges.every(isRange) ? ranges : undefined
}

/** Whether the text can follow a {@link isPattern} as a new path. */
export function isRewriteTarget(text: string): boolean {
  return /^[/$]/.test(text) && isPath(`/${text}`) && !/\\|\$(?![1-9])/.test(text)
}

const ESCAPE = /\\[dDwWsS\W]/.source
const PATTERN_PART = new RegExp(
  [
    ESCAPE,
    // PCRE reads `[:a:]`, `[.a.]` and `[=a=]` as POSIX classes.
    `\\[(?!([:.=])(?:\\\\.|[^\\]])*\\1\\])\\^?(?:${ESCAPE}|[^[\\]\\\\])+\\]`,
    /\(\?[:=!]/.source,
    /\((?!\?)/.source,
    // A repeated group can take exponential time, in a proxy that all namespaces share.
    /\)(?![*+{])/.source,
    /\{\d{1,3}(?:,\d{0,3})?\}/.source,
    /[^\\[\](){}]/.source,
  ].join('|'),
  'gy',
)

/**
 * Whether the text is a regular expression in a subset that PCRE and JavaScript read alike. HAProxy
 * refuses a whole configuration for one that it cannot compile.
 */
export function isPattern(text: string): boolean {
  if (!/^[!-~]{1,400}$/.test(text) || text.includes('[^]')) return false
  if (text.match(PATTERN_PART)?.join('') !== text) return false
  const strict = text.replace(/\\\W/g, (pair) => `\\x${pair.charCodeAt(1).toString(16)}`)
  try {
    return new RegExp(strict, 'u').unicode
  } catch {
    return false
  }
}

const HASHES = [
  /^\$(apr1|1)\$[\w./]{1,8}\$[\w./]{22}$/,
  // A check holds up the whole proxy, so the cost is limited.
  /^\$2[aby]\$(0[4-9]|1[0-2])\$[./A-Za-z\d]{53}$/,
  /^\$[56]\$(rounds=[1-9]\d{3,4}\$)?[\w./]{1,16}\$[\w./]{43,86}$/,
  /^\{SHA\}[\w+/]{27}=$/,
]

/** Whether the proxy can check a password against this hash of htpasswd. */
export function isPasswordHash(text: string): boolean {
  return HASHES.some((form) => form.test(text))
}
