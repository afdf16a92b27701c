import { stringify } from 'yaml'
import { ObjectAuthority, type Subject } from '../apiserver/pki/authority.ts'

/** A kubeconfig for the API at `server`, with a new certificate from the CA in `keysDir`. */
export async function kubeconfigText(
  keysDir: string,
  server: string,
  subject: Subject,
): Promise<string> {
  const authority = await ObjectAuthority.open(keysDir)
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
