// The layout of kubeadm: a kubelet under systemd, and the control plane as its static pods.
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { readYaml } from '../../base/yaml/index.ts'
import type { Pod } from '../../kube/api/generated/core.ts'
import { partOf, textIn, textsIn } from '../../kube/api/json.ts'
import { ADMISSION_PLUGINS } from '../../kube/apiserver/admission/plugins.ts'
import { ISSUER } from '../../kube/apiserver/authn/token-claims.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { KUBELET_DIR } from '../../kube/node/volumes/paths.ts'
import { isWithin, textOrEmpty } from '../../os/index.ts'
import type { JsonObject, JsonValue } from '../../proto/index.ts'
import { ENCRYPTION_FILE } from '../restores/cluster/open-backup.ts'
import { PORTS } from '../layout/machine.ts'
import { systemctl } from '../layout/systemctl.ts'
import { SECURITY_SETTINGS } from '../../kube/settings/control-plane.ts'
import { givenBy, type GivenSettingTexts } from '../../base/settings/setting.ts'
import { unlessThrown } from '../../base/index.ts'
import { CONTROL_PLANE } from './objects/components.ts'
import { uninstalledDirsOf } from './objects/origin.ts'
import {
  boundTo,
  type TakeoverSourceControlPlane,
  type TakeoverMachineInspection,
} from './old-machine.ts'
import { serviceLineOf } from './unit-text.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

export const KUBEADM_DIR = '/etc/kubernetes'
const UNIT = 'kubelet.service'
const SOCKET = '/run/containerd/containerd.sock'
/** The flags of kube-apiserver that name a file which Keelson needs, and the name of its copy. */
const FILE_FLAGS = {
  'audit-policy-file': 'audit-policy.yaml',
  'encryption-provider-config': ENCRYPTION_FILE,
  'oidc-ca-file': 'oidc-ca.crt',
}
/** The other flags that Keelson has too. */
const SAME_FLAGS = [
  ...Object.keys(SECURITY_SETTINGS).filter((name) => !(name in FILE_FLAGS)),
  'event-ttl',
  'service-cluster-ip-range',
  'service-node-port-range',
]
/** What kubeadm sets on every cluster. The takeover reads these, or they only wire the parts. */
const USUAL_FLAGS = [
  /^(advertise-address|bind-address|secure-port|allow-privileged|profiling|v)$/,
  /^(authorization-mode|enable-admission-plugins|enable-bootstrap-token-auth)$/,
  /^(client-ca|tls-cert|tls-private-key)-file$/,
  /^service-account-(issuer|key-file|signing-key-file)$/,
  /^(etcd|kubelet|proxy-client|requestheader)-/,
]
/** Without these, the API would admit what it refuses now, or refuse those whom it admits. */
const GUARD_FLAGS = /^(admission-|anonymous-auth|authentication-|authorization-|token-auth-)/

const { warning, failure } = verdictsOf('settings')

/** A static pod of the control plane. */
interface KubeadmStaticPod {
  readonly flags: GivenSettingTexts
  /** The path on the host of a path in its container. */
  readonly onHost: (path: string) => string
}

