// A likeness of k3s, which cannot be had here: kube-apiserver on kine or etcd, a kubelet and
// Traefik, with k3s's folders, keys, units and objects. It has no flannel and no helm-controller.
import { findCniPlugins } from '../../../../src/kube/network/pod-network/plugins.ts'
import { configText } from '../../../../src/machines/containerd/config.ts'
import type { ChaosHost } from '../../../../src/verify/chaos/machines/chaos-host.ts'
import {
  asAdmin,
  BUSYBOX,
  chartOf,
  COREDNS,
  retryStep,
  loadImages,
  workloadImages,
  type OldCluster,
} from './cluster.ts'
import { KUBELET_FIELDS, PAUSE, podNetworkOf, putFiles, startLab, type Lab } from './hosts.ts'
import { DATA, k3sScript, keysScript, KILLALL, SOCKET, UNINSTALL } from './k3s-programs.ts'

type Store = 'sqlite' | 'etcd'

const KUBECONFIG = '/etc/rancher/k3s/k3s.yaml'
const APPLIED = 'objectset.rio.cattle.io/hash: "0"'

const ENCRYPTION = {
  apiVersion: 'apiserver.config.k8s.io/v1',
  kind: 'EncryptionConfiguration',
  resources: [
    {
      resources: ['secrets'],
      providers: [
        { aescbc: { keys: [{ name: 'aescbckey', secret: btoa('k'.repeat(32)) }] } },
        { identity: {} },
      ],
    },
  ],
}

/** What k3s applies at its start. The provisioner only sleeps, since the tests make the volumes. */
const COMPONENTS = `
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: coredns, namespace: kube-system}}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRoleBinding
  metadata: {name: "system:coredns"}
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
  subjects: [{kind: ServiceAccount, name: coredns, namespace: kube-system}]
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: coredns, namespace: kube-system}
  data:
    Corefile: |
      .:53 {
          errors
          ready
          kubernetes cluster.local in-addr.arpa ip6.arpa {
            pods insecure
          }
      }
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: coredns, namespace: kube-system, labels: {${APPLIED}}}
  spec:
    selector: {matchLabels: {k8s-app: kube-dns}}
    template:
      metadata: {labels: {k8s-app: kube-dns}}
      spec:
        serviceAccountName: coredns
        containers:
        - name: coredns
          image: ${COREDNS}
          args: [-conf, /etc/coredns/Corefile]
          readinessProbe: {httpGet: {path: /ready, port: 8181}, periodSeconds: 2}
          volumeMounts: [{name: config, mountPath: /etc/coredns}]
        volumes: [{name: config, configMap: {name: coredns}}]
- apiVersion: v1
  kind: Service
  metadata: {name: kube-dns, namespace: kube-system, labels: {${APPLIED}}}
  spec:
    clusterIP: 10.43.0.10
    selector: {k8s-app: kube-dns}
    ports:
    - {name: dns, port: 53, protocol: UDP}
    - {name: dns-tcp, port: 53}
    - {name: ready, port: 8181}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: local-path-provisioner, namespace: kube-system, labels: {${APPLIED}}}
  spec:
    selector: {matchLabels: {app: local-path-provisioner}}
    template:
      metadata: {labels: {app: local-path-provisioner}}
      spec: {terminationGracePeriodSeconds: 0, containers: [{name: c, image: "${BUSYBOX}"}]}
- apiVersion: storage.k8s.io/v1
  kind: StorageClass
  metadata: {name: local-path, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
  provisioner: rancher.io/local-path
  volumeBindingMode: WaitForFirstConsumer
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: helmcharts.helm.cattle.io}
  spec:
    group: helm.cattle.io
    scope: Namespaced
    names: {kind: HelmChart, plural: helmcharts}
    versions:
    - name: v1
      served: true
      storage: true
      subresources: {status: {}}
      schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
`

