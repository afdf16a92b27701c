import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { errorText } from '../../../base/index.ts'
import { checkCaFile, checkKeyPair } from '../../../rpc/index.ts'
import { checkSettings, type CheckedMemberSettings } from '../../process/check-settings.ts'
import { BACKUP_SETTINGS } from '../../settings/backups.ts'
import { readMemberSetup } from '../../settings/sources.ts'
import type { GivenSettingTexts } from '../../../base/settings/setting.ts'
import { STORE_SETTINGS } from '../../settings/store.ts'
import { EmbedError } from '../error.ts'
import { MEMBER_SETTINGS } from '../../settings/member-settings.ts'

/** Checks the flags as `keelson server` does. Rejects with EmbedError `badOption`. */
export async function checkedSettingsOf(
  given: GivenSettingTexts,
): Promise<{ readonly checked: CheckedMemberSettings; readonly warnings: readonly string[] }> {
  try {
    for (const name of Object.keys(given)) {
      if (Object.hasOwn(STORE_SETTINGS, name) || Object.hasOwn(BACKUP_SETTINGS, name)) continue
      throw new Error(`flags has ${name}, which is no flag of the store or of its backups`)
    }
    // The `ETCD_` variables are left out: the program may have them for another store.
    const { flags, warnings } = await readMemberSetup(MEMBER_SETTINGS, given, {})
    const checked = await checkSettings(flags)
    checkTlsFiles(flags.peerCertFile, flags.peerKeyFile, flags.peerTrustedCaFile)
    checkTlsFiles(flags.certFile, flags.keyFile, flags.trustedCaFile)
    // Backups that cannot be taken stop only a first start: later, the cluster needs this member.
    if (!existsSync(join(flags.dataDir, 'member'))) await checked.backups?.check()
    return { checked, warnings }
  } catch (cause) {
    throw new EmbedError('badOption', errorText(cause), { cause })
  }
}

/** The listeners would find these faults too, but only after a first start has written data. */
function checkTlsFiles(certFile: string, keyFile: string, caFile: string): void {
  if (certFile !== '') {
    checkKeyPair(
      { certFile, keyFile },
      { cert: readFileSync(certFile), key: readFileSync(keyFile) },
    )
  }
  if (caFile !== '') checkCaFile(caFile, readFileSync(caFile, 'utf8'))
}
