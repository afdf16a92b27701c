import { join } from 'node:path'
import type { GivenSettingTexts, ParsedSettings } from '../../base/settings/setting.ts'
import { CONSOLE_SETTINGS } from '../../console/process/settings.ts'
import { CONTROL_PLANE_SETTINGS } from '../../kube/settings/control-plane.ts'
import { BACKUP_SETTINGS } from '../../store/settings/backups.ts'
import { MOVE_SETTINGS } from '../../store/settings/move.ts'
import { namesOf, readMemberSetup, type MemberSetup } from '../../store/settings/sources.ts'
import { STORE_SETTINGS } from '../../store/settings/store.ts'
import { dataDirOf } from '../../store/settings/options/member-options.ts'

/** The flags of `keelson server`, in the order of its help. */
export const SERVER_SETTINGS = {
  ...STORE_SETTINGS,
  ...CONSOLE_SETTINGS,
  ...CONTROL_PLANE_SETTINGS,
  ...BACKUP_SETTINGS,
  ...MOVE_SETTINGS,
}

export type ServerSettings = ParsedSettings<typeof SERVER_SETTINGS>
export type ServerFlagName = keyof typeof SERVER_SETTINGS
export type ServerSetup = MemberSetup<typeof SERVER_SETTINGS>

/** The names that `keelson server` takes, with those of older etcd versions. */
export const SERVER_NAMES: readonly string[] = namesOf(SERVER_SETTINGS)

/** {@link readMemberSetup} for `keelson server`. */
export function readServerSetup(
  flags: GivenSettingTexts,
  environment: NodeJS.ProcessEnv,
): Promise<ServerSetup> {
  return readMemberSetup(SERVER_SETTINGS, flags, environment)
}

/** The folder of the Kubernetes API's keys. */
export function keysDirOf(flags: ServerSettings): string {
  return flags.objectKeysDir || join(dataDirOf(flags), 'object-keys')
}
