import { UsageError } from '../../base/index.ts'
import { changed, without } from '../../base/settings/setting.ts'
import { checkChoices, checkRanges } from '../../kube/control-plane/process/check-settings.ts'
import { CONTROL_PLANE_SETTINGS } from '../../kube/settings/control-plane.ts'
import type { ObjectBackups } from '../../store/backup/jobs/member-backups.ts'
import {
  checkSettings,
  refuseMemberFlags,
  type CheckedMemberSettings,
} from '../../store/process/check-settings.ts'
import { keysDirOf, type ServerSettings } from './settings.ts'

export type CheckedServerSettings = CheckedMemberSettings<ServerSettings>

/** Rejects with a `UsageError`. It reads no file, and asks no server. */
export async function checkServerSettings(flags: ServerSettings): Promise<CheckedServerSettings> {
  const wrong = refuseFlags(flags)
  if (wrong !== undefined) throw new UsageError(wrong)
  await checkChoices(flags)
  const [apiUrl] = flags.listenObjectUrls
  if (apiUrl === undefined) return checkSettings(flags)
  await checkRanges(flags)
  const api = { apiUrl, keysDir: keysDirOf(flags) }
  const objects: ObjectBackups = {
    keysDir: api.keysDir,
    start: async (context) => {
      const { ScheduledVolumeBackups } =
        await import('../backups/volumes/scheduled-volume-backups.ts')
      return new ScheduledVolumeBackups(api, context)
    },
  }
  return checkSettings(flags, objects)
}

/** The first invalid value or combination of flags, or undefined if there is none. */
export function refuseFlags(flags: ServerSettings): string | undefined {
  return refuseMemberFlags(flags) ?? refuseIdleApiFlags(flags) ?? refuseConsoleUrls(flags)
}

/** A flag of a part that does not run would do nothing, although it may be meant as a guard. */
function refuseIdleApiFlags({ given, listenObjectUrls }: ServerSettings): string | undefined {
  // Backups and the console read the keys too.
  const [name] = Object.keys(changed(without(CONTROL_PLANE_SETTINGS, 'object-keys-dir'), given))
  if (name === undefined || listenObjectUrls.length > 0) return undefined
  return `--${name} is a flag of the Kubernetes API, and needs --listen-object-urls`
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
