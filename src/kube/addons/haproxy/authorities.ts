import { X509Certificate } from 'node:crypto'

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[\s\w+/=]*-----END CERTIFICATE-----/g
const bundles = new WeakMap<object, string>()

/**
 * The certificates of a bundle as PEM, parsed once for each version of the object that holds it.
 * Empty if one is damaged, for which HAProxy would refuse its whole configuration.
 */
export function authoritiesIn(holder: object, text = ''): string {
  return bundles.getOrInsertComputed(holder, () => parseBundle(text))
}

function parseBundle(text: string): string {
  try {
    return (text.match(CERTIFICATE) ?? []).map((block) => new X509Certificate(block)).join('')
  } catch {
    return ''
  }
}
