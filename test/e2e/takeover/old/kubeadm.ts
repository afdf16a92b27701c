// A cluster of the real kubeadm: a server and a worker, with images of conda-forge's programs.
import { realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { findProgram } from '../../../../src/os/index.ts'
import { CNI_CONF_DIR, CONTAINERD_SOCKET } from '../../../../src/local/up/lan/containerd-config.ts'
import type { ChaosHost } from '../../../../src/verify/chaos/machines/chaos-host.ts'
import {
  asAdmin,
  chartOf,
  retryStep,
  loadImages,
  workloadImages,
  type OldCluster,
} from './cluster.ts'
import { KUBELET_FIELDS, podNetworkOf, putFiles, startLab, type Lab } from './hosts.ts'

const VERSION = 'v1.34.3'
const TOKEN = 'abcdef.0123456789abcdef'
const HTTPS_PORT = 30_443
const FOLDER = '/var/lib/database'

/** conda-forge ships it beside the kubelet. */
function kubeadm(): string {
  return join(dirname(realpathSync(findProgram('kubelet') ?? 'kubelet')), 'kubeadm')
}

/** Without `--node-ip`, the kubelet would ask a DNS server for its name, and the LAN has none. */
const UNIT = (routes: string, ip: string): string => `[Service]
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
ExecStartPre=${routes}
ExecStart=${findProgram('kubelet')} --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf \\
  --kubeconfig=/etc/kubernetes/kubelet.conf --config=/var/lib/kubelet/config.yaml \\
  $KUBELET_KUBEADM_ARGS --node-ip=${ip}
`

const ENCRYPTION = {
  apiVersion: 'apiserver.config.k8s.io/v1',
  kind: 'EncryptionConfiguration',
  resources: [
    {
      resources: ['secrets'],
      providers: [{ aescbc: { keys: [{ name: 'one', secret: btoa('k'.repeat(32)) }] } }],
    },
  ],
}

function initConfig(server: ChaosHost): string {
  const apiVersion = 'kubeadm.k8s.io/v1beta4'
  const encryption = { name: 'encryption', hostPath: '/etc/encryption', mountPath: '/encryption' }
  const documents = [
    {
      apiVersion,
      kind: 'InitConfiguration',
      bootstrapTokens: [{ token: TOKEN }],
      localAPIEndpoint: { advertiseAddress: server.machine.ip },
      nodeRegistration: { taints: [], imagePullPolicy: 'Never' },
    },
    {
      apiVersion,
      kind: 'ClusterConfiguration',
      kubernetesVersion: VERSION,
      networking: { podSubnet: '10.244.0.0/16' },
      etcd: { local: { imageTag: '3.6.5-0' } },
      dns: { imageTag: 'v1.12.1' },
      apiServer: {
        extraArgs: [{ name: 'encryption-provider-config', value: '/encryption/config.yaml' }],
        extraVolumes: [encryption],
      },
    },
    KUBELET_FIELDS,
    {
      apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
      kind: 'KubeProxyConfiguration',
      mode: 'nftables',
      // Without these, kube-proxy would change machine-wide settings.
      oomScoreAdj: 0,
      conntrack: { maxPerCore: 0, tcpEstablishedTimeout: '0s', tcpCloseWaitTimeout: '0s' },
    },
  ]
  return documents.map((one) => JSON.stringify(one)).join('\n---\n')
}

export async function startKubeadm(): Promise<OldCluster> {
  const lab = await startLab(['server', 'worker'])
  return setUp(lab).catch(async (error: unknown) => {
    await lab.stop()
    throw error
  })
}

async function setUp(lab: Lab): Promise<OldCluster> {
  const { hosts } = lab
  const [server, worker] = hosts as [ChaosHost, ChaosHost]
  const imageOf = (name: string) => {
    return { name: `registry.k8s.io/${name}:${VERSION}`, programs: { [name]: name } }
  }
  const proxy = {
    ...imageOf('kube-proxy'),
    programs: { 'kube-proxy': 'kube-proxy', nft: 'nft' },
    files: { 'usr/local/bin/kube-proxy': '#!/bin/sh\nexec /bin/kube-proxy "$@"\n' },
    modes: { 'usr/local/bin/kube-proxy': 0o755 },
  }
  await loadImages(lab, hosts, CONTAINERD_SOCKET, [...(await workloadImages()), proxy])
  await loadImages(lab, [server], CONTAINERD_SOCKET, [
    ...['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'].map(imageOf),
    { name: 'registry.k8s.io/etcd:3.6.5-0', programs: { etcd: 'etcd-3.7' } },
  ])
  for (const host of hosts) {
    const { conflist, routes } = podNetworkOf(hosts, host, '10.244')
    await putFiles(host, {
      [`${CNI_CONF_DIR}/10-bridge.conflist`]: conflist,
      '/etc/systemd/system/kubelet.service': UNIT(routes, host.machine.ip),
    })
    await host.shell('systemctl enable kubelet')
  }
  await putFiles(server, {
    '/etc/encryption/config.yaml': JSON.stringify(ENCRYPTION),
    '/etc/kubeadm.yaml': initConfig(server),
  })
  const unchecked = '--skip-phases=preflight'
  await server.shell(`HOME=/run/admin ${kubeadm()} init --config=/etc/kubeadm.yaml ${unchecked}`)
  await server.shell('cd /etc/kubernetes/manifests; cp etcd.yaml etcd.yaml.bak')
  await worker.shell(
    `${kubeadm()} join ${server.machine.ip}:6443 --token=${TOKEN} ${unchecked} ` +
      '--discovery-token-unsafe-skip-ca-verification',
  )
  const admin = { server, kubeconfig: '/etc/kubernetes/admin.conf' }
  // The CoreDNS of the tests is too old for `disable`, and `loop` ends one without an upstream.
  const corefile = 'kubectl -n kube-system get configmap coredns -o yaml'
  await asAdmin(admin, `${corefile} | grep -Ev ' disable | loop$' | kubectl replace -f -`)
  await asAdmin(admin, 'kubectl -n kube-system delete pods -l k8s-app=kube-dns --wait=false')
  await retryStep('the nodes are ready', () => {
    return asAdmin(admin, 'kubectl wait --for=condition=Ready node/server node/worker')
  })
  return {
    ...lab,
    ...admin,
    workers: [worker],
    httpsPort: HTTPS_PORT,
    storageClass: 'standard',
    takeoverFlags: ['--adopt-volume=database'],
    async provision() {
      await worker.shell(`mkdir ${FOLDER}`)
      await asAdmin(admin, 'kubectl create -f -', JSON.stringify(VOLUME))
    },
    async installIngress() {
      const values = `--set=nodePort=${HTTPS_PORT}`
      await asAdmin(admin, `helm install traefik ${chartOf('edge')} -n kube-system ${values}`)
    },
    uninstall: async (host) => {
      await host.shell(`HOME=/run/admin ${kubeadm()} reset --force`)
    },
  }
}

const VOLUME = {
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: 'database' },
  spec: {
    accessModes: ['ReadWriteOnce'],
    capacity: { storage: '1Gi' },
    local: { path: FOLDER },
    nodeAffinity: {
      required: {
        nodeSelectorTerms: [
          {
            matchExpressions: [
              { key: 'kubernetes.io/hostname', operator: 'In', values: ['worker'] },
            ],
          },
        ],
      },
    },
  },
}
