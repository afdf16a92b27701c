import type { ApiListenerUrls } from '../api-listener.ts'
import type { GivenSettingTexts } from '../../../base/settings/setting.ts'

/** The internal `keelson` command that a member starts its control plane with. */
export const CONTROL_PLANE_COMMAND = '__control-plane'

/** The settings of a member's control plane. */
export interface ControlPlaneSetup {
  readonly addresses: readonly ApiListenerUrls[]
  readonly given: GivenSettingTexts
  readonly holder: string
  readonly logsDebug: boolean
}
