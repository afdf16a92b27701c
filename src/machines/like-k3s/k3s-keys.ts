// What each key of k3s's config file becomes. Pure.
import { join, resolve } from 'node:path'
import { errorText, UsageError } from '../../base/index.ts'
import { entryOf } from '../../kube/api/json.ts'
import { CONFIG_KEYS } from '../settings/machine.ts'
import { readSettings } from '../../base/settings/setting.ts'
import { isProgramKey, programFlag } from './k3s-program-flags.ts'
import { isSwitch, type K3sValues } from './k3s-sources.ts'
import { K3S } from '../../kube/control-plane/like-k3s/likeness.ts'
import {
  AS_IT_IS,
  flag,
  guard,
  harmless,
  together,
  type K3sFlagTranslation,
} from './translation.ts'

/** The addresses of the host's network interfaces by name, those of IPv4 first. */
export type HostInterfaceAddresses = Readonly<Record<string, readonly string[]>>

interface K3sSettingToTranslate {
  readonly key: string
  /** The last of the key's texts. */
  readonly text: string
  readonly values: K3sValues
  readonly interfaces: HostInterfaceAddresses
}

type K3sSettingTranslator = (asked: K3sSettingToTranslate) => K3sFlagTranslation

const POD_NETWORKS = {
  vxlan: 'vxlan',
  'host-gw': 'routes',
  'wireguard-native': 'wireguard',
  wireguard: 'wireguard',
  none: 'none',
}

