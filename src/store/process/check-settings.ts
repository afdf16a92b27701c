import { errorText, UsageError } from '../../base/index.ts'
import type { PreparedBackupSchedule } from '../backup/jobs/member-backups.ts'
import { checkChoices, checkRanges } from '../../kube/control-plane/process/check-settings.ts'
import { BACKUP_SETTINGS } from '../settings/backups.ts'
import { CONTROL_PLANE_SETTINGS } from '../../kube/settings/control-plane.ts'
import { MOVE_SETTINGS, refuseMoveFlags } from '../settings/move.ts'
import { changed, without } from '../../base/settings/setting.ts'
import { refuseAuthFlags } from '../settings/member/auth-options.ts'
import type { ServerSettings } from '../settings/server.ts'
import { refuseLogFlags } from '../../os/log/server-log.ts'
import { refuseTlsFlags } from '../settings/member/server-tls.ts'
import { refuseUpkeepFlags } from '../settings/member/upkeep-options.ts'

/** Settings with which a member can start. */
export interface CheckedMemberSettings {
  readonly flags: ServerSettings
  /** Undefined unless a flag asks for backups. Their code is imported only then. */
  readonly backups: PreparedBackupSchedule | undefined
}

/** Rejects with a `UsageError`. It reads no file, and asks no server. */
export async function checkSettings(flags: ServerSettings): Promise<CheckedMemberSettings> {
  const wrong = refuseFlags(flags)
  if (wrong !== undefined) throw new UsageError(wrong)
  await checkChoices(flags)
  const hasApi = flags.listenObjectUrls.length > 0
  if (hasApi) await checkRanges(flags)
  // A template leaves a flag empty where its variable is unset.
  const asked = Object.values(changed(BACKUP_SETTINGS, flags.given))
  if (asked.every((texts) => texts?.at(-1) === '')) return { flags, backups: undefined }
  const { planMemberBackups } = await import('../backup/jobs/member-backups.ts')
  const backups = await planMemberBackups(flags, hasApi).catch((cause: unknown) => {
    throw new UsageError(errorText(cause), { cause })
  })
  return { flags, backups }
}

/** The first invalid value or combination of flags, or undefined if there is none. */
export function refuseFlags(flags: ServerSettings): string | undefined {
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
    refuseConsoleUrls(flags) ??
    refuseLogFlags(flags) ??
    refuseAuthFlags(flags) ??
    refuseMoveFlags(flags) ??
    refuseUpkeepFlags(flags)
  )
}

/** A flag of a part that does not run would do nothing, although it may be meant as a guard. */
function refuseIdleFlags({
  given,
  listenObjectUrls,
  moveFrom,
}: ServerSettings): string | undefined {
  // Backups and the console read the keys too.
  const [ofApi] = Object.keys(changed(without(CONTROL_PLANE_SETTINGS, 'object-keys-dir'), given))
  if (ofApi !== undefined && listenObjectUrls.length === 0) {
    return `--${ofApi} is a flag of the Kubernetes API, and needs --listen-object-urls`
  }
  const [ofMove] = Object.keys(changed(MOVE_SETTINGS, given))
  return ofMove !== undefined && moveFrom.length === 0 ? `--${ofMove} needs --move-from` : undefined
}

function refuseConsoleUrls(flags: ServerSettings): string | undefined {
  const hasCertificate = flags.certFile !== '' || flags.autoTls
  for (const url of flags.listenConsoleUrls) {
    if (/^http:\/\/(localhost|127(\.\d+){3}|\[::1\]):/.test(url)) continue
    if (!url.startsWith('https:')) {
      return `--listen-console-urls must be https, or http on a loopback address: ${url}`
    }
    if (!hasCertificate) return `--cert-file and --key-file are required to listen on ${url}`
  }
  return undefined
}

function refuseDiscovery(flags: ServerSettings): string | undefined {
  const hasToken = flags.discoveryToken !== ''
  if (hasToken !== flags.discoveryEndpoints.length > 0) {
    return '--discovery-token and --discovery-endpoints must be given together'
  }
  const ways = [hasToken, flags.discoverySrv !== '', flags.initialCluster !== '']
  if (ways.filter(Boolean).length < 2) return undefined
  return 'give only one of --initial-cluster, --discovery-srv and --discovery-token'
}
