import { BACKUP_SETTINGS } from './backups.ts'
import { CONTROL_PLANE_SETTINGS } from '../../kube/settings/control-plane.ts'
import { MOVE_SETTINGS } from './move.ts'
import type { ParsedSettings } from '../../base/settings/setting.ts'
import { STORE_SETTINGS } from './store.ts'

/** The flags of `keelson server`. */
export const SERVER_SETTINGS = {
  ...STORE_SETTINGS,
  ...CONTROL_PLANE_SETTINGS,
  ...BACKUP_SETTINGS,
  ...MOVE_SETTINGS,
}

export type ServerSettings = ParsedSettings<typeof SERVER_SETTINGS>
export type ServerFlagName = keyof typeof SERVER_SETTINGS
