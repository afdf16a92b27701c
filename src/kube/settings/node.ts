import type { Taint } from '../api/generated/core.ts'
import { NANO, parseQuantity } from '../api/quantity.ts'
import { parseAllowedSysctl } from '../node/config/sysctls.ts'
import {
  DEFAULT_THRESHOLDS,
  parseGracePeriods,
  parseThresholds,
} from '../node/upkeep/thresholds.ts'
import {
  absolutePath,
  address,
  addresses,
  between,
  bool,
  count,
  file,
  named,
  oneOf,
  readDuration,
  splitList,
  toggle,
  want,
} from '../../base/settings/kinds.ts'
import { LIKE_SETTINGS } from './like.ts'
import { declare, grouped, type ParsedSettings } from '../../base/settings/setting.ts'

/** Where an agent serves the cluster's DNS: a link-local address, the same on every node. */
export const NODE_DNS_IP = '169.254.20.10'

/** The same for pods without IPv4. IPv6 cannot route a link-local address, so this one is a ULA. */
export const NODE_DNS_IPV6 = 'fd6b:6565:6c73::a'

/** The agent's directory, unless `--root-dir` names another. */
export const ROOT_DIR = '/var/lib/keelson'

const WORD = '[A-Za-z0-9](?:[\\w.-]{0,61}[A-Za-z0-9])?'
const DOMAIN = '[a-z0-9]+(?:(?:-+|\\.)[a-z0-9]+)*'
const EFFECT = 'NoSchedule|PreferNoSchedule|NoExecute'
const TAINT = new RegExp(`^((?:${DOMAIN}/)?${WORD})(?:=(${WORD})?)?:(${EFFECT})$`)

type KeyValueFlagPairs = Readonly<Record<string, string>>

const dir = declare({ form: '<dir>', parse: (given) => given, absolute: absolutePath })
const path = declare({ form: '<path>', parse: (given) => given, absolute: absolutePath })
const percent = between(0, 100)
const fileCount = between(2, 10_000)
const size = declare({ form: '<quantity>', parse: (given) => readSize(given) })
const pairs = declare({ form: '<key=value>', parse: addPair })
const taints = declare({ form: '<key=value:effect>', parse: addTaint })
const quantities = declare({ form: '<resource=quantity>', parse: addQuantity })
const thresholds = declare({ form: '<list>', parse: (given) => parseThresholds(given) })
const gracePeriods = declare({ form: '<list>', parse: (given) => parseGracePeriods(given) })
const reservation = declare({ form: '<list>', parse: (given) => readReservation(given) })
const sysctls = declare({
  form: '<list>',
  parse: (given) => splitList(given).map(parseAllowedSysctl),
})
const period = declare({
  form: '<duration>',
  parse: (given) =>
    readDuration(given) >= 0 ? readDuration(given) : want('a duration such as 30s'),
})

