import { statSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { errorText, UsageError } from '../../base/index.ts'
import { makeFolder, textOrEmpty } from '../../os/index.ts'
import { checkRangesAndFiles } from '../../kube/control-plane/process/check-settings.ts'
import { CONTROL_PLANE_SETTINGS } from '../../kube/settings/control-plane.ts'
import { argumentsOf, readSettings, type GivenSettingTexts } from '../../base/settings/setting.ts'
import type { UpSettings } from './settings.ts'

const ENCRYPTION = 'encryption-provider-config'

/**
 * The control plane's flags for each member, which writes an audit log of its own. Rejects for a
 * bad flag or file, so that the user need not look for the cause in a member's log.
 */
export async function controlPlaneFlags(
  settings: UpSettings,
): Promise<readonly (readonly string[])[]> {
  const { encryptionProviderConfig: encryption, auditPolicyFile } = settings
  const folders = { manifests: settings.manifests, 'k3s-manifests': settings.k3sManifests }
  // A member only warns, because its machine may get the folder later.
  for (const [name, path] of Object.entries(folders)) {
    if (path === '' || statSync(path, { throwIfNoEntry: false })?.isDirectory()) continue
    throw new UsageError(`--${name}: ${path} is not a directory`)
  }
  const dir = resolve(settings.dataDir)
  // A run without the keys could read no encrypted object, and would store new ones in plain text.
  const memo = join(dir, ENCRYPTION)
  const remembered = encryption === '' ? textOrEmpty(memo).trim() : ''
  const members = Array.from({ length: settings.members }, (_, at): GivenSettingTexts => ({
    ...settings.given,
    addons: [settings.addons.join()],
    ...(remembered !== '' && { [ENCRYPTION]: [remembered] }),
    ...(auditPolicyFile !== '' && { 'audit-log-path': [join(dir, 'audit', `m${at + 1}.log`)] }),
  }))
  try {
    for (const given of members)
      await checkRangesAndFiles(readSettings(CONTROL_PLANE_SETTINGS, given))
  } catch (cause) {
    if (remembered === '' || !errorText(cause).includes(remembered)) throw cause
    throw new Error(`${errorText(cause)}; ${memo} remembers this file from an earlier run`, {
      cause,
    })
  }
  if (encryption !== '') {
    await makeFolder(dir)
    await writeFile(memo, `${resolve(encryption)}\n`)
  }
  return members.map((given) => argumentsOf(CONTROL_PLANE_SETTINGS, given))
}
