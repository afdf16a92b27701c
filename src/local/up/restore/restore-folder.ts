import { existsSync } from 'node:fs'
import { readdir, rename, rm, rmdir } from 'node:fs/promises'
import { join, relative, sep } from 'node:path'
import { unlessThrown } from '../../../base/index.ts'
import { makeFolder, syncFolder } from '../../../os/index.ts'
import {
  MACHINES_DIR,
  REGISTRY_DIR,
  RESTORED_SUFFIX,
  RESTORING_PREFIX,
} from '../../../machines/layout/node-names.ts'

/** The folder of the Kubernetes API's keys, in the cluster's directory. */
export const KEYS_DIR = 'object-keys'
/** What a user may bring along from the old directory. None of it is the store's data. */
const BROUGHT = [KEYS_DIR, REGISTRY_DIR, 'audit', 'encryption-provider-config', 'lost+found']
const RECORD = 'cluster.json'

/** The directory of a cluster that is being restored. The cluster is built in a subfolder. */
export class UpRestoreStagingDir {
  /** Where the cluster is built. */
  readonly stage: string
  readonly #dir: string
  /** The entries from before the restore; undefined if the directory itself is new. */
  readonly #before: readonly string[] | undefined

  private constructor(dir: string, before: readonly string[] | undefined) {
    this.stage = join(dir, `${RESTORING_PREFIX}${process.pid}`)
    this.#dir = dir
    this.#before = before
  }

  /**
   * Refuses a directory with data, after it has cleaned up or finished a restore that was killed.
   * `backups` are the paths of backups, which may lie inside it.
   */
  static async open(dir: string, backups: readonly string[]): Promise<UpRestoreStagingDir> {
    if ((await settleKilledRestore(dir)) === 'finished') {
      const advice = 'start it without --restore and with its --nodes, or run keelson cluster wipe'
      throw new Error(`${dir} holds an earlier restore, which is now finished: ${advice}`)
    }
    const before = existsSync(dir) ? await readdir(dir) : undefined
    const allowed = [...BROUGHT, ...backups.map((path) => relative(dir, path).split(sep)[0])]
    const data = before?.find((name) => /^m\d+$/.test(name) || !allowed.includes(name))
    if (data !== undefined) {
      const advice = before?.includes(MACHINES_DIR)
        ? 'choose another --data-dir; keelson cluster wipe deletes volumes that no backup holds'
        : 'choose another --data-dir, or run keelson cluster wipe'
      throw new Error(`${dir} holds ${data}, and a restore never overwrites data: ${advice}`)
    }
    const folder = new UpRestoreStagingDir(dir, before)
    await makeFolder(folder.stage)
    return folder
  }

  /** Whether the user has put keys there. */
  get hasKeys(): boolean {
    return this.#before?.includes(KEYS_DIR) === true
  }

  /** Moves the cluster into place. The new name tells a later process to finish that. */
  async commit(): Promise<void> {
    await rename(this.stage, this.stage + RESTORED_SUFFIX)
    await syncFolder(this.#dir)
    await moveOut(this.stage + RESTORED_SUFFIX, this.#dir)
  }

  /** Removes what the restore has made. Only before a member has started. */
  async discard(): Promise<void> {
    const isMade = (name: string): boolean =>
      (/^m\d+$/.test(name) || name === RECORD || BROUGHT.includes(name)) &&
      this.#before?.includes(name) !== true
    for (const stage of [this.stage, this.stage + RESTORED_SUFFIX]) {
      await rm(stage, { recursive: true, force: true })
    }
    for (const name of (await readdir(this.#dir)).filter(isMade)) {
      await rm(join(this.#dir, name), { recursive: true, force: true })
    }
    if (this.#before === undefined) await rmdir(this.#dir).catch(() => undefined)
  }
}

/** Refuses to start an empty cluster in place of a restore that was killed. */
export async function refuseKilledRestore(dir: string): Promise<void> {
  // With the record in place, at most an empty stage is left.
  if (existsSync(join(dir, RECORD))) {
    await settleKilledRestore(dir)
    return
  }
  const stages = await stagesIn(dir)
  if (stages.length === 0) return
  // A wipe would finish a complete restore, and then delete keys that the user has brought too.
  const isComplete = stages.some((name) => name.endsWith(RESTORED_SUFFIX))
  const advice = `run it again${isComplete ? '' : ', or discard it with keelson cluster wipe'}`
  throw new Error(`a restore into ${dir} has not finished: ${advice}`)
}

/** Finishes a killed restore that was complete, and removes any other. Says which it did. */
export async function settleKilledRestore(
  dir: string,
): Promise<'finished' | 'removed' | undefined> {
  let outcome: 'finished' | 'removed' | undefined
  for (const name of await stagesIn(dir)) {
    const pid = Number.parseInt(name.slice(RESTORING_PREFIX.length), 10)
    if (isRunning(pid)) throw new Error(`process ${pid} is restoring into ${dir} already`)
    const stage = join(dir, name)
    const isComplete = name.endsWith(RESTORED_SUFFIX) && existsSync(join(stage, RECORD))
    await (isComplete ? moveOut(stage, dir) : rm(stage, { recursive: true, force: true }))
    outcome = isComplete ? 'finished' : (outcome ?? 'removed')
  }
  return outcome
}

async function stagesIn(dir: string): Promise<readonly string[]> {
  const names = await readdir(dir).catch(() => [])
  return names.filter((name) => name.startsWith(RESTORING_PREFIX))
}

/** Can be repeated after a kill. Without the record, which goes last, `up` refuses the data. */
async function moveOut(stage: string, dir: string): Promise<void> {
  const names = (await readdir(stage)).filter((name) => name !== RECORD)
  for (const name of [...names, RECORD]) {
    await rename(join(stage, name), join(dir, name))
    await syncFolder(dir)
  }
  await rmdir(stage)
}

function isRunning(pid: number): boolean {
  return pid > 0 && pid !== process.pid && unlessThrown(() => process.kill(pid, 0)) === true
}
