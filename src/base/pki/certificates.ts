import 'reflect-metadata'
import { createPrivateKey, createPublicKey, randomBytes, webcrypto } from 'node:crypto'
import { isIP } from 'node:net'
import { PemConverter } from '@peculiar/x509'
import { timedSerial } from '../index.ts'

const DAY_MS = 24 * 3_600_000
/** Certificates are backdated, because a client's clock may be behind. */
const EARLIER_MS = 3_600_000
const AUTHORITY_MS = 3650 * DAY_MS
/** A clock that shows an earlier time is wrong. */
const EARLIEST = Date.UTC(2026, 0)

/** The algorithm of all generated keys. */
export const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const
const RSA = { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' } as const

export function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify'])
}

/** The private key as PEM. */
export async function keyText({ privateKey }: webcrypto.CryptoKeyPair): Promise<string> {
  return PemConverter.encode(await webcrypto.subtle.exportKey('pkcs8', privateKey), 'PRIVATE KEY')
}

/** Imports an RSA or ECDSA key pair from a private key's PEM, in PKCS #8, PKCS #1 or SEC 1. */
export async function readKeys(text: string): Promise<webcrypto.CryptoKeyPair> {
  const { subtle } = webcrypto
  const key = createPrivateKey(text)
  const { kty, crv: namedCurve = '' } = key.export({ format: 'jwk' })
  if (kty !== 'RSA' && kty !== 'EC') throw new Error(`its type is ${key.asymmetricKeyType}`)
  const kind = kty === 'RSA' ? RSA : { name: 'ECDSA', namedCurve }
  const spki = createPublicKey(key).export({ type: 'spki', format: 'der' })
  const pkcs8 = key.export({ type: 'pkcs8', format: 'der' })
  const [privateKey, publicKey] = await Promise.all([
    subtle.importKey('pkcs8', pkcs8, kind, false, ['sign']),
    subtle.importKey('spki', spki, kind, true, ['verify']),
  ])
  return { privateKey, publicKey }
}

/** The algorithm with which a key of {@link readKeys} or {@link newKeys} signs certificates. */
export function signingAlgorithmOf(key: webcrypto.CryptoKey): { name: string; hash: string } {
  return { name: key.algorithm.name, hash: 'SHA-256' }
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
