import { urls } from '../../base/settings/kinds.ts'
import type { ParsedSettings } from '../../base/settings/setting.ts'

/** The flags of a member's console. */
export const CONSOLE_SETTINGS = {
  'listen-console-urls': urls('', 'serves the web console on these URLs; https unless on loopback'),
}

export type ConsoleSettings = ParsedSettings<typeof CONSOLE_SETTINGS>