/** The HelmChart of the installed release, and the pods that lead a node's port 443 to Traefik. */
const ingressOf = (clusterIp: string): string => `
apiVersion: helm.cattle.io/v1
kind: HelmChart
metadata:
  name: traefik
  namespace: kube-system
  finalizers: [wrangler.cattle.io/on-helm-chart-remove]
spec: {chart: "https://%{KUBERNETES_API}%/static/charts/edge-1.0.0.tgz"}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: svclb-traefik
  namespace: kube-system
  labels: {svccontroller.k3s.cattle.io/svcname: traefik}
spec:
  selector: {matchLabels: {app: svclb-traefik}}
  template:
    metadata: {labels: {app: svclb-traefik}}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
      - name: c
        image: ${BUSYBOX}
        command: [nc, -ll, -p, "443", -e, nc, ${clusterIp}, "443"]
        ports: [{containerPort: 443, hostPort: 443}]
`

/** `names` are those of the machines, the servers first, which begin with `server`.
 * The database runs on the last one. */
export async function startK3s(store: Store, names: readonly string[]): Promise<OldCluster> {
  const lab = await startLab(names)
  return setUp(lab, store).catch(async (error: unknown) => {
    await lab.stop()
    throw error
  })
}

async function setUp(lab: Lab, store: Store): Promise<OldCluster> {
  const { hosts } = lab
  const [server, ...workers] = hosts as [ChaosHost, ...ChaosHost[]]
  const admin = { server, kubeconfig: KUBECONFIG }
  const kubectl = (line: string, input?: string) => asAdmin(admin, `kubectl ${line}`, input)
  const servers = hosts.filter(isServer)
  await server.shell(
    keysScript(
      servers.map(({ machine }) => machine.ip),
      hosts.map(({ name }) => name),
    ),
  )
  await putFiles(server, {
    [KUBECONFIG]: await kubeconfigOf(server, 'client-admin', '127.0.0.1'),
    [`${DATA}/server/cred/admin.kubeconfig`]: await kubeconfigOf(
      server,
      'client-admin',
      '127.0.0.1',
    ),
    [`${DATA}/server/cred/encryption-config.json`]: JSON.stringify(ENCRYPTION),
    '/etc/rancher/k3s/config.yaml': 'secrets-encryption: true\nwrite-kubeconfig-mode: "0644"\n',
  })
  await server.shell(`tar cf ${lab.dir}/server.tar -C / ${DATA.slice(1)}/server etc/rancher`)
  for (const host of servers.slice(1)) await host.shell(`tar xf ${lab.dir}/server.tar -C /`)
  for (const host of hosts) await installK3s(lab, host, store)
  await loadImages(lab, hosts, SOCKET, await workloadImages())
  for (const [at, host] of hosts.entries()) {
    const labels = isServer(host) ? { 'node-role.kubernetes.io/control-plane': 'true' } : {}
    const metadata = { labels, finalizers: ['wrangler.cattle.io/node'] }
    const patch = JSON.stringify({ metadata, spec: { podCIDR: `10.42.${at}.0/24` } })
    await retryStep('the node exists', () => kubectl(`patch node ${host.name} -p '${patch}'`))
  }
  await kubectl('create -f -', COMPONENTS)
  return {
    ...lab,
    ...admin,
    workers,
    httpsPort: 443,
    takeoverFlags: [],
    async provision() {
      const host = workers.at(-1) ?? server
      const path = `${DATA}/storage/pvc-1_shop_data`
      await host.shell(`mkdir -p -m 0777 ${path}; install -m 600 /dev/null ${path}/private`)
      await kubectl('create -f -', JSON.stringify(volumeAt(host.name, path)))
    },
    async installIngress() {
      const charts = `${DATA}/server/static/charts`
      await asAdmin(admin, `helm package ${chartOf('edge')} -d ${charts}`)
      await asAdmin(admin, `helm install traefik ${charts}/edge-1.0.0.tgz -n kube-system`)
      const service = '-n kube-system service/traefik'
      await kubectl(
        'create -f -',
        ingressOf(await kubectl(`get ${service} -o jsonpath={.spec.clusterIP}`)),
      )
      const status = { loadBalancer: { ingress: hosts.map(({ machine }) => ({ ip: machine.ip })) } }
      await kubectl(`patch ${service} --subresource=status -p '${JSON.stringify({ status })}'`)
    },
    uninstall: async (host) => {
      await host.shell('/usr/local/bin/k3s-uninstall.sh')
    },
  }
}

