import 'reflect-metadata'
import { createPrivateKey, webcrypto } from 'node:crypto'
import {
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  KeyUsageFlags,
  KeyUsagesExtension,
  PublicKey,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509'
import {
  algorithm,
  authorityValidity,
  keyText,
  newKeys,
  readKeys,
} from '../../base/pki/certificates.ts'
import { BACKDATE_MS } from '../api/objects/credentials/signing-requests.ts'
import { literalName, signLeaf } from './leaf.ts'

/** A certificate and its key as PEM. Each ends with a newline, since HAProxy gets them joined. */
export interface MeshCertAndKey {
  readonly certificate: string
  readonly key: string
}

/** A service account, and the names under which the mesh knows it. */
export interface MeshIdentity {
  readonly namespace: string
  readonly name: string
  readonly spiffeId: string
  readonly serverName: string
}

/** Creates the mesh's CA. */
export async function createAuthority(now: number): Promise<MeshCertAndKey> {
  const keys = await newKeys()
  const certificate = await X509CertificateGenerator.createSelfSigned(
    {
      ...authorityValidity(now),
      name: 'CN=keelson-mesh-ca',
      keys,
      signingAlgorithm: algorithm,
      extensions: [
        new BasicConstraintsExtension(true, 0, true),
        new KeyUsagesExtension(KeyUsageFlags.keyCertSign, true),
        await SubjectKeyIdentifierExtension.create(keys.publicKey, false, webcrypto),
      ],
    },
    webcrypto,
  )
  return { certificate: `${certificate.toString('pem')}\n`, key: `${await keyText(keys)}\n` }
}

/**
 * Certifies a new key for an account. The subject repeats the identity for HAProxy's rules. It has
 * no CN, which HAProxy accepts as a server's name, and an account may be named like any server.
 */
export async function certifyIdentity(
  authority: MeshCertAndKey,
  identity: MeshIdentity,
  { now, lifetimeMs }: { readonly now: number; readonly lifetimeMs: number },
): Promise<MeshCertAndKey> {
  const keys = await newKeys()
  // An operator may have replaced the CA with one whose key has another form.
  const pkcs8 = createPrivateKey(authority.key).export({ type: 'pkcs8', format: 'pem' })
  const certificate = await signLeaf(
    {
      ...validity(now, lifetimeMs),
      subject: literalName([
        ['O', identity.namespace],
        ['OU', identity.name],
      ]),
      publicKey: await PublicKey.create(keys.publicKey, webcrypto),
      usages: KeyUsageFlags.digitalSignature,
      purposes: [ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth],
      names: [
        { type: 'url', value: identity.spiffeId },
        { type: 'dns', value: identity.serverName },
      ],
    },
    new X509Certificate(authority.certificate),
    (await readKeys(pkcs8)).privateKey,
  )
  return { certificate: `${certificate}\n`, key: `${await keyText(keys)}\n` }
}

function validity(now: number, lifetimeMs: number): { notBefore: Date; notAfter: Date } {
  return { notBefore: new Date(now - BACKDATE_MS), notAfter: new Date(now + lifetimeMs) }
}
