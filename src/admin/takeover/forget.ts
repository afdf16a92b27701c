// What `keelson reset` does about a takeover, whose way back it ends.
import { rmdir } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { INIT_SETTINGS } from '../../run/settings/machine.ts'
import { readSettings } from '../../run/settings/setting.ts'
import { JOURNAL_DIR, readJournal, removeJournal, type Journal } from './journal.ts'
import { removeKubeletFolder, returnKubeletFolder } from './kubelet-folder.ts'
import { unblockUnit } from './old-service.ts'
import { signOfUninstall } from './survey.ts'

/** A takeover that has made the machine which is to be reset. */
export interface PastTakeover {
  readonly old: Journal['old']
  readonly isUninstalled: boolean
}

/** Undefined unless a takeover has made the machine in this data directory. */
export async function pastTakeoverOf(dir: string): Promise<PastTakeover | undefined> {
  const journal = await readJournal()
  if (journal === undefined) return undefined
  if (resolve(readSettings(INIT_SETTINGS, journal.given).dataDir) !== dir) return undefined
  const { old } = journal
  return { old, isUninstalled: (await signOfUninstall(old)) !== undefined }
}

/** Removes the takeover's traces, or a new installation of the old service would not start. */
export async function forgetTakeover({ old, isUninstalled }: PastTakeover): Promise<void> {
  await (isUninstalled ? removeKubeletFolder() : returnKubeletFolder())
  await unblockUnit(old.unit)
  await removeJournal()
  await rmdir(dirname(JOURNAL_DIR)).catch(() => undefined)
}
