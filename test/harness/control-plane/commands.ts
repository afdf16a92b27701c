import { spawnSync } from 'node:child_process'
import { createPublicKey } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { MASTERS } from '../../../src/kube/apiserver/authn/user.ts'
import { ApiCertificateAuthority } from '../../../src/kube/pki/api-certificate-authority.ts'

/** Where the parts of one control plane find each other. */
export interface Place {
  readonly dir: string
  readonly keysDir: string
  readonly kubeconfig: string
  readonly port: number
  /** With real nodes: the API's address in their network, and the way into that network. */
  readonly lan?: { readonly address: string; readonly egressSocket: string } | undefined
}

/** High enough that upstream's clients never wait for their own rate limit. */
const UNLIMITED = ['--kube-api-qps=10000', '--kube-api-burst=10000']
/** Each runs alone, and would exit if a busy machine held a renewal up for 10 s. */
const LONG_LEASE = ['--leader-elect-lease-duration=150s', '--leader-elect-renew-deadline=120s']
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
export async function apiServerCommand(place: Place, store: string): Promise<readonly string[]> {
  const { dir, keysDir, port, lan } = place
  const address = lan?.address ?? ADVERTISED
  const authority = await ApiCertificateAuthority.open(keysDir)
  const { cert, key } = await authority.issue({
    name: 'kube-apiserver',
    groups: [MASTERS],
    hosts: ['127.0.0.1', address, '10.0.0.1', 'kubernetes.default.svc'],
    isAlsoClient: true,
  })
  writeFileSync(join(dir, 'serving.crt'), cert)
  writeFileSync(join(dir, 'serving.key'), key, { mode: 0o600 })
  const tokenKey = createPublicKey(await ApiCertificateAuthority.tokenKey(keysDir))
  writeFileSync(join(dir, 'sa.pub'), tokenKey.export({ type: 'spki', format: 'pem' }))
  return [
    'kube-apiserver',
    `--etcd-servers=${store}`,
    '--bind-address=127.0.0.1',
    `--secure-port=${port}`,
    `--advertise-address=${address}`,
    `--cert-dir=${dir}`,
    `--tls-cert-file=${dir}/serving.crt`,
    `--tls-private-key-file=${dir}/serving.key`,
    `--client-ca-file=${keysDir}/ca.crt`,
    '--authorization-mode=Node,RBAC',
    '--enable-admission-plugins=NodeRestriction',
    '--service-account-issuer=https://kubernetes.default.svc',
    `--service-account-key-file=${dir}/sa.pub`,
    `--service-account-signing-key-file=${keysDir}/sa.key`,
    '--service-cluster-ip-range=10.0.0.0/24',
    ...(lan === undefined ? [] : nodeFlags(place, lan.egressSocket)),
  ]
}

/** Lets kube-apiserver call the nodes, by mutual TLS and through the LAN's socket. */
function nodeFlags({ dir, keysDir }: Place, udsName: string): readonly string[] {
  const connection = { proxyProtocol: 'HTTPConnect', transport: { uds: { udsName } } }
  const selector = {
    apiVersion: 'apiserver.k8s.io/v1beta1',
    kind: 'EgressSelectorConfiguration',
    egressSelections: [{ name: 'cluster', connection }],
  }
  writeFileSync(join(dir, 'egress.json'), JSON.stringify(selector))
  return [
    `--egress-selector-config-file=${dir}/egress.json`,
    `--kubelet-client-certificate=${dir}/serving.crt`,
    `--kubelet-client-key=${dir}/serving.key`,
    `--kubelet-certificate-authority=${keysDir}/ca.crt`,
    '--kubelet-preferred-address-types=InternalIP',
  ]
}

/** The commands of kube-controller-manager and kube-scheduler. Neither listens on a port. */
export function controllerCommands({
  dir,
  keysDir,
  kubeconfig,
}: Place): readonly (readonly string[])[] {
  const common = [`--kubeconfig=${kubeconfig}`, '--secure-port=0', ...UNLIMITED, ...LONG_LEASE]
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
