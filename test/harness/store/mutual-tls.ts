import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ApiCertificateAuthority } from '../../../src/kube/pki/api-certificate-authority.ts'
import type { RpcClientTls } from '../../../src/rpc/index.ts'

/** The paths of a CA, and of one P-256 certificate that serves members and clients alike. */
export interface TlsFiles {
  readonly ca: string
  readonly cert: string
  readonly key: string
}

/** Creates a CA and a certificate for loopback in `dir`. */
export async function writeTlsFiles(dir: string): Promise<TlsFiles> {
  const authority = await ApiCertificateAuthority.open(dir, 'keelson-bench')
  const pair = await authority.issue({ name: 'bench', hosts: ['127.0.0.1'], isAlsoClient: true })
  const files = { ca: join(dir, 'ca.crt'), cert: join(dir, 'tls.crt'), key: join(dir, 'tls.key') }
  writeFileSync(files.cert, pair.cert)
  writeFileSync(files.key, pair.key, { mode: 0o600 })
  return files
}

/** The flags with which a member requires certificates of its clients and of its peers. */
export function tlsFlags({ ca, cert, key }: TlsFiles): readonly string[] {
  return ['--', '--peer-'].flatMap((prefix) => [
    `${prefix}cert-file=${cert}`,
    `${prefix}key-file=${key}`,
    `${prefix}trusted-ca-file=${ca}`,
    `${prefix}client-cert-auth`,
  ])
}

/** The files' contents, for a connection from this process. */
export function clientTls({ ca, cert, key }: TlsFiles): RpcClientTls {
  const read = (file: string): string => readFileSync(file, 'utf8')
  return { ca: read(ca), cert: read(cert), key: read(key) }
}
