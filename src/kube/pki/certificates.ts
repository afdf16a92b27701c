import 'reflect-metadata'
import { createPublicKey, randomBytes, webcrypto } from 'node:crypto'
import { isIP } from 'node:net'
import { PemConverter } from '@peculiar/x509'
import { timedSerial } from '../../base/index.ts'

const DAY_MS = 24 * 3_600_000
/** Certificates are backdated, because a client's clock may be behind. */
const EARLIER_MS = 3_600_000
const AUTHORITY_MS = 3650 * DAY_MS
/** A clock that shows an earlier time is wrong. */
const EARLIEST = Date.UTC(2026, 0)

/** The algorithm of all generated keys. */
export const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const

export function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify'])
}

/** The private key as PEM. */
export async function keyText({ privateKey }: webcrypto.CryptoKeyPair): Promise<string> {
  return PemConverter.encode(await webcrypto.subtle.exportKey('pkcs8', privateKey), 'PRIVATE KEY')
}

/** Imports a key pair from the PEM that `keyText` returns. */
export async function readKeys(text: string): Promise<webcrypto.CryptoKeyPair> {
  const { subtle } = webcrypto
  const spki = createPublicKey(text).export({ type: 'spki', format: 'der' })
  const pkcs8 = PemConverter.decodeFirst(text)
  const [privateKey, publicKey] = await Promise.all([
    subtle.importKey('pkcs8', pkcs8, algorithm, false, ['sign']),
    subtle.importKey('spki', spki, algorithm, true, ['verify']),
  ])
  return { privateKey, publicKey }
}

/** A random serial number and the validity period for a new certificate. */
export function validFor(days: number, earlierMs: number = EARLIER_MS) {
  const now = Date.now()
  return {
    serialNumber: timedSerial(now, randomBytes(12)),
    notBefore: new Date(Math.max(0, now - earlierMs)),
    notAfter: new Date(now + days * DAY_MS),
  }
}

/** Nothing renews a CA when the clock is corrected, so a wrong clock must not narrow its life. */
export function authorityValidity(now: number = Date.now()): ReturnType<typeof validFor> {
  return {
    serialNumber: timedSerial(now, randomBytes(12)),
    notBefore: new Date(0),
    notAfter: new Date(Math.max(now, EARLIEST) + AUTHORITY_MS),
  }
}

/** The subject alternative name for a DNS name or an IP address. */
export function alternativeName(host: string) {
  return { type: isIP(host) === 0 ? 'dns' : 'ip', value: host } as const
}
