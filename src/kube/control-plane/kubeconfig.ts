import { readFile } from 'node:fs/promises'
import { parse, stringify } from 'yaml'
import type { ApiAccess } from '../client/api-client.ts'
import { replaceFile } from '../../member/index.ts'
import { ObjectAuthority } from '../apiserver/pki/authority.ts'

/** Writes a file with which `kubectl --kubeconfig` may do all at `server`. */
export async function writeKubeconfig(
  file: string,
  keysDir: string,
  server: string,
): Promise<void> {
  const authority = await ObjectAuthority.open(keysDir)
  const { cert, key } = await authority.issue({ name: 'admin', groups: ['system:masters'] })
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

interface Kubeconfig {
  readonly clusters: readonly { readonly cluster: Readonly<Record<string, string>> }[]
  readonly users: readonly { readonly user: Readonly<Record<string, string>> }[]
}

/** Where such a file leads, and as whom. */
export async function readKubeconfig(file: string): Promise<Omit<ApiAccess, 'name'>> {
  const { clusters, users } = parse(await readFile(file, 'utf8')) as Kubeconfig
  const { server = '', 'certificate-authority-data': ca = '' } = clusters[0]?.cluster ?? {}
  const { 'client-certificate-data': cert = '', 'client-key-data': key = '' } = users[0]?.user ?? {}
  const text = (data: string): string => Buffer.from(data, 'base64').toString()
  return { url: server, ca: text(ca), cert: text(cert), key: text(key) }
}
