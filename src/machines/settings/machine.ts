import { CONFIG_FILE, MACHINE_DIR } from './machine-paths.ts'
import { BACKUP_SETTINGS } from '../../store/settings/backups.ts'
import { CONTROL_PLANE_SETTINGS } from '../../kube/settings/control-plane.ts'
import { HISTORY_SETTINGS } from '../../kube/settings/history.ts'
import {
  addressOrNone,
  directory,
  file,
  named,
  oneOf,
  toggle,
  want,
} from '../../base/settings/kinds.ts'
import { K3S_FILE_SETTINGS } from '../../kube/settings/like.ts'
import { NODE_SETTINGS } from '../../kube/settings/node.ts'
import { RUNTIME_SETTINGS } from '../../kube/settings/runtime.ts'
import {
  declare,
  without,
  type SettingDeclaration,
  type ParsedSettings,
} from '../../base/settings/setting.ts'
import type { RestorePointChoice } from './restore-point.ts'

const serverFlags = declare<readonly string[]>({
  form: '<--name=value>',
  parse: (given, earlier = []) => {
    const isFlag = /^--[a-z][-a-z0-9]*(=|$)/.test(given)
    return isFlag ? [...earlier, given] : want('a flag with its value, such as --log-level=debug')
  },
})

const hash = declare({
  form: '<sha256:hex>',
  parse: (given) => {
    const isHash = /^sha256:[0-9a-f]{64}$/i.test(given)
    return isHash ? given.toLowerCase() : want('sha256: and 64 hexadecimal digits')
  },
})

/** What a machine passes on to its member. It remembers them, and members that join get them. */
export const MEMBER_MACHINE_SETTINGS = {
  ...without(
    CONTROL_PLANE_SETTINGS,
    'advertise-object-address',
    'listen-object-urls',
    'object-egress-socket',
    'object-keys-dir',
  ),
  ...BACKUP_SETTINGS,
}

/** What `init` and `join` have in common. A default that they choose is left out of the help. */
const MACHINE_KEYS = {
  'data-dir': directory(MACHINE_DIR, "directory of the machine's keys and data"),
  'server-flag': serverFlags(undefined, 'any other flag of keelson server; repeatable'),
  'api-address': addressOrNone(
    undefined,
    'virtual IP for the Kubernetes API: an unused LAN address, ' +
      'which moves to another member if its holder fails',
  ),
  ...NODE_SETTINGS,
  'runtime-endpoint': chosen(
    NODE_SETTINGS['runtime-endpoint'],
    "socket of the host's containerd (default: Keelson runs its own)",
  ),
  'pod-network': chosen(
    NODE_SETTINGS['pod-network'],
    `${NODE_SETTINGS['pod-network'].help} (default: auto in a new cluster)`,
  ),
  'node-load-balancers': chosen(
    NODE_SETTINGS['node-load-balancers'],
    `${NODE_SETTINGS['node-load-balancers'].help} (default: true in a new cluster)`,
  ),
  ...RUNTIME_SETTINGS,
  ...MEMBER_MACHINE_SETTINGS,
  ...K3S_FILE_SETTINGS,
  ...HISTORY_SETTINGS,
  addons: chosen(
    MEMBER_MACHINE_SETTINGS.addons,
    `${MEMBER_MACHINE_SETTINGS.addons.help} (default: *)`,
  ),
  'backup-to': chosen(
    BACKUP_SETTINGS['backup-to'],
    `${BACKUP_SETTINGS['backup-to'].help} (default: a daily backup, with the private keys, ` +
      'in the data directory)',
  ),
  'cluster-cidr': chosen(
    MEMBER_MACHINE_SETTINGS['cluster-cidr'],
    'CIDR range of all pods (default: a /14 that overlaps no route of the first machine)',
  ),
  'service-cluster-ip-range': chosen(
    MEMBER_MACHINE_SETTINGS['service-cluster-ip-range'],
    'CIDR range of Services (default: a /16 that overlaps no route of the first machine)',
  ),
}

/** What must be equal on all machines. The cluster stores these, and each machine follows it. */
export const CLUSTER_SETTINGS = {
  'cluster-cidr': MACHINE_KEYS['cluster-cidr'],
  'service-cluster-ip-range': MACHINE_KEYS['service-cluster-ip-range'],
  'service-node-port-range': MACHINE_KEYS['service-node-port-range'],
  'pod-network': MACHINE_KEYS['pod-network'],
  'node-load-balancers': MACHINE_KEYS['node-load-balancers'],
  'cluster-domain': MACHINE_KEYS['cluster-domain'],
  'node-failover-time': MACHINE_KEYS['node-failover-time'],
  'pod-security': MACHINE_KEYS['pod-security'],
  addons: MACHINE_KEYS.addons,
  like: MACHINE_KEYS.like,
  disable: MACHINE_KEYS.disable,
  ...BACKUP_SETTINGS,
}

/** The flags that are no keys of the config file. */
const LAUNCH_FLAGS = {
  config: file(undefined, `YAML file with any of these flags as keys (default: ${CONFIG_FILE})`),
  install: toggle(
    'false',
    'save the flags in the config file, and run Keelson as a systemd service',
  ),
  output: oneOf('simple', 'json')('simple', 'output format of --install'),
}

/** The keys of the config file. The secrets are any text here, since an error would repeat them. */
export const CONFIG_KEYS = {
  server: named('<url>')(undefined, ''),
  token: named('<token>')(undefined, 'bootstrap token; needed only until the machine has joined'),
  'ca-hash': hash(undefined, "hash of the public key of the cluster's CA; required"),
  'control-plane': toggle('false', 'also run a member of the store and an API server'),
  'vote-only': toggle(
    'false',
    'run only a member of the store, without pods or an API server; ' +
      'add this flag to a join command from token create --control-plane',
  ),
  'certificate-key': named('<hex>')(
    undefined,
    "key that decrypts the cluster's private keys; keelson token create --control-plane prints it",
  ),
  ...MACHINE_KEYS,
}

/** The flags of `keelson init`. */
export const INIT_SETTINGS = {
  ...LAUNCH_FLAGS,
  restore: named('<backup>')(
    undefined,
    'start from this backup file, or from the newest backup in this folder; ' +
      'either may be an s3:// URL',
  ),
  ...MACHINE_KEYS,
}

/** The flags of `keelson join`. Its URL is the setting `server`. */
export const JOIN_SETTINGS = { ...LAUNCH_FLAGS, ...CONFIG_KEYS }

/** What `init` and `join` both have. */
export type MachineSettings = ParsedSettings<typeof LAUNCH_FLAGS & typeof MACHINE_KEYS>
export type InitCommandSettings = ParsedSettings<typeof INIT_SETTINGS> & RestorePointChoice
export type JoinSettings = ParsedSettings<typeof JOIN_SETTINGS>

function chosen<Value>(row: SettingDeclaration<Value>, help: string): SettingDeclaration<Value> {
  return { ...row, help, isChosen: true }
}
