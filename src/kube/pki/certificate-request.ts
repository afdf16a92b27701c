import 'reflect-metadata'
import { createPublicKey, verify } from 'node:crypto'
import { isIP } from 'node:net'
import {
  Pkcs10CertificateRequest,
  SubjectAlternativeNameExtension,
  type Name,
} from '@peculiar/x509'
import type { ParsedPkcs10Request } from '../api/objects/credentials/signing-requests.ts'

const PEM = /-----BEGIN CERTIFICATE REQUEST-----([^-]*)-----END CERTIFICATE REQUEST-----/
/** The attributes of X.520, by the library's names or by OID. */
const X520 = /^(CN|O|OU|C|L|ST|G|I|SN|T|2\.5\.4\.\d+)$/

/**
 * Parses the `spec.request` of a signing request. Undefined if that is no PEM request; throws if it
 * is malformed.
 */
export function parseCertificateRequest(base64: string): ParsedPkcs10Request | undefined {
  const [, body] = PEM.exec(Buffer.from(base64, 'base64').toString()) ?? []
  return body === undefined ? undefined : parseRequestBytes(Buffer.from(body, 'base64'))
}

/** Parses a request in DER. Throws if it is malformed. */
export function parseRequestBytes(der: Uint8Array): ParsedPkcs10Request {
  const request = new Pkcs10CertificateRequest(new Uint8Array(der))
  const subject = subjectOf(request.subjectName)
  const publicKey = Buffer.from(request.publicKey.rawData)
  const names = request.extensions.flatMap((extension) => {
    return extension instanceof SubjectAlternativeNameExtension ? extension.names.items : []
  })
  const valuesOf = (wanted: string): string[] =>
    subject.filter(([type]) => type === wanted).map(([, value]) => value)
  const namesOf = (wanted: string): string[] =>
    names.filter(({ type }) => type === wanted).map(({ value }) => value)
  // The library also reads an address with a mask, and other lengths as text.
  if (namesOf('ip').some((ip) => isIP(ip) === 0)) throw new Error('a name is not an IP address')
  return {
    subject,
    commonName: valuesOf('CN')[0] ?? '',
    organizations: valuesOf('O'),
    names: { dns: namesOf('dns'), ip: namesOf('ip'), email: namesOf('email'), url: namesOf('url') },
    publicKey,
    isSigned: () => isSigned(request, publicKey),
  }
}

function subjectOf(name: Name): ParsedPkcs10Request['subject'] {
  const all = name
    .toJSON()
    .flatMap((part) => Object.entries(part))
    .filter(([type]) => X520.test(type))
    .flatMap(([type, values]) => values.map((value) => [type, unescaped(value)] as const))
  const last = all.findLast(([type]) => type === 'CN')
  return all.filter((attribute) => attribute[0] !== 'CN' || attribute === last)
}

/** The library's JSON has a backslash before each backslash, and before a leading # or quote. */
function unescaped(value: string): string {
  return value.replaceAll(/\\([\\#"])/g, '$1')
}

/** The library verifies only asynchronously, and validation cannot wait, so Node does it. */
function isSigned(request: Pkcs10CertificateRequest, publicKey: Buffer): boolean | undefined {
  const { name, hash } = request.signatureAlgorithm as { name: string; hash?: { name: string } }
  const digest = hash?.name ?? ''
  const isHashed = /^(ECDSA|RSASSA-PKCS1-v1_5)$/.test(name) && /^SHA-(256|384|512)$/.test(digest)
  if (!isHashed && name !== 'Ed25519') return undefined
  const key = createPublicKey({ key: publicKey, format: 'der', type: 'spki' })
  // The library's types hide the signed bytes.
  const signed = Buffer.from(request['tbs'] as ArrayBuffer)
  return verify(isHashed ? digest : null, signed, key, Buffer.from(request.signature))
}
