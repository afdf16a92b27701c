import { BACKUP_SETTINGS } from './backups.ts'
import { MOVE_SETTINGS } from './move.ts'
import type { ParsedSettings } from '../../base/settings/setting.ts'
import { STORE_SETTINGS } from './store.ts'

/** The store's flags. `keelson server` has those of the cluster half too. */
export const MEMBER_SETTINGS = {
  ...STORE_SETTINGS,
  ...BACKUP_SETTINGS,
  ...MOVE_SETTINGS,
}

export type MemberSettings = ParsedSettings<typeof MEMBER_SETTINGS>
export type MemberFlagName = keyof typeof MEMBER_SETTINGS
