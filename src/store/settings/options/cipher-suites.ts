import { getCiphers } from 'node:tls'

/** The cipher suites of TLS 1.2 that Go knows, by its names, with OpenSSL's. */
const SUITES: Readonly<Record<string, string>> = {
  TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA: 'ECDHE-ECDSA-AES128-SHA',
  TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256: 'ECDHE-ECDSA-AES128-SHA256',
  TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256: 'ECDHE-ECDSA-AES128-GCM-SHA256',
  TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA: 'ECDHE-ECDSA-AES256-SHA',
  TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384: 'ECDHE-ECDSA-AES256-GCM-SHA384',
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305: 'ECDHE-ECDSA-CHACHA20-POLY1305',
  TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256: 'ECDHE-ECDSA-CHACHA20-POLY1305',
  TLS_ECDHE_ECDSA_WITH_RC4_128_SHA: 'ECDHE-ECDSA-RC4-SHA',
  TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA: 'ECDHE-RSA-DES-CBC3-SHA',
  TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA: 'ECDHE-RSA-AES128-SHA',
  TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256: 'ECDHE-RSA-AES128-SHA256',
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256: 'ECDHE-RSA-AES128-GCM-SHA256',
  TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA: 'ECDHE-RSA-AES256-SHA',
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384: 'ECDHE-RSA-AES256-GCM-SHA384',
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305: 'ECDHE-RSA-CHACHA20-POLY1305',
  TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256: 'ECDHE-RSA-CHACHA20-POLY1305',
  TLS_ECDHE_RSA_WITH_RC4_128_SHA: 'ECDHE-RSA-RC4-SHA',
  TLS_RSA_WITH_3DES_EDE_CBC_SHA: 'DES-CBC3-SHA',
  TLS_RSA_WITH_AES_128_CBC_SHA: 'AES128-SHA',
  TLS_RSA_WITH_AES_128_CBC_SHA256: 'AES128-SHA256',
  TLS_RSA_WITH_AES_128_GCM_SHA256: 'AES128-GCM-SHA256',
  TLS_RSA_WITH_AES_256_CBC_SHA: 'AES256-SHA',
  TLS_RSA_WITH_AES_256_GCM_SHA384: 'AES256-GCM-SHA384',
  TLS_RSA_WITH_RC4_128_SHA: 'RC4-SHA',
}

/** The suites of TLS 1.3. Go accepts their names, and always enables all of them. */
const ALWAYS_ON = /^TLS_(AES|CHACHA20)_/

/** Turns Go's names into a list for OpenSSL. Undefined leaves the choice to Node. */
export function opensslCiphers(names: readonly string[]): string | undefined {
  const usable = names.filter(isAvailable).map((name) => SUITES[name])
  return usable.length === 0 ? undefined : usable.join(':')
}

/** The named suites that Go knows and this build of OpenSSL lacks, such as 3DES and RC4. */
export function unavailableSuites(names: readonly string[]): readonly string[] {
  return names.filter((name) => Object.hasOwn(SUITES, name) && !isAvailable(name))
}

/** Why the list cannot be used, or undefined if it can. */
export function refuseSuites(names: readonly string[]): string | undefined {
  const unknown = names.find((name) => !ALWAYS_ON.test(name) && !Object.hasOwn(SUITES, name))
  if (unknown !== undefined) return `--cipher-suites: unknown cipher suite ${unknown}`
  const missing = unavailableSuites(names)
  if (missing.length === 0 || names.some(isAvailable)) return undefined
  // Node would fall back to its defaults, which the list does not allow.
  return `--cipher-suites: Node.js lacks ${missing.join(', ')}; add another TLS 1.2 suite`
}

function isAvailable(name: string): boolean {
  return Object.hasOwn(SUITES, name) && getCiphers().includes(SUITES[name]?.toLowerCase() ?? '')
}
