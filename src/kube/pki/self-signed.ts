import 'reflect-metadata'
import { webcrypto } from 'node:crypto'
import { X509CertificateGenerator } from '@peculiar/x509'
import { algorithm, authorityValidity, keyText, newKeys } from '../../base/pki/certificates.ts'
import { literalName } from './leaf.ts'

/** A server's certificate for no host, and its key, as PEM. Nothing renews it, so it lasts long. */
export async function createSelfSigned(
  commonName: string,
): Promise<{ readonly certificate: string; readonly key: string }> {
  const keys = await newKeys()
  const name = literalName([['CN', commonName]])
  const certificate = await X509CertificateGenerator.createSelfSigned(
    { ...authorityValidity(), name, keys, signingAlgorithm: algorithm },
    webcrypto,
  )
  return { certificate: `${certificate.toString('pem')}\n`, key: `${await keyText(keys)}\n` }
}
