import { stringify } from 'yaml'
import {
  ApiCertificateAuthority,
  type ApiCertificateSubject,
} from '../pki/api-certificate-authority.ts'

/** A kubeconfig for the API at `server`, with a new certificate from a CA or from its folder. */
export async function kubeconfigText(
  ca: ApiCertificateAuthority | string,
  server: string,
  subject: ApiCertificateSubject,
): Promise<string> {
  const authority = typeof ca === 'string' ? await ApiCertificateAuthority.open(ca) : ca
  const { cert, key } = await authority.issue(subject)
  const data = (pem: string): string => Buffer.from(pem).toString('base64')
  const name = 'keelson'
  return stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': name,
    clusters: [{ name, cluster: { server, 'certificate-authority-data': data(authority.cert) } }],
    contexts: [{ name, context: { cluster: name, user: subject.name } }],
    users: [
      {
        name: subject.name,
        user: { 'client-certificate-data': data(cert), 'client-key-data': data(key) },
      },
    ],
  })
}
