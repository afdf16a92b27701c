import { endpointUrl } from '../../base/index.ts'
import type { NodeSettings } from '../settings/node.ts'
import type { RuntimeSettings } from '../settings/runtime.ts'

/** The internal `keelson` command with which a member starts the node of its machine. */
export const NODE_COMMAND = '__node'
/** The internal `keelson` command that systemd runs before it stops the service. */
export const STOP_COMMAND = '__stop'

/** A machine that is, or is about to be, a node of a cluster. */
export interface Machine {
  /** The data directory, as an absolute path. */
  readonly dir: string
  readonly name: string
  readonly ip: string
  readonly flags: NodeSettings & RuntimeSettings
  /** The folder of the machine's own containerd. Undefined if it uses the host's. */
  readonly containerdDir: string | undefined
}

/** The default of `--data-dir`. */
export const MACHINE_DIR = '/var/lib/keelson/machine'

/** The default of `--config`. */
export const CONFIG_FILE = '/etc/keelson/config.yaml'

/** Where a member's data directory has its record, its kubeconfig, the API's keys and its store. */
export const MEMBER_FILES = {
  member: 'member.json',
  kubeconfig: 'admin.kubeconfig',
  keys: 'keys',
  store: 'store',
} as const

/** The ports of a member. They are the same on every machine. */
export const PORTS = { api: 6443, client: 2379, peer: 2380 } as const

/** The URL of one of a member's ports. */
export function urlOf(ip: string, port: keyof typeof PORTS): string {
  return endpointUrl(ip, PORTS[port], true)
}
