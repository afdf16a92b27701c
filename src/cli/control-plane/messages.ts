import type { ApiAddress } from '../../kube/control-plane/listener.ts'
import type { ApiFlagTexts } from '../flags/api-flags.ts'

/** The internal `keelson` command that a member starts its control plane with. */
export const CONTROL_PLANE_COMMAND = '__control-plane'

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
  /** The entries of `--addons`. */
  readonly addons: readonly string[]
  readonly runsScheduler: boolean
  readonly holder: string
  readonly logsDebug: boolean
}
