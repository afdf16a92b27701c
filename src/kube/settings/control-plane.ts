import { NODE_FAILOVER_SECONDS_MIN } from '../api/objects/settings/node-failover.ts'
import { checkTlsSans } from '../pki/tls-san.ts'
import {
  bool,
  count,
  directoryOrNone,
  duration,
  file,
  growingList,
  list,
  named,
  podRange,
  readAddress,
  readDuration,
  splitList,
  text,
  urls,
  want,
} from '../../base/settings/kinds.ts'
import { LIKE_SETTINGS } from './like.ts'
import { declare, grouped, type ParsedSettings } from '../../base/settings/setting.ts'

const address = declare({ form: '<ip>', parse: (given) => given && readAddress(given) })
const hosts = declare<readonly string[]>({
  form: '<names>',
  parse: (given, earlier) => checkTlsSans(splitList(given, earlier)),
})
/** In whole seconds; 0 if it is not given. */
const failoverTime = declare({
  form: '<duration>',
  parse: (given) => {
    if (given === '') return 0
    const seconds = Math.floor(readDuration(given) / 1000)
    return seconds >= NODE_FAILOVER_SECONDS_MIN
      ? seconds
      : want(`at least ${NODE_FAILOVER_SECONDS_MIN}s`)
  },
})
/** Empty if it is not given. */
const podSecurityLevel = declare({
  form: '<level>',
  parse: (given) =>
    ['', 'privileged', 'baseline'].includes(given) ? given : want('privileged or baseline'),
})

/** kube-apiserver's flags for auditing, encryption at rest and OIDC. */
export const SECURITY_SETTINGS = grouped('Audit, encryption and OIDC:', {
  'audit-log-compress': bool('false', 'compress rotated audit logs with gzip'),
  'audit-log-maxage': count('366', 'days to keep rotated audit logs; 0 for no limit'),
  'audit-log-maxbackup': count('100', 'rotated audit logs to keep; 0 for no limit'),
  'audit-log-maxsize': count('100', 'MiB at which the audit log is rotated'),
  'audit-log-path': file('', "file of the Kubernetes API's audit log"),
  'audit-policy-file': file('', 'audit Policy that says which requests are logged'),
  'encryption-provider-config': file(
    '',
    'EncryptionConfiguration that says which objects are encrypted in the store',
  ),
  'oidc-ca-file': file('', "CA of the OIDC issuer's server, if not the system's"),
  'oidc-client-id': text('', 'audience that OIDC tokens must have'),
  'oidc-groups-claim': text('', "claim with a user's groups"),
  'oidc-groups-prefix': text('', 'prefix of the groups of OIDC users'),
  'oidc-issuer-url': text(
    '',
    'https URL of an OpenID Connect provider whose tokens the API accepts',
  ),
  'oidc-required-claim': growingList('', 'claims that OIDC tokens must have: KEY=VALUE,...'),
  'oidc-signing-algs': growingList('RS256', 'accepted signing algorithms of OIDC tokens'),
  'oidc-username-claim': text('sub', "claim with a user's name"),
  'oidc-username-prefix': text(
    '',
    'prefix for OIDC user names, or - for no prefix (default: ISSUER#, ' +
      'or no prefix if the username claim is email)',
  ),
})

/**
 * What the control plane reads, in `kube/control-plane/process/options.ts`. A row here is a flag of
 * `server`, `up`, `init`, `join` and `object serve`.
 */
export const CONTROL_PLANE_SETTINGS = {
  ...grouped('Kubernetes:', {
    addons: list(
      '',
      'Kubernetes add-ons to offer: * for all, NAME to add one, -NAME to leave one out, or none',
    ),
    'advertise-object-address': address(
      '',
      'IP address at which pods reach this Kubernetes API (default: ' +
        'the address that it listens on)',
    ),
    'cluster-cidr': podRange(
      '10.244.0.0/16',
      'CIDR range of all pods, or one of each IP family; each node gets a /24 or /64',
    ),
    controllers: list(
      '*',
      'Kubernetes controllers to run: * for all, NAME to add one, -NAME to leave one out, ' +
        'or an empty list for none',
    ),
    'event-ttl': duration('1h', 'how long Kubernetes Events are kept'),
    'lease-heartbeats': bool('true', {
      help:
        "keep most renewals of the nodes' and control planes' Leases in memory, " +
        'which saves disk writes',
      off: "write every renewal of the nodes' and control planes' Leases to the store",
    }),
    'listen-object-urls': urls(
      '',
      'serve the Kubernetes API on these URLs; http gives every client full access',
    ),
    manifests: directoryOrNone(
      '',
      'apply the Kubernetes manifests in this directory whenever they change, ' +
        'and delete the objects that are removed from them',
    ),
    'node-failover-time': failoverTime(
      '',
      "time from a node's death to the eviction of its pods, at least 20s; one value applies " +
        'to the whole cluster (default: the current value, or 5m50s in a new cluster)',
    ),
    'object-egress-socket': file(
      '',
      'unix socket through which the Kubernetes API reaches nodes and pods, by HTTP CONNECT',
    ),
    'object-keys-dir': named('<dir>')(
      '',
      "directory of the Kubernetes API's CA and token keys, which all members must share " +
        '(default: DATA-DIR/object-keys)',
    ),
    'pod-security': podSecurityLevel(
      '',
      'Pod Security level (privileged or baseline) for namespaces that set none, ' +
        'except kube-system; one value applies ' +
        'to the whole cluster (default: the current value, or privileged in a new cluster)',
    ),
    scheduler: bool('true', {
      help: 'run the Kubernetes scheduler',
      off: 'do not run the Kubernetes scheduler',
    }),
    'service-cluster-ip-range': named('<cidrs>')(
      '10.0.0.0/24',
      'CIDR range for the cluster IPs of Kubernetes Services',
    ),
    'service-node-port-range': named('<ports>')(
      '30000-32767',
      'port range for the node ports of Kubernetes Services',
    ),
    'tls-san': hosts(
      '',
      "extra DNS names or IP addresses for the Kubernetes API's certificate; repeatable",
    ),
  }),
  ...LIKE_SETTINGS,
  ...SECURITY_SETTINGS,
}

export type ApiSecuritySettings = ParsedSettings<typeof SECURITY_SETTINGS>
export type ControlPlaneSettings = ParsedSettings<typeof CONTROL_PLANE_SETTINGS>
