import { createPublicKey, verify } from 'node:crypto'
import { addressText } from '../addresses.ts'

/** The OIDs of the attributes that make a certificate's user. */
export const COMMON_NAME = '2.5.4.3'
const ORGANIZATION = '2.5.4.10'

/** What a certificate request (RFC 2986) asks for. Its other extensions are never honoured. */
export interface CertificateRequest {
  /** The subject's X.520 attributes in order. Of several common names, only the last is kept. */
  readonly subject: readonly (readonly [oid: string, value: string])[]
  readonly commonName: string
  readonly organizations: readonly string[]
  readonly names: Readonly<Record<'dns' | 'ip' | 'email' | 'url', readonly string[]>>
  /** A SubjectPublicKeyInfo, as DER. */
  readonly publicKey: Buffer
  /** Whether the request is signed with its own key. Undefined for an unknown algorithm. */
  readonly isSigned: () => boolean | undefined
}

interface Element {
  readonly tag: number
  readonly whole: Buffer
  readonly content: Buffer
}

const PEM = /-----BEGIN CERTIFICATE REQUEST-----([^-]*)-----END CERTIFICATE REQUEST-----/
const EXTENSION_REQUEST = '2a864886f70d01090e'
const ALTERNATIVE_NAMES = '551d11'
const TAGS = { utf8: 0x0c, bmp: 0x1e, email: 0x81, dns: 0x82, url: 0x86, ip: 0x87 }

/** The digest by signature OID (RSA, ECDSA, Ed25519). */
const DIGESTS: Readonly<Record<string, string | null>> = {
  '2a864886f70d01010b': 'sha256',
  '2a864886f70d01010c': 'sha384',
  '2a864886f70d01010d': 'sha512',
  '2a8648ce3d040302': 'sha256',
  '2a8648ce3d040303': 'sha384',
  '2a8648ce3d040304': 'sha512',
  '2b6570': null,
}

/**
 * Parses the `spec.request` of a signing request. Undefined if that is no PEM request; throws if it
 * is malformed. The X.509 library is not used: it verifies only asynchronously, and loads slowly.
 */
export function parseCertificateRequest(base64: string): CertificateRequest | undefined {
  const [, body] = PEM.exec(Buffer.from(base64, 'base64').toString()) ?? []
  if (body === undefined) return undefined
  const request = element(Buffer.from(body, 'base64'))
  const info = child(request, 0)
  const signature = child(request, 2).content.subarray(1)
  const digest = DIGESTS[oidOf(child(request, 1))]
  const subject = subjectOf(child(info, 1))
  const publicKey = child(info, 2).whole
  const valuesOf = (oid: string): string[] =>
    subject.filter(([type]) => type === oid).map(([, value]) => value)
  return {
    subject,
    commonName: valuesOf(COMMON_NAME)[0] ?? '',
    organizations: valuesOf(ORGANIZATION),
    names: alternativeNames(children(info)[3]),
    publicKey,
    isSigned: () => {
      if (digest === undefined) return undefined
      const key = createPublicKey({ key: publicKey, format: 'der', type: 'spki' })
      return verify(digest, info.whole, key, signature)
    },
  }
}

function subjectOf(name: Element): CertificateRequest['subject'] {
  const all = children(name)
    .flatMap(children)
    .filter((attribute) => /^5504[0-7].$/.test(oidOf(attribute)))
    .map((one) => [`2.5.4.${child(one, 0).content.readUInt8(2)}`, textOf(child(one, 1))] as const)
  const last = all.findLast(([oid]) => oid === COMMON_NAME)
  return all.filter((attribute) => attribute[0] !== COMMON_NAME || attribute === last)
}

function alternativeNames(attributes: Element | undefined): CertificateRequest['names'] {
  const all = (attributes === undefined ? [] : children(attributes))
    .filter((attribute) => oidOf(attribute) === EXTENSION_REQUEST)
    .flatMap((attribute) => children(child(child(attribute, 1), 0)))
    .filter((extension) => oidOf(extension) === ALTERNATIVE_NAMES)
    .flatMap((extension) => children(element(child(extension, -1).content)))
  const tagged = (wanted: number): Element[] => all.filter(({ tag }) => tag === wanted)
  return {
    dns: tagged(TAGS.dns).map(textOf),
    ip: tagged(TAGS.ip).map(ipOf),
    email: tagged(TAGS.email).map(textOf),
    url: tagged(TAGS.url).map(textOf),
  }
}

function ipOf({ content }: Element): string {
  if (content.length !== 4 && content.length !== 16) throw new Error('malformed IP address')
  const value = BigInt(`0x${content.toString('hex')}`)
  return addressText({ family: content.length === 4 ? 'IPv4' : 'IPv6', value })
}

function textOf({ tag, content }: Element): string {
  if (tag === TAGS.bmp) return Buffer.from(content).swap16().toString('utf16le')
  return content.toString(tag === TAGS.utf8 ? 'utf8' : 'latin1')
}

/** The OID with which a sequence starts, in hexadecimal. */
function oidOf(sequence: Element): string {
  return child(sequence, 0).content.toString('hex')
}

function child(parent: Element, index: number): Element {
  const found = children(parent).at(index)
  if (found === undefined) throw new Error('a DER element is missing')
  return found
}

function children({ content }: Element): Element[] {
  const found: Element[] = []
  for (let at = 0; at < content.length;) {
    const next = element(content.subarray(at))
    found.push(next)
    at += next.whole.length
  }
  return found
}

/** The first DER element. Throws if there is none. */
function element(der: Buffer): Element {
  const size = der.readUInt8(1)
  const start = 2 + Math.max(0, size - 0x80)
  const end = start + (size < 0x80 ? size : der.readUIntBE(2, size - 0x80))
  if (end > der.length) throw new Error('a DER element is cut short')
  return { tag: der.readUInt8(0), whole: der.subarray(0, end), content: der.subarray(start, end) }
}
