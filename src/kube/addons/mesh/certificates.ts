import 'reflect-metadata'
import { createPrivateKey, KeyObject, webcrypto } from 'node:crypto'
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  Name,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509'
import type { KeyPair } from '../proxy/model.ts'
import { serverName, spiffeId, type Account } from './members.ts'

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const
const AUTHORITY_MS = 10 * 365 * 86_400_000
/** A node's clock may be behind. */
const BACKDATE_MS = 5 * 60_000

/** Creates the mesh's CA. */
export async function createAuthority(now: number): Promise<KeyPair> {
  const keys = await newKeys()
  const certificate = await X509CertificateGenerator.createSelfSigned(
    {
      ...validity(now, AUTHORITY_MS),
      name: 'CN=keelson-mesh-ca',
      keys,
      signingAlgorithm: ALGORITHM,
      extensions: [
        new BasicConstraintsExtension(true, 0, true),
        new KeyUsagesExtension(KeyUsageFlags.keyCertSign, true),
        await SubjectKeyIdentifierExtension.create(keys.publicKey, false, webcrypto),
      ],
    },
    webcrypto,
  )
  return signed(certificate, keys)
}

/**
 * Certifies a new key for an account. The subject repeats the identity for HAProxy's rules. It has
 * no CN, which HAProxy accepts as a server's name, and an account may be named like any server.
 */
export async function issueIdentity(
  authority: KeyPair,
  account: Account,
  { now, lifetimeMs }: { readonly now: number; readonly lifetimeMs: number },
): Promise<KeyPair> {
  const keys = await newKeys()
  const issuer = new X509Certificate(authority.certificate)
  const issuerKey = createPrivateKey(authority.key).export({ type: 'pkcs8', format: 'der' })
  const issuerId = issuer.getExtension(SubjectKeyIdentifierExtension)?.keyId
  const certificate = await X509CertificateGenerator.create(
    {
      ...validity(now, lifetimeMs),
      subject: new Name([{ O: [account.namespace] }, { OU: [account.name] }]),
      publicKey: keys.publicKey,
      issuer: issuer.subjectName,
      signingKey: await webcrypto.subtle.importKey('pkcs8', issuerKey, ALGORITHM, false, ['sign']),
      signingAlgorithm: ALGORITHM,
      extensions: [
        new BasicConstraintsExtension(false, undefined, true),
        new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
        new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth]),
        new SubjectAlternativeNameExtension([
          { type: 'url', value: spiffeId(account) },
          { type: 'dns', value: serverName(account) },
        ]),
        ...(issuerId === undefined ? [] : [new AuthorityKeyIdentifierExtension(issuerId)]),
      ],
    },
    webcrypto,
  )
  return signed(certificate, keys)
}

function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify'])
}

function validity(now: number, lifetimeMs: number): { notBefore: Date; notAfter: Date } {
  return { notBefore: new Date(now - BACKDATE_MS), notAfter: new Date(now + lifetimeMs) }
}

function signed(certificate: X509Certificate, { privateKey }: webcrypto.CryptoKeyPair): KeyPair {
  const key = KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' }).toString()
  return { certificate: `${certificate.toString('pem')}\n`, key }
}