function isServer({ name }: ChaosHost): boolean {
  return name.startsWith('server')
}

async function installK3s({ hosts }: Lab, host: ChaosHost, store: Store): Promise<void> {
  const [server = host] = hosts
  const serverIps = hosts.filter(isServer).map(({ machine }) => machine.ip)
  const unit = isServer(host) ? 'k3s' : 'k3s-agent'
  const api = isServer(host) ? '127.0.0.1' : server.machine.ip
  const { conflist, routes } = podNetworkOf(hosts, host, '10.42')
  const etc = `${DATA}/agent/etc`
  const kubelet = {
    ...KUBELET_FIELDS,
    containerRuntimeEndpoint: `unix://${SOCKET}`,
    clusterDNS: ['10.43.0.10'],
    clusterDomain: 'cluster.local',
  }
  await putFiles(host, {
    [`${etc}/cni/net.d/10-flannel.conflist`]: conflist,
    [`${etc}/kubelet.json`]: JSON.stringify(kubelet),
    [`${etc}/containerd/config.toml`]: configText({
      paths: { root: `${DATA}/agent/containerd`, state: '/run/k3s/containerd', socket: SOCKET },
      cniBinDir: findCniPlugins() ?? '',
      cniConfDir: `${etc}/cni/net.d`,
      hostsDir: `${etc}/containerd/certs.d`,
      snapshotter: 'overlayfs',
      sandboxImage: PAUSE,
      cri: {
        disable_apparmor: true,
        restrict_oom_score_adj: true,
        disable_hugetlb_controller: true,
      },
      runc: {},
    }),
    [`${DATA}/agent/kubelet.kubeconfig`]: await kubeconfigOf(server, `node-${host.name}`, api),
    [`${DATA}/agent/kubeproxy.kubeconfig`]: await kubeconfigOf(server, 'client-admin', api),
    '/usr/local/bin/k3s': k3sScript(host.machine.ip, routes, store, serverIps),
    '/usr/local/bin/tailscale': '#!/bin/sh\ntouch /run/routes-withdrawn\n',
    '/usr/local/bin/k3s-killall.sh': KILLALL,
    '/usr/local/bin/k3s-uninstall.sh': UNINSTALL,
    [`/etc/systemd/system/${unit}.service.env`]: isServer(host)
      ? ''
      : `K3S_URL='https://${api}:6443'\nK3S_TOKEN='secret'\n`,
    [`/etc/systemd/system/${unit}.service`]: `[Service]
EnvironmentFile=-/etc/systemd/system/${unit}.service.env
ExecStart=/usr/local/bin/k3s \\
    ${isServer(host) ? "server \\\n\t'--tls-san' \\\n\t'more.example'" : 'agent'} \\

`,
  })
  await host.shell(`systemctl enable ${unit}; systemctl start ${unit}`)
}

async function kubeconfigOf(server: ChaosHost, client: string, api: string): Promise<string> {
  const data = (name: string) => server.shell(`base64 -w0 ${DATA}/server/tls/${name}`)
  const cluster = {
    server: `https://${api}:6443`,
    'certificate-authority-data': await data('server-ca.crt'),
  }
  const user = {
    'client-certificate-data': await data(`${client}.crt`),
    'client-key-data': await data(`${client}.key`),
  }
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'default',
    clusters: [{ name: 'default', cluster }],
    users: [{ name: 'default', user }],
    contexts: [{ name: 'default', context: { cluster: 'default', user: 'default' } }],
  })
}

function volumeAt(node: string, path: string): object {
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }]
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name: 'pvc-1',
      annotations: { 'pv.kubernetes.io/provisioned-by': 'rancher.io/local-path' },
    },
    spec: {
      accessModes: ['ReadWriteOnce'],
      capacity: { storage: '1Gi' },
      // The scheduler might otherwise choose another node, and wait for a provisioner there.
      claimRef: { namespace: 'shop', name: 'data' },
      hostPath: { path },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
      persistentVolumeReclaimPolicy: 'Delete',
      storageClassName: 'local-path',
    },
  }
}
