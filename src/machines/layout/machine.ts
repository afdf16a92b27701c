import { endpointUrl, UsageError } from '../../base/index.ts'
import type { NodeSettings } from '../../kube/settings/node.ts'
import type { ContainerRuntimeSettings } from '../../kube/settings/runtime.ts'
import type { GivenSettingTexts } from '../../base/settings/setting.ts'
import type { CachedClusterSettings } from '../settings/cluster-values.ts'

/** The internal `keelson` command with which a machine starts the agent of its node. */
export const NODE_COMMAND = '__node'
/** The internal `keelson` command that systemd runs before it stops the service. */
export const STOP_COMMAND = '__stop'

/** The one record of a machine that is, or is about to be, a part of a cluster. */
export interface MachineRecord {
  /** The data directory, as an absolute path. */
  readonly dir: string
  readonly name: string
  readonly ip: string
  /** Equal to `ip` if that is the address from which a node reaches its cluster. */
  readonly foundIp?: string | undefined
  /** The settings in force. `flags.given` has only the machine's own. */
  readonly flags: NodeSettings & ContainerRuntimeSettings
  /** The folder of the machine's own containerd. Undefined if it uses the host's. */
  readonly containerdDir: string | undefined
  /** Undefined if the machine is only a node. */
  readonly member: MachineMemberRecord | undefined
  readonly settings: CachedClusterSettings
}

/** What a machine that is a member needs to start it again. */
export interface MachineMemberRecord {
  readonly name: string
  readonly ip: string
  /** The settings of `keelson server` that were chosen here, on an earlier member or for all. */
  readonly given: GivenSettingTexts
  /** The members that this one joined. The first machine has none. */
  readonly peers: readonly { readonly name: string; readonly ip: string }[]
  /** The virtual IP of the API, if the cluster has one. */
  readonly apiAddress?: string | undefined
  /** Whether its API server listens on all addresses, as the one that it has replaced did. */
  readonly listensEverywhere?: boolean
  /** Whether it still has to be promoted. */
  readonly isLearner: boolean
  /** Whether the machine runs nothing but this member. It never changes. */
  readonly isVoteOnly?: boolean
}

/** A machine that runs a member. */
export type MachineWithMember = MachineRecord & { readonly member: MachineMemberRecord }

/** The ports of a member. They are the same on every machine. */
export const PORTS = { api: 6443, client: 2379, peer: 2380 } as const

/** The URL of one of a member's ports. */
export function urlOf(ip: string, port: keyof typeof PORTS): string {
  return endpointUrl(ip, PORTS[port], true)
}

/** Throws on a vote-only machine, for a command that needs a node or an API server here. */
export function refuseVoteOnly(member: MachineMemberRecord | undefined): void {
  if (!member?.isVoteOnly) return
  const advice = 'run this on another member'
  throw new UsageError(
    `this machine is a vote-only member, and has no node and no API server; ${advice}`,
  )
}
