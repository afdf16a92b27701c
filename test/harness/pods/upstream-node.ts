import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { quote } from '../../../src/base/index.ts'
import { loadKubeconfig } from '../../../src/kube/client/kubeconfig/index.ts'
import { machineIp } from '../../../src/local/up/lan/addresses.ts'
import { CNI_CONF_DIR, CONTAINERD_SOCKET } from '../../../src/local/up/lan/containerd-config.ts'
import type { LanMachineSpec } from '../../../src/local/up/lan/lan-machine.ts'

const DNS_IP = '169.254.20.10'
/** The kubelet insists on these machine-wide values. It is shown read-only files that have them. */
export const TUNABLES = {
  'vm/overcommit_memory': 1,
  'vm/panic_on_oom': 0,
  'kernel/panic': 10,
  'kernel/panic_on_oops': 1,
  'kernel/keys/root_maxkeys': 1_000_000,
  'kernel/keys/root_maxbytes': 25_000_000,
}
/** Without these, kube-proxy would change machine-wide settings. */
const PROXY_FLAGS = [
  '--proxy-mode=nftables',
  '--cluster-cidr=10.244.0.0/16',
  '--oom-score-adj=0',
  '--conntrack-max-per-core=0',
  '--conntrack-tcp-timeout-established=0',
  '--conntrack-tcp-timeout-close-wait=0',
]

/** A node whose machine has not started yet. */
export interface NodePlace {
  readonly name: string
  readonly index: number
  readonly address: string
  readonly dir: string
  readonly kubeconfig: string
}

/** The subnet of a node's pods. */
export function podCidrOf(index: number): string {
  return `10.244.${index}.0/24`
}

/** Writes the files of a node of kubelet and kube-proxy, and returns what its machine runs. */
export async function upstreamNode(
  place: NodePlace,
  { nodes, hasCoreDns }: { readonly nodes: number; readonly hasCoreDns?: boolean },
): Promise<Pick<LanMachineSpec, 'services' | 'prepare'>> {
  const { index, address, dir, kubeconfig } = place
  const { ca = '', credentials } = await loadKubeconfig({ file: kubeconfig, env: {} })
  const { cert = '', key = '' } = (await credentials?.get()) ?? {}
  const files = {
    'ca.crt': ca,
    'node.crt': cert,
    'node.key': key,
    'kubelet.json': JSON.stringify(kubeletConfig(dir)),
    'pods.conflist': JSON.stringify(cniConfig(index)),
    Corefile: coreDnsConfig(kubeconfig),
  }
  for (const [name, text] of Object.entries(files)) await writeFile(join(dir, name), text)
  await mkdir(join(dir, 'sys'), { recursive: true })
  const others = Array.from({ length: nodes }, (_, at) => at + 1).filter((one) => one !== index)
  const prepare = [
    ...Object.entries(TUNABLES).map(([name, value], at) => {
      const file = quote(join(dir, 'sys', `${at}`))
      return `echo ${value} >${file}; mount --bind -o ro ${file} /proc/sys/${name}`
    }),
    ...others.map((one) => `ip route add ${podCidrOf(one)} via ${machineIp(one)}`),
    `ip address add ${DNS_IP}/32 dev lo`,
    quote('cp', join(dir, 'pods.conflist'), CNI_CONF_DIR),
  ]
  const access = `--kubeconfig=${kubeconfig}`
  const services = {
    kubelet: ['kubelet', access, `--config=${dir}/kubelet.json`, `--node-ip=${address}`],
    proxy: ['kube-proxy', access, ...PROXY_FLAGS],
    ...(hasCoreDns === true && { dns: ['coredns', '-conf', join(dir, 'Corefile')] }),
  }
  return { services, prepare: prepare.join('\n') }
}

function kubeletConfig(dir: string): object {
  return {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    containerRuntimeEndpoint: `unix://${CONTAINERD_SOCKET}`,
    tlsCertFile: join(dir, 'node.crt'),
    tlsPrivateKeyFile: join(dir, 'node.key'),
    authentication: { x509: { clientCAFile: join(dir, 'ca.crt') } },
    cgroupDriver: 'cgroupfs',
    protectKernelDefaults: true,
    oomScoreAdj: 0,
    failSwapOn: false,
    failCgroupV1: false,
    makeIPTablesUtilChains: false,
    evictionHard: { 'memory.available': '0%' },
    imageGCHighThresholdPercent: 100,
    volumePluginDir: '/run/flex',
    resolvConf: '',
    clusterDomain: 'cluster.local',
    clusterDNS: [DNS_IP],
  }
}

function cniConfig(index: number): object {
  const ranges = [[{ subnet: podCidrOf(index) }]]
  const ipam = { type: 'host-local', ranges, routes: [{ dst: '0.0.0.0/0' }] }
  const plugins = [
    { type: 'bridge', bridge: 'cni0', isGateway: true, hairpinMode: true, ipam },
    { type: 'portmap', capabilities: { portMappings: true } },
  ]
  return { cniVersion: '1.0.0', name: 'pods', plugins }
}

function coreDnsConfig(kubeconfig: string): string {
  return `.:53 {
  bind ${DNS_IP}
  kubernetes cluster.local in-addr.arpa {
    kubeconfig ${kubeconfig}
    pods insecure
    ttl 1
  }
}
`
}