const RULES: Readonly<Record<string, K3sSettingTranslator>> = {
  'advertise-address': (asked) =>
    isNodeIp(asked) ? AS_IT_IS : harmless(asked.key, "the API is at the node's address"),
  'bind-address': (asked) => {
    if (isNodeIp(asked)) return AS_IT_IS
    const answer = ['0.0.0.0', '::'].includes(asked.text) ? harmless : guard
    return answer(asked.key, "the API listens on the node's address, which node-ip chooses")
  },
  'cluster-cidr': joinedAs('cluster-cidr'),
  'cluster-dns': ({ key }) =>
    harmless(key, "pods ask their node's DNS server, and kube-dns has the range's tenth address"),
  'cluster-domain': joinedAs('cluster-domain'),
  config: () => AS_IT_IS,
  'container-runtime-endpoint': ({ text }) =>
    flag('runtime-endpoint', text.replace(/^unix:\/\//, '')),
  'data-dir': ({ key, text }) =>
    together([
      flag('k3s-manifests', join(text, K3S.manifestsDir)),
      flag('k3s-images', join(text, K3S.imagesDir)),
      harmless(key, 'Keelson keeps its data in --data-dir, and reads only manifests and images'),
    ]),
  disable: joinedAs('disable'),
  'disable-helm-controller': () => flag('disable', 'helm-controller'),
  'disable-kube-proxy': () => flag('service-proxy', 'false'),
  'disable-scheduler': () => flag('scheduler', 'false'),
  'flannel-backend': ({ key, text }) => {
    const network = entryOf(POD_NETWORKS, text)
    if (network !== undefined) return flag('pod-network', network)
    return guard(key, 'Keelson has no such backend; wireguard-native encrypts the traffic of pods')
  },
  'flannel-iface': podInterface,
  'https-listen-port': ({ key, text }) =>
    text === '6443' ? AS_IT_IS : guard(key, 'the API listens on port 6443'),
  'node-ip': joinedAs('node-ip'),
  'node-label': ({ key, values }) => flag('label', ...(values[key] ?? []).map(withValue)),
  'node-name': ({ text }) => flag('name', text.toLowerCase()),
  'node-taint': ({ key, values }) => flag('taint', ...(values[key] ?? [])),
  'pause-image': withOwnRuntime(joinedAs('sandbox-image')),
  'private-registry': withOwnRuntime(() => AS_IT_IS),
  'resolv-conf': ({ text, values }) => flag('resolv-conf', resolve(workingDirOf(values), text)),
  'service-cidr': joinedAs('service-cluster-ip-range'),
  'service-node-port-range': joinedAs('service-node-port-range'),
  'tls-san': joinedAs('tls-san'),
  'tls-san-security': () => AS_IT_IS,
}

/** The keys that may restrict access, and have no effect. */
const GUARDS: readonly (readonly [keys: RegExp, reason: string])[] = [
  [/^default-runtime$/, 'pods run with runc, unless they name a RuntimeClass'],
  [/^disable-agent$/, 'each machine with an API server also runs pods, unless it has a taint'],
  [/^disable-apiserver$/, 'each member also serves the API, unless it joins with --vote-only'],
  [/^disable-default-registry-endpoint$/, 'containerd asks a registry if its mirrors fail'],
  [/^flannel-(cni-)?conf$/, "Keelson's own pod network replaces flannel; see --pod-network"],
  [/^rootless$/, 'a machine runs as root; keelson up runs without root'],
  [/^secrets-encryption$/, 'Secrets are encrypted only with --encryption-provider-config'],
  [/^selinux$/, 'containerd enables SELinux only by a file in /etc/keelson/containerd.d'],
  [/^vpn-auth(-file)?$/, "Keelson joins no VPN; pass the VPN's address as --node-ip"],
]

/** The other keys that have no effect. */
const HARMLESS: readonly (readonly [keys: RegExp, reason: string])[] = [
  [/^((agent-)?token(-file)?|server)$/, 'machines join by the command of keelson token create'],
  [/^(cluster-init|datastore-\w+|disable-etcd)$/, 'each member has its own replicated store'],
  [/^cluster-reset(-restore-path)?$/, 'keelson recover and keelson restore do that'],
  [/^etcd-(s3|snapshot-|disable-snapshots)/, 'the flags --backup-* decide about backups'],
  [/^write-kubeconfig/, 'the kubeconfig is in the data directory, and only its owner may read it'],
  [/^(debug|v|vmodule|log|alsologtostderr)$/, 'Keelson logs to its standard error'],
  [/^(etcd-expose-metrics|supervisor-metrics|enable-pprof)$/, 'Keelson serves its own metrics'],
  [/^default-local-storage-path$/, 'local volumes are in --root-dir'],
  [/^disable-network-policy$/, "Keelson's pod network always enforces NetworkPolicies"],
  [/^disable-cloud-controller$/, "Keelson's built-in cloud provider only acts if it is asked to"],
  [/^disable-controller-manager$/, 'each API server has controllers; see --controllers'],
  [/^(docker|image-service-endpoint|snapshotter|nonroot-devices)$/, 'pods run in containerd'],
  [/^flannel-/, "Keelson's own pod network replaces flannel; see --pod-network"],
  [/^node-(external-ip|(ex|in)ternal-dns)$/, 'a Node lists only its own addresses; see --node-ip'],
  [/^with-node-id$/, 'a node has the name of its host, or that of --name'],
  [/^embedded-registry$/, 'nodes do not pull images from each other'],
  [/^image-credential-provider-/, 'logins come from registries.yaml and from pull secrets'],
  [/^system-default-registry$/, "a mirror in registries.yaml can serve Traefik's image"],
  [/^protect-kernel-defaults$/, "Keelson does not check the kubelet's kernel settings"],
  [/^secrets-encryption-provider$/, '--encryption-provider-config chooses the provider'],
  [
    /^(advertise-port|egress-selector-mode|helm-job-image|lb-server-port|prefer-bundled-bin)$/,
    'Keelson has no such setting',
  ],
  [/^servicelb-namespace$/, 'load balancers need no pods'],
]

/** Throws a `UsageError` that names a key with a bad value. */
export function translateKeys(
  values: K3sValues,
  interfaces: HostInterfaceAddresses,
): K3sFlagTranslation {
  const parts = Object.entries(values).flatMap(([key, texts]) => {
    if (isProgramKey(key)) return texts.map((text) => programFlag(key, text, workingDirOf(values)))
    const part = translateKey({ key, text: texts.at(-1) ?? '', values, interfaces })
    try {
      readSettings(CONFIG_KEYS, part.given)
    } catch (cause) {
      throw new UsageError(`${key}: ${errorText(cause)}`, { cause })
    }
    return part
  })
  return together(parts)
}

function translateKey(asked: K3sSettingToTranslate): K3sFlagTranslation {
  const { key, text } = asked
  if (isSwitch(key) && text === 'false') return AS_IT_IS
  const rule = entryOf(RULES, key)
  if (rule !== undefined) return rule(asked)
  const reasonIn = (table: typeof GUARDS): string | undefined =>
    table.find(([keys]) => keys.test(key))?.[1]
  const ofGuard = reasonIn(GUARDS)
  const ofOther = reasonIn(HARMLESS)
  if (ofGuard === undefined && ofOther !== undefined) return harmless(key, ofOther)
  return guard(key, ofGuard ?? 'Keelson does not know this key')
}

/** A server of k3s runs there, so its relative paths start there. */
function workingDirOf(values: K3sValues): string {
  return join(values['data-dir']?.[0] ?? K3S.dataDir, 'server')
}

function joinedAs(name: string): K3sSettingTranslator {
  return ({ key, values }) => flag(name, (values[key] ?? []).join())
}

function withOwnRuntime(rule: K3sSettingTranslator): K3sSettingTranslator {
  return (asked) =>
    'container-runtime-endpoint' in asked.values
      ? harmless(asked.key, "the host's containerd has its own configuration")
      : rule(asked)
}

function withValue(label: string): string {
  return label.includes('=') ? label : `${label}=`
}

function isNodeIp({ text, values }: K3sSettingToTranslate): boolean {
  return values['node-ip']?.[0] === text
}

/** The interface is often that of a VPN, so the traffic of pods must not take another. */
function podInterface({
  key,
  text,
  values,
  interfaces,
}: K3sSettingToTranslate): K3sFlagTranslation {
  const [first] = entryOf(interfaces, text) ?? []
  const [nodeIp] = values['node-ip'] ?? []
  if (nodeIp === undefined && first !== undefined) return flag('node-ip', first)
  if (entryOf(interfaces, text)?.includes(nodeIp ?? '')) return AS_IT_IS
  const fact = nodeIp === undefined ? 'has no address' : 'does not have that address'
  return guard(key, `pods reach other nodes from the node's address, and ${text} ${fact}`)
}
