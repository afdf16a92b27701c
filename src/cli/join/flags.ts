import type { AgentFlags } from '../agent/flags.ts'

/** The internal `keelson` command with which a member starts the node of its machine. */
export const NODE_COMMAND = '__node'

/** The default of `--data-dir`. */
export const MACHINE_DIR = '/var/lib/keelson/machine'

/** The parsed flags of `keelson init`. */
export interface MachineFlags extends AgentFlags {
  readonly dataDir: string
  readonly serverFlag?: readonly string[]
}

/** The parsed flags of `keelson join`. */
export interface JoinFlags extends MachineFlags {
  readonly token: string
  readonly caHash: string
  readonly controlPlane?: boolean
  readonly certificateKey?: string
}

/** A machine that is, or is about to be, a node of a cluster. */
export interface Machine {
  /** The data directory, as an absolute path. */
  readonly dir: string
  readonly name: string
  readonly ip: string
  readonly flags: AgentFlags
}

/** Where a member's data directory has the administrator's kubeconfig and the API's keys. */
export const MEMBER_FILES = { kubeconfig: 'admin.kubeconfig', keys: 'keys' } as const
