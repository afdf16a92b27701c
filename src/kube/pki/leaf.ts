import 'reflect-metadata'
import { webcrypto } from 'node:crypto'
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  Name,
  PublicKey,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509CertificateGenerator,
  type Extension,
  type JsonGeneralName,
  type X509Certificate,
} from '@peculiar/x509'
import {
  BACKDATE_MS,
  type CertificateToIssue,
} from '../api/objects/credentials/signing-requests.ts'
import { signingAlgorithmOf, validFor } from '../../base/pki/certificates.ts'

const DAY_SECONDS = 86_400

/** The content of a certificate that is not a CA's. */
export interface LeafCertificateFields {
  readonly serialNumber?: string
  readonly notBefore: Date
  readonly notAfter: Date
  readonly subject: Name
  readonly publicKey: PublicKey
  /** A sum of `KeyUsageFlags`. */
  readonly usages: number
  readonly purposes: ExtendedKeyUsage[]
  readonly names: JsonGeneralName[]
}

/**
 * The certificate for a granted request. It lasts at most `days`, and ends no later than its CA.
 * Names are encoded anew, so that the certificate says exactly what its approver has read.
 */
export function grantedLeaf(
  grant: CertificateToIssue,
  days: number,
  caEnd: Date,
): LeafCertificateFields {
  const { request, usages, now, seconds = Infinity } = grant
  const end = now + 1000 * Math.min(seconds, days * DAY_SECONDS)
  const types = ['dns', 'ip', 'email', 'url'] as const
  return {
    serialNumber: validFor(days).serialNumber,
    notBefore: new Date(now - BACKDATE_MS),
    notAfter: new Date(Math.min(end, caEnd.getTime())),
    subject: literalName(request.subject),
    publicKey: new PublicKey(request.publicKey),
    usages:
      (usages.includes('digital signature') ? KeyUsageFlags.digitalSignature : 0) +
      (usages.includes('key encipherment') ? KeyUsageFlags.keyEncipherment : 0),
    purposes: [ExtendedKeyUsage[usages.includes('server auth') ? 'serverAuth' : 'clientAuth']],
    names: types.flatMap((type) => request.names[type].map((value) => ({ type, value }))),
  }
}

/** Signs a leaf with a CA's key, and resolves with the certificate as PEM. */
export async function signLeaf(
  { usages, purposes, names, ...leaf }: LeafCertificateFields,
  issuer: X509Certificate,
  signingKey: webcrypto.CryptoKey,
): Promise<string> {
  const extensions: Extension[] = [
    new BasicConstraintsExtension(false, undefined, true),
    new ExtendedKeyUsageExtension(purposes),
    await SubjectKeyIdentifierExtension.create(leaf.publicKey, false, webcrypto),
  ]
  if (usages !== 0) extensions.push(new KeyUsagesExtension(usages, true))
  const issuerId = issuer.getExtension(SubjectKeyIdentifierExtension)?.keyId
  if (issuerId !== undefined) extensions.push(new AuthorityKeyIdentifierExtension(issuerId))
  if (names.length > 0) extensions.push(new SubjectAlternativeNameExtension(names))
  const signingAlgorithm = signingAlgorithmOf(signingKey)
  const certificate = await X509CertificateGenerator.create(
    { ...leaf, issuer: issuer.subjectName, signingKey, signingAlgorithm, extensions },
    webcrypto,
  )
  return certificate.toString('pem')
}

/** A subject with these exact texts. The library would decode #, quotes and backslashes. */
export function literalName(attributes: readonly (readonly [type: string, text: string])[]): Name {
  return new Name(attributes.map(([type, text]) => ({ [type]: [{ utf8String: text }] })))
}
