import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  randomBytes,
  sign,
  X509Certificate,
  type KeyObject,
} from 'node:crypto'
import { ADDRESS_BITS, parseAddress } from '../../api/addresses.ts'
import { element, sequence, TAG, text, time } from './der.ts'

const DAY_MS = 24 * 3_600_000
/** Certificates are backdated, because a client's clock may be behind. */
const EARLIER_MS = 3_600_000
const CURVE = 'prime256v1'
/** The point of a P-256 key, at the end of its SubjectPublicKeyInfo. */
const POINT_BYTES = 65

/** The hex of each OID's DER contents. */
const OID = {
  CN: '550403',
  O: '55040a',
  subjectKeyId: '551d0e',
  keyUsage: '551d0f',
  alternativeNames: '551d11',
  basicConstraints: '551d13',
  authorityKeyId: '551d23',
  extendedKeyUsage: '551d25',
  serverAuth: '2b06010505070301',
  clientAuth: '2b06010505070302',
  ecdsaWithSha256: '2a8648ce3d040302',
} as const
/** Bit strings: digitalSignature, and for a CA also keyCertSign and cRLSign. */
const KEY_USAGE = { leaf: '0780', authority: '0186' }
const TRUE = element(TAG.boolean, 'ff')

/** What a certificate says. */
export interface CertificateSpec {
  /** A name in DER, as from {@link distinguishedName}. */
  readonly subject: Uint8Array
  /** The subject's private key. */
  readonly key: KeyObject
  readonly days: number
  readonly isAuthority: boolean
  readonly usages?: readonly ('serverAuth' | 'clientAuth')[]
  /** DNS names and IP addresses. */
  readonly hosts?: readonly string[]
}

/** Who signs a certificate. */
export interface Issuer extends Pick<CertificateSpec, 'subject' | 'key'> {
  readonly keyId?: Uint8Array | undefined
}

/** A new P-256 private key. */
export function newKey(): KeyObject {
  // Parsed from text: exporting a generated key object can deadlock Node 20 in a collection.
  const { privateKey } = generateKeyPairSync('ec', {
    namedCurve: CURVE,
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  })
  return createPrivateKey(privateKey)
}

/** The private key as PEM. */
export function keyText(key: KeyObject): string {
  return key.export({ type: 'pkcs8', format: 'pem' }).toString().trimEnd()
}

/** Reads a private key from PEM. Throws unless it is a P-256 key. */
export function readKey(pem: string): KeyObject {
  const key = createPrivateKey(pem)
  if (key.asymmetricKeyDetails?.namedCurve !== CURVE) throw new Error('it is of another type')
  return key
}

/** The DER of a name with these attributes. */
export function distinguishedName(...parts: readonly (readonly ['O' | 'CN', string])[]): Buffer {
  return sequence(
    ...parts.map(([type, value]) => element(TAG.set, sequence(oid(type), text(value)))),
  )
}

/**
 * Signs a certificate (RFC 5280, 4.1); without an issuer, with its own key. @peculiar/x509 could
 * too, but every process that loads it pays with start time and resident memory.
 */
export function signCertificate(spec: CertificateSpec, issuer: Issuer = spec): X509Certificate {
  const now = Date.now()
  const algorithm = sequence(oid('ecdsaWithSha256'))
  const publicKey = createPublicKey(spec.key).export({ type: 'spki', format: 'der' })
  const signed = sequence(
    element(TAG.version, element(TAG.integer, '02')),
    // The first byte keeps the serial number positive and minimal.
    element(TAG.integer, '01', randomBytes(16)),
    algorithm,
    issuer.subject,
    sequence(time(new Date(now - EARLIER_MS)), time(new Date(now + spec.days * DAY_MS))),
    spec.subject,
    publicKey,
    element(TAG.extensions, sequence(...extensionsOf(spec, publicKey, issuer))),
  )
  const signature = element(TAG.bits, '00', sign('sha256', signed, issuer.key))
  return new X509Certificate(sequence(signed, algorithm, signature))
}

function extensionsOf(spec: CertificateSpec, publicKey: Buffer, { keyId }: Issuer): Buffer[] {
  const { isAuthority, usages = [], hosts = [] } = spec
  const ownId = createHash('sha1').update(publicKey.subarray(-POINT_BYTES)).digest()
  const keyUsage = element(TAG.bits, KEY_USAGE[isAuthority ? 'authority' : 'leaf'])
  const all = [
    sequence(oid('basicConstraints'), TRUE, octets(isAuthority ? sequence(TRUE) : sequence())),
    sequence(oid('keyUsage'), TRUE, octets(keyUsage)),
    sequence(oid('subjectKeyId'), octets(octets(ownId))),
  ]
  const add = (name: keyof typeof OID, items: readonly Buffer[]): void => {
    if (items.length > 0) all.push(sequence(oid(name), octets(sequence(...items))))
  }
  add('extendedKeyUsage', usages.map(oid))
  add('authorityKeyId', keyId === undefined ? [] : [element(TAG.keyId, keyId)])
  add('alternativeNames', hosts.map(alternativeName))
  return all
}

function alternativeName(host: string): Buffer {
  const address = parseAddress(host)
  if (address === undefined) return element(TAG.dnsName, Buffer.from(host))
  const digits = ADDRESS_BITS[address.family] / 4
  return element(TAG.ipAddress, address.value.toString(16).padStart(digits, '0'))
}

function oid(name: keyof typeof OID): Buffer {
  return element(TAG.oid, OID[name])
}

function octets(bytes: Uint8Array): Buffer {
  return element(TAG.octets, bytes)
}
