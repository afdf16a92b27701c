import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { errorText } from '../../../base/index.ts'
import type { Secret } from '../../api/generated/core.ts'
import type { ProxyKeyPair } from '../haproxy/model.ts'
import { isHostPattern } from '../haproxy/syntax.ts'

/** A key pair that HAProxy can load, and the DNS names in its certificate. */
export interface TlsKeyPairWithDnsNames extends ProxyKeyPair {
  readonly names: readonly string[]
}

const CURVES = new Set(['prime256v1', 'secp384r1', 'secp521r1'])
const CHAIN_MAX = 10
const results = new WeakMap<Secret, TlsKeyPairWithDnsNames | string>()

/**
 * The key pair of a TLS Secret, or what is wrong with it. HAProxy refuses a whole configuration for
 * one bad certificate, so this is at least as strict, and passes on only what it has parsed.
 */
export function keyPairOf(secret: Secret): TlsKeyPairWithDnsNames | string {
  let result = results.get(secret)
  if (result !== undefined) return result
  try {
    result = parse(fileOf(secret, 'tls.crt'), fileOf(secret, 'tls.key'))
  } catch (error) {
    result = errorText(error).replace(/^error:\w+:[^:]*:[^:]*:/, '')
  }
  results.set(secret, result)
  return result
}

function fileOf({ data }: Secret, name: string): string {
  const text = Buffer.from(data?.[name] ?? '', 'base64').toString()
  if (!text.includes('-----BEGIN ')) throw new Error(`${name} has no PEM data`)
  return text
}

function parse(chainText: string, keyText: string): TlsKeyPairWithDnsNames {
  const blocks = chainText.match(/-----BEGIN CERTIFICATE-----[\s\w+/=]*-----END CERTIFICATE-----/g)
  if (blocks !== null && blocks.length > CHAIN_MAX) throw new Error('the chain is too long')
  const chain = blocks?.map((block) => new X509Certificate(block)) ?? []
  const [leaf] = chain
  if (leaf === undefined) throw new Error('tls.crt has no certificate')
  const privateKey = parseKey(keyText)
  if (!leaf.checkPrivateKey(privateKey)) throw new Error('tls.key is not the key of tls.crt')
  const certificate = chain.join('')
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' })
  // The level of current OpenSSL builds, which refuse short keys and SHA-1.
  createSecureContext({ cert: certificate, key, ciphers: 'DEFAULT:@SECLEVEL=2' })
  const names = (leaf.subjectAltName ?? '')
    .split(', ')
    .flatMap((entry) => (entry.startsWith('DNS:') ? [entry.slice(4).toLowerCase()] : []))
  return { certificate, key, names: names.filter(isHostPattern) }
}

function parseKey(text: string): KeyObject {
  let key: KeyObject
  try {
    key = createPrivateKey(text)
  } catch {
    throw new Error('tls.key is damaged or encrypted')
  }
  const curve = key.asymmetricKeyDetails?.namedCurve ?? ''
  if (key.asymmetricKeyType === 'rsa' || CURVES.has(curve)) return key
  throw new Error('the key must be RSA, or ECDSA on P-256, P-384 or P-521')
}
