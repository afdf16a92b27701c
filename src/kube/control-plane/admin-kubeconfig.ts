import { stringify } from 'yaml'
import { replaceFile } from '../../member/real-world/index.ts'
import { MASTERS } from '../apiserver/authn/user.ts'
import { ObjectAuthority } from '../apiserver/pki/authority.ts'
import { keepRenewed, type RenewalWorld } from '../apiserver/pki/renewal.ts'

/** Where an administrator's kubeconfig goes, and which API it is for. */
export interface AdminKubeconfig {
  readonly file: string
  readonly keysDir: string
  /** The URL of the API. */
  readonly server: string
}

/**
 * Writes a kubeconfig for a member of `system:masters`. Until the signal aborts, the file is
 * written again with a new certificate before the old one expires.
 */
export async function maintainAdminKubeconfig(
  kubeconfig: AdminKubeconfig,
  world: RenewalWorld,
): Promise<void> {
  await write(kubeconfig)
  void keepRenewed('admin kubeconfig', () => write(kubeconfig), world)
}

async function write({ file, keysDir, server }: AdminKubeconfig): Promise<void> {
  const authority = await ObjectAuthority.open(keysDir)
  const { cert, key } = await authority.issue({ name: 'admin', groups: [MASTERS] })
  const data = (pem: string): string => Buffer.from(pem).toString('base64')
  const name = 'keelson'
  const text = stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': name,
    clusters: [{ name, cluster: { server, 'certificate-authority-data': data(authority.cert) } }],
    contexts: [{ name, context: { cluster: name, user: 'admin' } }],
    users: [
      {
        name: 'admin',
        user: { 'client-certificate-data': data(cert), 'client-key-data': data(key) },
      },
    ],
  })
  await replaceFile(file, Buffer.from(text))
}
