// What `keelson reset` does about a takeover, whose way back it ends.
import { existsSync } from 'node:fs'
import { rmdir } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { FILES } from '../layout/machine-dir.ts'
import { INIT_SETTINGS } from '../settings/machine.ts'
import { readSettings } from '../../base/settings/setting.ts'
import { CNI_CONF_DIR } from './old-network.ts'
import {
  JOURNAL_DIR,
  lockJournal,
  readJournal,
  removeJournal,
  type TakeoverJournal,
} from './journal.ts'
import { removeKubeletFolder, returnKubeletFolder } from './kubelet-folder.ts'
import { unblockUnit } from './old-service.ts'
import { signOfUninstall } from './survey.ts'

/** A takeover that has made the machine which is to be reset. */
export interface PastTakeover {
  readonly old: TakeoverJournal['old']
  readonly isUninstalled: boolean
}

/**
 * Undefined unless a takeover has made the machine in this data directory. Without a directory, it
 * finds the takeover of a machine that an interrupted reset has removed.
 */
export async function pastTakeoverOf(dir: string | undefined): Promise<PastTakeover | undefined> {
  const journal = await readJournal()
  if (journal === undefined) return undefined
  const own = resolve(readSettings(INIT_SETTINGS, journal.given).dataDir)
  const isGone = journal.phase === 'moved' && !existsSync(join(own, FILES.node))
  if (dir === undefined ? !isGone : dir !== own) return undefined
  await lockJournal()
  const { old } = journal
  return { old, isUninstalled: (await signOfUninstall(old)) !== undefined }
}

/** Removes the takeover's traces, or a new installation of the old service would not start. */
export async function forgetTakeover({ old, isUninstalled }: PastTakeover): Promise<void> {
  await (isUninstalled ? removeKubeletFolder() : returnKubeletFolder())
  await unblockUnit(old.unit)
  await removeJournal()
  for (const folder of [dirname(JOURNAL_DIR), CNI_CONF_DIR, dirname(CNI_CONF_DIR)]) {
    await rmdir(folder).catch(() => undefined)
  }
}
