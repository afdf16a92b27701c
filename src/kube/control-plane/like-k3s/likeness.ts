// All that a cluster with `--like` has in place of Keelson's defaults. Pure.
import { K3S_SOCKET, LOCAL_PATH, TRAEFIK_CHART } from '../../api/objects/k3s.ts'
import {
  DEFAULT_THRESHOLDS,
  parseThresholds,
  type EvictionThresholds,
} from '../../node/upkeep/thresholds.ts'
import { KUBELET_DIR } from '../../node/volumes/paths.ts'

/** What users of another distribution rely on. */
export interface DistributionProfile {
  readonly name: string
  readonly ranges: { readonly pods: string; readonly services: string }
  /** The position of the Service `kube-dns` in the range of Services. */
  readonly dnsOffset: number
  /** The labels of a member's Node. */
  readonly roleLabels: Readonly<Record<string, string>>
  /** It leads to the socket of the node's containerd. */
  readonly runtimeSocket: string
  /** The default StorageClass, whose volumes are Keelson's local volumes. */
  readonly storageClass: string
  /** The HelmChart in `kube-system` that serves Ingresses. */
  readonly ingress: {
    readonly name: string
    readonly repo: string
    readonly version: string
    readonly values: object
  }
  /** The default of `--eviction-hard`. */
  readonly evictionHard: string
  /** Whether each start loads br_netfilter, so that its users have never had to. */
  readonly loadsBridgeFilter: boolean
  readonly configFile: string
  readonly registriesFile: string
  readonly dataDir: string
  /** The folder of manifests, relative to the data directory. */
  readonly manifestsDir: string
  /** The folder of static pods, relative to the data directory. */
  readonly staticPodsDir: string
  /** The folder of image archives, relative to the data directory. */
  readonly imagesDir: string
  /** What the distribution itself writes into the folder of manifests, without endings. */
  readonly components: readonly string[]
  /** By an entry of `--disable`, the add-on that does that component's job here. */
  readonly addons: Readonly<Record<string, string>>
  /** The folders that its uninstall script deletes. */
  readonly uninstalledDirs: readonly string[]
}

const CONTROL_PLANE = 'node-role.kubernetes.io/control-plane'
const MASTER = 'node-role.kubernetes.io/master'

/** The defaults of k3s, by its docs and its source. */
export const K3S: DistributionProfile = {
  name: 'k3s',
  ranges: { pods: '10.42.0.0/16', services: '10.43.0.0/16' },
  dnsOffset: 10,
  roleLabels: { [CONTROL_PLANE]: 'true', [MASTER]: 'true', 'node-role.kubernetes.io/etcd': 'true' },
  runtimeSocket: K3S_SOCKET,
  storageClass: LOCAL_PATH,
  ingress: {
    name: TRAEFIK_CHART.name,
    repo: 'https://traefik.github.io/charts',
    // The last chart that also brings the CRDs of the Gateway API. It runs Traefik 3.7.1.
    version: '40.1.0',
    values: {
      deployment: {
        podAnnotations: { 'prometheus.io/port': '8082', 'prometheus.io/scrape': 'true' },
      },
      providers: { kubernetesIngress: { publishedService: { enabled: true } } },
      priorityClassName: 'system-cluster-critical',
      tolerations: [
        { key: 'CriticalAddonsOnly', operator: 'Exists' },
        { key: CONTROL_PLANE, operator: 'Exists', effect: 'NoSchedule' },
        { key: MASTER, operator: 'Exists', effect: 'NoSchedule' },
      ],
      service: { spec: { ipFamilyPolicy: 'PreferDualStack' } },
    },
  },
  evictionHard: 'nodefs.available<5%,imagefs.available<5%',
  loadsBridgeFilter: true,
  configFile: '/etc/rancher/k3s/config.yaml',
  registriesFile: '/etc/rancher/k3s/registries.yaml',
  dataDir: '/var/lib/rancher/k3s',
  manifestsDir: 'server/manifests',
  staticPodsDir: 'agent/pod-manifests',
  imagesDir: 'agent/images',
  components: [
    'ccm',
    'coredns',
    'gateway-api-crd',
    'local-storage',
    'metrics-server',
    'rolebindings',
    'runtimes',
    'traefik',
  ],
  addons: { 'helm-controller': 'helm', 'metrics-server': 'metrics' },
  uninstalledDirs: ['/etc/rancher/k3s', '/var/lib/rancher/k3s', '/run/k3s', KUBELET_DIR],
}

/** The record that a value of `--like` names. Undefined for an ordinary cluster. */
export function likenessOf(like: string | null | undefined): DistributionProfile | undefined {
  return like === K3S.name ? K3S : undefined
}

/** A node's thresholds of hard eviction: its own, the distribution's, or else the kubelet's. */
export function hardThresholdsOf(flags: {
  readonly evictionHard?: EvictionThresholds | undefined
  readonly like?: string | undefined
}): EvictionThresholds {
  const usual = likenessOf(flags.like)?.evictionHard ?? DEFAULT_THRESHOLDS
  return flags.evictionHard ?? parseThresholds(usual)
}
