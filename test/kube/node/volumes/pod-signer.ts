import 'reflect-metadata'
import { Pkcs10CertificateRequest, X509CertificateGenerator } from '@peculiar/x509'
import type { PodCertificateRequest } from '../../../../src/kube/api/generated/certificates.ts'
import { algorithm, newKeys } from '../../../../src/base/pki/certificates.ts'

const MINUTE_MS = 60_000

export const SIGNER = 'example.com/pods'

/** The status of a request that has the condition `type`. */
export function verdict(type: string) {
  const lastTransitionTime = '2020-01-01T00:00:00Z'
  return {
    conditions: [{ type, status: 'True', reason: 'Test', message: 'why', lastTransitionTime }],
  }
}

/** The status with which a signer issues a certificate, to be renewed after 30 minutes. */
export async function issued(
  { spec }: Pick<PodCertificateRequest, 'spec'>,
  { minutes = 60, start = Date.now() } = {},
) {
  const after = (count: number): Date => new Date(start - (start % 1000) + count * MINUTE_MS)
  const textOf = (date: Date): string => date.toISOString().replace('.000', '')
  const certificate = await X509CertificateGenerator.create({
    subject: `CN=${spec.podName}`,
    issuer: 'CN=signer',
    notBefore: after(0),
    notAfter: after(minutes),
    publicKey: new Pkcs10CertificateRequest(Buffer.from(spec.stubPKCS10Request, 'base64'))
      .publicKey,
    signingKey: (await newKeys()).privateKey,
    signingAlgorithm: algorithm,
  })
  return {
    ...verdict('Issued'),
    certificateChain: certificate.toString('pem'),
    notBefore: textOf(after(0)),
    beginRefreshAt: textOf(after(30)),
    notAfter: textOf(after(minutes)),
  }
}