/** Reads the kubelet's settings, and on a server those of the control plane. */
export async function surveyKubeadm(): Promise<TakeoverMachineInspection> {
  const { words } = serviceLineOf(UNIT, await systemctl('cat', UNIT), textOrEmpty)
  const flags = givenBy(words.filter((word) => word.startsWith('--')))
  const config = yamlIn(flags['config']?.at(-1) ?? join(KUBELET_DIR, 'config.yaml'))
  const instance = yamlIn(join(KUBELET_DIR, 'instance-config.yaml'))
  const endpoint =
    flags['container-runtime-endpoint']?.at(-1) ??
    (textIn(instance, 'containerRuntimeEndpoint') || textIn(config, 'containerRuntimeEndpoint'))
  const manifests = textIn(config, 'staticPodPath') || join(KUBEADM_DIR, 'manifests')
  const names = unlessThrown(() => readdirSync(manifests)) ?? []
  const server = names.includes('kube-apiserver.yaml') ? surveyServer(manifests) : undefined
  const old = {
    distribution: 'kubeadm',
    unit: UNIT,
    runtimeSocket: endpoint.replace(/^unix:\/\//, '') || SOCKET,
    uninstalledDirs: uninstalledDirsOf('kubeadm'),
    kubeconfig: join(KUBEADM_DIR, 'kubelet.conf'),
    staticPods: names
      .filter((name) => !name.startsWith('.'))
      .map((name) => join(manifests, name))
      .filter(isUsersPod),
    server: server?.files,
    given: { ...kubeletGiven(config), ...server?.given },
  } as const
  return { old, findings: server?.findings ?? [] }
}

/** The folder may also have copies of the control plane's files, such as `etcd.yaml.bak`. */
function isUsersPod(file: string): boolean {
  const metadata = partOf(unlessThrown(() => yamlIn(file)) ?? {}, 'metadata')
  const name = textIn(metadata, 'name')
  return name !== '' && !(metadata['namespace'] === 'kube-system' && CONTROL_PLANE.includes(name))
}

/** Reads the static pods of the control plane in the folder `manifests`. */
export function surveyServer(manifests: string): {
  readonly files: TakeoverSourceControlPlane
  readonly given: GivenSettingTexts
  readonly findings: readonly HealthFinding[]
} {
  const api = componentIn(join(manifests, 'kube-apiserver.yaml'))
  const etcd = componentIn(join(manifests, 'etcd.yaml'))
  const manager = componentIn(join(manifests, 'kube-controller-manager.yaml'))
  const fileOf = ({ flags, onHost }: KubeadmStaticPod, name: string): string => {
    return onHost(flags[name]?.at(-1) ?? '')
  }
  const ca = fileOf(api, 'client-ca-file')
  const proxyCa = fileOf(api, 'requestheader-client-ca-file')
  const named = Object.entries(FILE_FLAGS).filter(([flag]) => flag in api.flags)
  const files: TakeoverSourceControlPlane = {
    store: {
      type: 'etcd',
      dataDir: fileOf(etcd, 'data-dir'),
      tls: {
        ca: fileOf(api, 'etcd-cafile'),
        cert: fileOf(api, 'etcd-certfile'),
        key: fileOf(api, 'etcd-keyfile'),
      },
    },
    keys: {
      'ca.crt': ca,
      'ca.key': join(dirname(ca), 'ca.key'),
      'front-proxy/ca.crt': proxyCa,
      'front-proxy/ca.key': proxyCa.replace(/\.crt$/, '.key'),
      'sa.key': fileOf(api, 'service-account-signing-key-file'),
      ...Object.fromEntries(named.map(([flag, name]) => [name, fileOf(api, flag)])),
    },
    fileFlags: Object.fromEntries(named),
    bindAddress: boundTo(api.flags['bind-address']?.at(-1)),
    servingCertificate: fileOf(api, 'tls-cert-file'),
  }
  const same = SAME_FLAGS.filter((name) => name in api.flags).map((name) => {
    return [name, name === 'audit-log-path' ? [fileOf(api, name)] : api.flags[name]]
  })
  const given = {
    // kubeadm has neither, so an Ingress or a load balancer must not suddenly be served.
    addons: ['*,-ingress'],
    'node-load-balancers': ['false'],
    ...Object.fromEntries(same),
    ...(manager.flags['cluster-cidr'] && { 'cluster-cidr': manager.flags['cluster-cidr'] }),
  }
  return { files, given, findings: judgeServer(api.flags, 'data-dir' in etcd.flags) }
}

function judgeServer(flags: GivenSettingTexts, hasOwnEtcd: boolean): readonly HealthFinding[] {
  const listOf = (name: string): string[] => flags[name]?.flatMap((one) => one.split(',')) ?? []
  const [port = `${PORTS.api}`] = listOf('secure-port')
  const [issuer = ISSUER] = listOf('service-account-issuer')
  const isKnown = (name: string): boolean =>
    USUAL_FLAGS.some((usual) => usual.test(name)) || SAME_FLAGS.includes(name) || name in FILE_FLAGS
  const unknown = Object.keys(flags).filter((name) => !isKnown(name))
  const guards = [
    ...unknown.filter((name) => GUARD_FLAGS.test(name)),
    ...listOf('enable-admission-plugins')
      .filter((name) => !ADMISSION_PLUGINS.some((plugin) => plugin.name === name))
      .map((name) => `enable-admission-plugins=${name}`),
  ]
  const ignored = [
    ...unknown.filter((name) => !GUARD_FLAGS.test(name)),
    ...(issuer === ISSUER ? [] : ['service-account-issuer']),
  ]
  const noEffect = (flag: string): string => `kube-apiserver's --${flag} has no effect on Keelson.`
  return [
    !hasOwnEtcd &&
      failure(
        'OutsideDatabase',
        'The cluster has an external etcd, and a takeover reads only the etcd of this machine.',
        'take a snapshot with etcdctl, and run keelson restore machine on a new machine instead',
      ),
    port !== `${PORTS.api}` &&
      failure(
        'LayoutUnknown',
        `kube-apiserver listens on port ${port}, and Keelson only on ${PORTS.api}.`,
        'change the port first, and update your kubeconfigs',
      ),
    ...guards.map((flag) =>
      failure('GuardIgnored', noEffect(flag), 'pass --force if the cluster is safe without it'),
    ),
    ...ignored.map((flag) => warning('SettingIgnored', noEffect(flag))),
  ].flatMap((finding) => finding || [])
}

function kubeletGiven(config: JsonObject): GivenSettingTexts {
  const pairs = (field: string, separator: string): string =>
    Object.entries(partOf(config, field))
      .map(([name, value]) => name + separator + scalarText(value))
      .join()
  const texts = {
    'allowed-unsafe-sysctls': textsIn(config, 'allowedUnsafeSysctls').join(),
    capacity: typeof config['maxPods'] === 'number' ? `pods=${config['maxPods']}` : '',
    'cluster-domain': textIn(config, 'clusterDomain'),
    'container-log-max-files': scalarText(config['containerLogMaxFiles']),
    'container-log-max-size': textIn(config, 'containerLogMaxSize'),
    'eviction-hard': pairs('evictionHard', '<'),
    'image-gc-high-threshold': scalarText(config['imageGCHighThresholdPercent']),
    'image-gc-low-threshold': scalarText(config['imageGCLowThresholdPercent']),
    'kube-reserved': pairs('kubeReserved', '='),
    'resolv-conf': textIn(config, 'resolvConf'),
    'system-reserved': pairs('systemReserved', '='),
  }
  const set = Object.entries(texts).filter(([, text]) => text !== '')
  return Object.fromEntries(set.map(([name, text]) => [name, [text]]))
}

function scalarText(value: JsonValue | undefined): string {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : ''
}

/** A missing file gives a component without flags. */
function componentIn(file: string): KubeadmStaticPod {
  const { containers = [], volumes = [] } = partOf(yamlIn(file), 'spec') as Partial<Pod['spec']>
  const { command = [], args = [], volumeMounts = [] } = containers[0] ?? {}
  const mounts = volumeMounts.toSorted((a, b) => b.mountPath.length - a.mountPath.length)
  return {
    flags: givenBy([...command, ...args].filter((word) => word.startsWith('--'))),
    onHost: (path) => {
      const mount = mounts.find(({ mountPath }) => isWithin(path, mountPath))
      const source = volumes.find(({ name }) => name === mount?.name)?.hostPath?.path
      return mount && source ? join(source, path.slice(mount.mountPath.length)) : path
    },
  }
}

function yamlIn(file: string): JsonObject {
  if (textOrEmpty(file) === '') return {}
  try {
    return (readYaml(readFileSync(file)) ?? {}) as JsonObject
  } catch (cause) {
    throw new Error(`${file} is not valid YAML, so the layout is unknown`, { cause })
  }
}
