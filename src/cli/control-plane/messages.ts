import type { LogFields } from '../../base/index.ts'
import type { ApiAddress } from '../../kube/control-plane/listener.ts'
import type { ApiFlagTexts } from '../flags/api-flags.ts'

/** The internal `keelson` command that a member starts its control plane with. */
export const CONTROL_PLANE_COMMAND = '__control-plane'

/** The child's descriptor of the socket pair that carries its calls to the member's store. */
export const STORE_FD = 3

/** The settings of a member's control plane. */
export interface Setup {
  readonly addresses: readonly ApiAddress[]
  readonly keysDir: string
  readonly tlsSans: readonly string[]
  readonly advertiseAddress: string | undefined
  readonly egressSocket: string | undefined
  readonly apiFlags: ApiFlagTexts
  readonly serviceNetworks: string
  readonly nodePorts: string
  /** The entries of `--controllers`. */
  readonly controllers: readonly string[]
  readonly runsScheduler: boolean
  readonly holder: string
  readonly logsDebug: boolean
}

/** From the member to its control plane. A `connection` comes with a socket. */
export type Order =
  | { readonly type: 'start'; readonly setup: Setup }
  | { readonly type: 'connection'; readonly listener: number }
  | { readonly type: 'stop' }

/** The levels of a `Log`. */
export type LogLevel = 'debug' | 'info' | 'warn' | 'error'

/** From the control plane to its member. `accepted` confirms the oldest unconfirmed connection. */
export type Report =
  | { readonly type: 'serving' | 'accepted' }
  | { readonly type: 'failed'; readonly cause: string }
  | {
      readonly type: 'log'
      readonly level: LogLevel
      readonly message: string
      readonly fields: LogFields
    }
