// A pod's private key, and the empty PKCS #10 request that proves its possession.
import { generateKeyPair, sign, type KeyObject } from 'node:crypto'
import { promisify } from 'node:util'

/** A new key. */
export interface PodCertificateKey {
  /** PKCS #8, as PEM. */
  readonly privateKey: string
  /** DER, as base64. */
  readonly stubRequest: string
}

interface PodKeyAlgorithm {
  readonly generate: () => Promise<{ publicKey: KeyObject; privateKey: KeyObject }>
  readonly digest: string | null
  /** The content of the signature's AlgorithmIdentifier, as DER in hex. */
  readonly algorithm: string
}

const SEQUENCE = 0x30
const BIT_STRING = 0x03
const VERSION_AND_EMPTY_SUBJECT = Buffer.from('0201003000', 'hex')
const NO_ATTRIBUTES = Buffer.from('a000', 'hex')

const generate = promisify(generateKeyPair)

const KEY_TYPES: ReadonlyMap<string, PodKeyAlgorithm> = new Map([
  ['RSA3072', rsa(3072)],
  ['RSA4096', rsa(4096)],
  ['ECDSAP256', ecdsa('P-256', 'sha256', '06082a8648ce3d040302')],
  ['ECDSAP384', ecdsa('P-384', 'sha384', '06082a8648ce3d040303')],
  ['ECDSAP521', ecdsa('P-521', 'sha512', '06082a8648ce3d040304')],
  ['ED25519', { generate: () => generate('ed25519'), digest: null, algorithm: '06032b6570' }],
])

/** Generates a key of a projection's `keyType`. */
export async function newPodKey(keyType: string): Promise<PodCertificateKey> {
  const type = KEY_TYPES.get(keyType)
  if (type === undefined) throw new Error(`unknown key type "${keyType}"`)
  const { privateKey, publicKey } = await type.generate()
  const spki = publicKey.export({ type: 'spki', format: 'der' })
  const signed = der(SEQUENCE, VERSION_AND_EMPTY_SUBJECT, spki, NO_ATTRIBUTES)
  const algorithm = der(SEQUENCE, Buffer.from(type.algorithm, 'hex'))
  const signature = der(BIT_STRING, Buffer.of(0), sign(type.digest, signed, privateKey))
  return {
    privateKey: privateKey.export({ type: 'pkcs8', format: 'pem' }),
    stubRequest: der(SEQUENCE, signed, algorithm, signature).toString('base64'),
  }
}

function rsa(modulusLength: number): PodKeyAlgorithm {
  const algorithm = '06092a864886f70d01010b0500'
  return { generate: () => generate('rsa', { modulusLength }), digest: 'sha256', algorithm }
}

function ecdsa(namedCurve: string, digest: string, algorithm: string): PodKeyAlgorithm {
  return { generate: () => generate('ec', { namedCurve }), digest, algorithm }
}

/** One DER value of less than 64 KiB. */
function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts)
  const { length } = content
  const digits = length < 0x100 ? [length] : [length >> 8, length & 0xff]
  const size = length < 0x80 ? digits : [0x80 + digits.length, ...digits]
  return Buffer.concat([Buffer.of(tag, ...size), content])
}