/** What a node's agent reads. A row here is a flag of `agent`, `init` and `join`. */
export const NODE_SETTINGS = {
  name: named('<name>')(undefined, 'name of the node (default: the host name)'),
  label: pairs(undefined, 'a label of the node; repeatable'),
  taint: taints(undefined, 'a taint with which the node registers; repeatable'),
  'runtime-endpoint': named('<path>')('/run/containerd/containerd.sock', {
    help: "containerd's socket",
    formerly: 'container-runtime-endpoint',
  }),
  'root-dir': dir(ROOT_DIR, "directory of the pods' volumes"),
  'volume-pool': path(
    undefined,
    'where to store replicated volumes: a blank device, a folder on btrfs or a new .img file',
  ),
  'pod-logs-dir': dir('/var/log/pods', "directory of the containers' logs"),
  'container-log-max-size': size('10Mi', "size at which a container's log file is rotated"),
  'container-log-max-files': fileCount('5', 'log files to keep for each container, at least 2'),
  'pod-manifest-path': dir(
    undefined,
    'directory of static pods, which run even while the API server is down',
  ),
  'allowed-unsafe-sysctls': sysctls(
    undefined,
    'more sysctls that pods may set, such as net.core.*',
  ),
  ...grouped('Network:', {
    'node-ip': addresses(
      undefined,
      "the node's address, or one of each IP family (default: " +
        'the address of the interface with the default route)',
    ),
    'pod-network': oneOf(
      'auto',
      'routes',
      'vxlan',
      'wireguard',
      'none',
    )('routes', 'how pods reach other nodes; none leaves it to a CNI add-on'),
    'node-load-balancers': bool(
      'false',
      "serve LoadBalancer Services at the node's own addresses if no address pool is configured",
    ),
    'cloud-provider': oneOf('external')(
      undefined,
      "run no pod until a cloud controller manager has set the node's addresses",
    ),
    // Only `keelson up` has load balancers on a loopback, and a registry of loaded images.
    'loopback-load-balancers': toggle('false', ''),
    'local-registry': named('<url>')(undefined, ''),
    'cni-conf-dir': dir('/etc/cni/net.d', 'where containerd reads CNI configuration'),
    'cluster-cidr': named('<cidrs>')(
      '10.244.0.0/16',
      'CIDR range of all pods, or one range for each IP family',
    ),
    'service-proxy': toggle('true', {
      help: '',
      off: 'do not route Service traffic, so that another proxy such as kube-proxy can',
    }),
    dns: toggle('true', { help: '', off: "do not serve the cluster's DNS" }),
    'cluster-dns': address(undefined, `the pods' DNS server (default: ${NODE_DNS_IP})`),
    'cluster-domain': named('<domain>')('cluster.local', 'DNS domain of the cluster'),
    'resolv-conf': file(
      '/etc/resolv.conf',
      'resolv.conf with the DNS servers for names outside the cluster',
    ),
  }),
  ...grouped('Resources:', {
    capacity: quantities(
      undefined,
      "override the node's detected capacity of a resource, such as memory=4Gi; repeatable",
    ),
    cgroups: toggle('true', {
      help: '',
      off:
        'do not enforce the requests and limits of pods; ' +
        'for hosts whose cgroups are not writable',
    }),
    'system-reserved': reservation(
      undefined,
      'resources reserved for the host, such as cpu=200m,memory=1Gi',
    ),
    'kube-reserved': reservation(undefined, 'resources reserved for Keelson and containerd'),
    'eviction-hard': thresholds(
      undefined,
      `evict pods when less than this is free (default: ${DEFAULT_THRESHOLDS}; ` +
        'with --like k3s, 5% of the disk)',
    ),
    'eviction-soft': thresholds(
      undefined,
      'evict pods when less than this stays free for a grace period',
    ),
    'eviction-soft-grace-period': gracePeriods(
      undefined,
      'how long each soft threshold may be crossed, as memory.available=1m',
    ),
    'eviction-max-pod-grace-period': count(
      '0',
      'seconds that a pod gets to shut down after a soft eviction',
    ),
    'eviction-pressure-transition-period': period(
      '5m',
      'how long the node keeps a pressure condition after the pressure has ended',
    ),
    'image-gc-high-threshold': percent(
      '85',
      'disk usage, in percent, at which the node starts to remove unused images',
    ),
    'image-gc-low-threshold': percent(
      '80',
      'disk usage, in percent, at which the node stops removing unused images',
    ),
  }),
  like: {
    ...LIKE_SETTINGS.like,
    help: "with k3s, link k3s's paths to the node's directory and to containerd's socket",
  },
  port: between(0, 65_535)('10250', {
    help: "HTTPS port of the node's kubelet API, which API servers call for logs and exec",
    group: 'Logs, exec and port-forward:',
  }),
}

/** The flags of `keelson agent`, which brings its own credentials. */
export const AGENT_SETTINGS = {
  kubeconfig: file(undefined, 'kubeconfig file (default: $KUBECONFIG, or ~/.kube/config)'),
  context: named('<name>')(undefined, 'kubeconfig context (default: the current context)'),
  ...NODE_SETTINGS,
  ...grouped('Logs, exec and port-forward:', {
    'tls-cert-file': file(undefined, "serving certificate (default: the kubeconfig's)"),
    'tls-private-key-file': file(undefined, 'private key of --tls-cert-file'),
    'client-ca-file': file(
      undefined,
      "CA of API servers' certificates (default: the kubeconfig's)",
    ),
  }),
  // `keelson up` passes these hidden flags in place of a kubeconfig.
  'up-machine-dir': file(undefined, ''),
  'up-keys-dir': file(undefined, ''),
  'up-server': named('<url>')(undefined, ''),
}

export type NodeSettings = ParsedSettings<typeof NODE_SETTINGS>
export type AgentSettings = ParsedSettings<typeof AGENT_SETTINGS>

function addPair(given: string, earlier: KeyValueFlagPairs = {}): KeyValueFlagPairs {
  const [, key = want('KEY=VALUE'), value = ''] = /^([^=]+)=(.*)$/.exec(given) ?? []
  return { ...earlier, [key]: value }
}

function addTaint(given: string, earlier: readonly Taint[] = []): readonly Taint[] {
  const [, key = want(`KEY[=VALUE]:${EFFECT}`), value, effect] = TAINT.exec(given) ?? []
  const others = earlier.filter((one) => one.key !== key || one.effect !== effect)
  return [...others, { key, value, effect } as Taint]
}

function readSize(given: string): number {
  const bytes = Number((parseQuantity(given)?.nano ?? 0n) / NANO)
  return bytes > 0 ? bytes : want('a size, such as 50Mi')
}

function readReservation(given: string): KeyValueFlagPairs {
  const all = splitList(given).reduce<KeyValueFlagPairs>(
    (earlier, item) => addQuantity(item, earlier),
    {},
  )
  const isKnown = Object.keys(all).every((name) =>
    ['cpu', 'memory', 'ephemeral-storage'].includes(name),
  )
  return isKnown ? all : want('quantities of cpu, memory and ephemeral-storage')
}

function addQuantity(given: string, earlier?: KeyValueFlagPairs): KeyValueFlagPairs {
  const all = addPair(given, earlier)
  const isValid = Object.values(all).every((value) => (parseQuantity(value)?.nano ?? -1n) >= 0n)
  return isValid ? all : want('a quantity, such as memory=4Gi')
}
