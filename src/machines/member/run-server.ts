import { LiveValue } from '../../os/supervisor/index.ts'
import { runMember } from '../../store/process/run-member.ts'
import { checkServerSettings } from './check-settings.ts'
import { clusterComponents } from './components.ts'
import type { ServerSetup } from './settings.ts'

/**
 * `keelson server`: {@link runMember}, with the parts of the cluster half that the flags ask for.
 */
export async function runServer({ flags, warnings }: ServerSetup): Promise<never> {
  const settings = new LiveValue(await checkServerSettings(flags))
  return runMember({ settings, startFurther: clusterComponents(settings) }, warnings)
}
