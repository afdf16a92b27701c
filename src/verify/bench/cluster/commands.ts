import { spawnSync } from 'node:child_process'
import { createPublicKey } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ObjectAuthority } from '../../../kube/apiserver/pki/authority.ts'

/** Where the parts of one control plane find each other. */
export interface Place {
  readonly dir: string
  readonly keysDir: string
  readonly kubeconfig: string
  readonly port: number
}

/** High enough that upstream's clients never wait for their own rate limit. */
const UNLIMITED = ['--kube-api-qps=10000', '--kube-api-burst=10000']
/** kube-apiserver refuses to advertise loopback. This range is reserved, and nothing dials it. */
const ADVERTISED = '203.0.113.1'

/** The version of the Kubernetes programs on PATH, or undefined if one is missing. */
export function upstreamVersion(): string | undefined {
  const versions = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'].map((name) => {
    const { stdout } = spawnSync(name, ['--version'], { encoding: 'utf8' })
    return /v(\d\S+)/.exec(stdout ?? '')?.[1]
  })
  return versions.includes(undefined) ? undefined : versions[0]
}

/** The command of a kube-apiserver that trusts the CA in `keysDir`. */
export async function apiServerCommand(
  { dir, keysDir, port }: Place,
  store: string,
): Promise<readonly string[]> {
  const authority = await ObjectAuthority.open(keysDir)
  const { cert, key } = await authority.issue({ name: 'kube-apiserver', hosts: ['127.0.0.1'] })
  writeFileSync(join(dir, 'serving.crt'), cert)
  writeFileSync(join(dir, 'serving.key'), key, { mode: 0o600 })
  const tokenKey = createPublicKey(await ObjectAuthority.tokenKey(keysDir))
  writeFileSync(join(dir, 'sa.pub'), tokenKey.export({ type: 'spki', format: 'pem' }))
  return [
    'kube-apiserver',
    `--etcd-servers=${store}`,
    '--bind-address=127.0.0.1',
    `--secure-port=${port}`,
    `--advertise-address=${ADVERTISED}`,
    `--cert-dir=${dir}`,
    `--tls-cert-file=${dir}/serving.crt`,
    `--tls-private-key-file=${dir}/serving.key`,
    `--client-ca-file=${keysDir}/ca.crt`,
    '--authorization-mode=RBAC',
    '--service-account-issuer=https://kubernetes.default.svc',
    `--service-account-key-file=${dir}/sa.pub`,
    `--service-account-signing-key-file=${keysDir}/sa.key`,
    '--service-cluster-ip-range=10.0.0.0/24',
  ]
}

/** The commands of kube-controller-manager and kube-scheduler. Neither listens on a port. */
export function controllerCommands({
  dir,
  keysDir,
  kubeconfig,
}: Place): readonly (readonly string[])[] {
  const common = [`--kubeconfig=${kubeconfig}`, '--secure-port=0', ...UNLIMITED]
  const manager = [
    `--root-ca-file=${keysDir}/ca.crt`,
    `--flex-volume-plugin-dir=${dir}/flex`,
    '--allocate-node-cidrs',
    '--cluster-cidr=10.244.0.0/16',
  ]
  return [
    ['kube-controller-manager', ...common, ...manager],
    ['kube-scheduler', ...common],
  ]
}
