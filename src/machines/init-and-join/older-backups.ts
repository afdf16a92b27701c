import { describeOlderBackups, openPlace } from '../../store/backup/archive/index.ts'
import { UsageError } from '../../base/index.ts'
import { sha1 } from '../../os/index.ts'
import { locationOf } from '../../store/backup/jobs/backup-plan.ts'
import type { MachineWithMember } from '../layout/machine.ts'
import { memberBackupSettings, memberSetup } from '../process/member-flags.ts'
import { memberOptions } from '../../store/settings/options/member-options.ts'
import { newCluster, parseInitialCluster } from '../../store/state/membership/index.ts'

const LOOK_MS = 5000

/**
 * Rejects if the first member would refuse to found its store beside older backups. The member
 * says so only in its service's log, when the machine is already too far set up for a restore.
 */
export async function refuseOlderBackups(
  { dir, member }: MachineWithMember,
  env: NodeJS.ProcessEnv,
): Promise<void> {
  const settings = await memberBackupSettings(dir, member, env)
  if (settings.backupTo === '') return
  const options = memberOptions((await memberSetup(dir, member, {}, env)).flags)
  const { id } = newCluster(
    parseInitialCluster(options.initialCluster),
    options.initialClusterToken,
    sha1,
  )
  const place = openPlace(
    locationOf(settings.backupTo, settings),
    env,
    AbortSignal.timeout(LOOK_MS),
  )
  // The member looks again, and logs a place that it cannot read.
  const text = await describeOlderBackups(place, id).catch(() => undefined)
  if (text !== undefined) throw new UsageError(text)
}
