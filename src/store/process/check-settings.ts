import { errorText, UsageError } from '../../base/index.ts'
import type { ObjectBackups, PreparedBackupSchedule } from '../backup/jobs/member-backups.ts'
import { BACKUP_SETTINGS } from '../settings/backups.ts'
import { MOVE_SETTINGS, refuseMoveFlags } from '../settings/move.ts'
import { changed } from '../../base/settings/setting.ts'
import { refuseAuthFlags } from '../settings/options/auth-options.ts'
import type { MemberSettings } from '../settings/member-settings.ts'
import { refuseLogFlags } from '../../os/log/server-log.ts'
import { refuseTlsFlags } from '../settings/options/server-tls.ts'
import { refuseUpkeepFlags } from '../settings/options/upkeep-options.ts'

/** Settings with which a member can start. */
export interface CheckedMemberSettings<Flags extends MemberSettings = MemberSettings> {
  readonly flags: Flags
  /** Undefined unless a flag asks for backups. Their code is imported only then. */
  readonly backups: PreparedBackupSchedule | undefined
}

/** Rejects with a `UsageError`. It reads no file, and asks no server. */
export async function checkSettings<Flags extends MemberSettings>(
  flags: Flags,
  objectBackups?: ObjectBackups,
): Promise<CheckedMemberSettings<Flags>> {
  const wrong = refuseMemberFlags(flags)
  if (wrong !== undefined) throw new UsageError(wrong)
  // A template leaves a flag empty where its variable is unset.
  const asked = Object.values(changed(BACKUP_SETTINGS, flags.given))
  if (asked.every((texts) => texts?.at(-1) === '')) return { flags, backups: undefined }
  const { planMemberBackups } = await import('../backup/jobs/member-backups.ts')
  const backups = await planMemberBackups(flags, objectBackups).catch((cause: unknown) => {
    throw new UsageError(errorText(cause), { cause })
  })
  return { flags, backups }
}

/** The first invalid value or combination of flags, or undefined if there is none. */
export function refuseMemberFlags(flags: MemberSettings): string | undefined {
  const heartbeat = flags.heartbeatInterval
  const election = flags.electionTimeout
  if ('listen-client-urls' in flags.given && !('advertise-client-urls' in flags.given)) {
    return '--advertise-client-urls is required when --listen-client-urls is set explicitly'
  }
  if (flags.maxConcurrentStreams < 1) {
    return '--max-concurrent-streams must be at least 1'
  }
  if (heartbeat < 1) return '--heartbeat-interval must be at least 1 ms'
  if (election < 5 * heartbeat) {
    return '--election-timeout must be at least 5 times --heartbeat-interval'
  }
  if (election > 50_000) return '--election-timeout must be at most 50000 ms'
  return (
    refuseIdleFlags(flags) ??
    refuseDiscovery(flags) ??
    refuseTlsFlags(flags) ??
    refuseLogFlags(flags) ??
    refuseAuthFlags(flags) ??
    refuseMoveFlags(flags) ??
    refuseUpkeepFlags(flags)
  )
}

/** A flag of a part that does not run would do nothing, although it may be meant as a guard. */
function refuseIdleFlags({ given, moveFrom }: MemberSettings): string | undefined {
  const [ofMove] = Object.keys(changed(MOVE_SETTINGS, given))
  return ofMove !== undefined && moveFrom.length === 0 ? `--${ofMove} needs --move-from` : undefined
}

function refuseDiscovery(flags: MemberSettings): string | undefined {
  const hasToken = flags.discoveryToken !== ''
  if (hasToken !== flags.discoveryEndpoints.length > 0) {
    return '--discovery-token and --discovery-endpoints must be given together'
  }
  const ways = [hasToken, flags.discoverySrv !== '', flags.initialCluster !== '']
  if (ways.filter(Boolean).length < 2) return undefined
  return 'give only one of --initial-cluster, --discovery-srv and --discovery-token'
}
