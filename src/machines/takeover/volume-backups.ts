// Has the daily backup save the volumes that a takeover has adopted.
import { randomBytes } from 'node:crypto'
import { statfs } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { bytesText, errorText, listText } from '../../base/index.ts'
import { usedBytes } from '../../kube/addons/local-volumes/copying.ts'
import { verdictsOf } from '../../kube/health/finding.ts'
import { createFile, findProgram, roomForCopy } from '../../os/index.ts'
import { FILES } from '../layout/machine-dir.ts'
import { INIT_SETTINGS } from '../settings/machine.ts'
import { readSettings } from '../../base/settings/setting.ts'
import { backUp } from '../backups/backup.ts'
import type { TakeoverFolderVolume } from './objects/folder-volumes.ts'
import { changeSettings, listSettings } from '../settings/command.ts'
import { ownCluster } from '../find-cluster/index.ts'
import type { TakeoverJournal } from './journal.ts'
import { driverDirIn } from './volumes.ts'
import type { HealthFinding } from '../../base/health/finding.ts'

const BY_HAND =
  'run keelson settings set backup-to=PLACE backup-volumes=true backup-password-file=FILE'

/** It is among the keys, so that each member which joins gets it. */
function passwordFileIn(dir: string): string {
  return join(dir, FILES.keys, 'backup-password')
}

/** Makes the password of the backups in a member's directory, unless it has one. */
export async function createPassword(dir: string): Promise<void> {
  await createFile(passwordFileIn(dir), Buffer.from(`${randomBytes(24).toString('base64url')}\n`))
}

/** Leaves backups alone that the user has chosen, and does not fill the server's own disk. */
export async function backUpVolumes(
  { given, node, handover }: TakeoverJournal,
  tell: (progress: string) => void,
): Promise<readonly HealthFinding[]> {
  const { hint, ok, warning } = verdictsOf('backups')
  const { dataDir, rootDir } = readSettings(INIT_SETTINGS, given)
  const dir = resolve(dataDir)
  const off = (cause: string, remedy = BY_HAND): HealthFinding[] => [
    warning('VolumesNotSaved', `The backups do not include the volumes, because ${cause}.`, remedy),
  ]
  if (handover.volumes.length === 0) return []
  const { settings } = await listSettings(dir)
  const own = settings.filter(
    ({ name, source }) => name.startsWith('backup-') && source !== 'default',
  )
  if (own.some(({ name, value }) => name === 'backup-volumes' && value === 'true')) {
    return [ok('The backups include the adopted volumes.')]
  }
  if (own.length > 0) return off('your settings leave them out')
  if (findProgram('restic') === undefined) {
    return off(
      'restic is not installed',
      'install restic on all machines, and run keelson takeover again',
    )
  }
  // Only its node knows how full a volume is.
  const elsewhere = handover.volumes.filter((one) => one.node !== node)
  const bytes = elsewhere.reduce(
    (sum, { capacityBytes }) => sum + capacityBytes,
    (await usedBytes(driverDirIn(rootDir))) || 0,
  )
  const { bavail, blocks, bsize } = await statfs(dir)
  // A backup copies a volume before it saves the copy.
  if (2 * bytes > roomForCopy(bavail * bsize, blocks * bsize)) {
    return off(`up to ${bytesText(bytes)} would not fit on this machine's disk`)
  }
  const password = passwordFileIn(dir)
  const changes = { 'backup-volumes': 'true', 'backup-password-file': password }
  const failure = await changeSettings(dir, changes, () => {}).then(() => undefined, errorText)
  if (failure !== undefined) return off(failure)
  const unsaved = await takeFirst(dir, handover.volumes, tell).then(() => undefined, errorText)
  const advice = 'run keelson backup when all machines have moved'
  return [
    ...(unsaved
      ? [warning('VolumesNotSaved', `The first backup is incomplete: ${unsaved}.`, advice)]
      : []),
    hint(
      'BackupsOnOwnDisk',
      `The daily backup on this machine's disk includes the adopted volumes. Its password is in ${password}.`,
      'choose another disk or S3 with keelson settings set backup-to=PLACE',
    ),
  ]
}

/** The schedule's first backup came before the setting, and its next one is a day away. */
async function takeFirst(
  dir: string,
  adopted: readonly TakeoverFolderVolume[],
  tell: (progress: string) => void,
): Promise<void> {
  tell('taking a first backup; your applications already run')
  const progress = { tell, signal: new AbortController().signal }
  const { volumes } = await backUp(await ownCluster(dir), {}, progress)
  const saved = volumes.filter(({ outcome }) => outcome === 'saved').map(({ volume }) => volume)
  const lacking = adopted.map(({ name }) => name).filter((name) => !saved.includes(name))
  if (lacking.length > 0) throw new Error(`it lacks the files of ${listText(lacking)}`)
}
