import { existsSync } from 'node:fs'
import { readdir, rename, rm, rmdir } from 'node:fs/promises'
import { join, relative, sep } from 'node:path'
import { makeFolder, syncFolder } from '../../member/real-world/index.ts'
import { REGISTRY_DIR, RESTORING_PREFIX } from '../local/node-names.ts'

/** The folder of the Kubernetes API's keys, in the cluster's directory. */
export const KEYS_DIR = 'object-keys'
/** What a user may bring along from the old directory. None of it is the store's data. */
const BROUGHT = [KEYS_DIR, REGISTRY_DIR, 'audit', 'encryption-provider-config', 'lost+found']
const RECORD = 'cluster.json'

/** The directory of a cluster that is being restored. The cluster is built in a subfolder. */
export class RestoreFolder {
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
   * Refuses a directory with data, and removes what a killed restore has left. `backups` are the
   * paths of backups, which may lie inside it.
   */
  static async open(dir: string, backups: readonly string[]): Promise<RestoreFolder> {
    const before = existsSync(dir) ? await readdir(dir) : undefined
    const allowed = [...BROUGHT, ...backups.map((path) => relative(dir, path).split(sep)[0])]
    const stages = (before ?? []).filter((name) => name.startsWith(RESTORING_PREFIX))
    const isData = (name: string): boolean =>
      /^m\d+$/.test(name) || !(allowed.includes(name) || stages.includes(name))
    const data = before?.find(isData)
    if (data !== undefined) {
      const advice = 'choose another --data-dir, or run keelson cluster wipe'
      throw new Error(`${dir} holds ${data}, and a restore never overwrites data: ${advice}`)
    }
    for (const stage of stages) {
      const pid = Number(stage.slice(RESTORING_PREFIX.length))
      if (isRunning(pid)) throw new Error(`process ${pid} is restoring into ${dir} already`)
      await rm(join(dir, stage), { recursive: true, force: true })
    }
    const folder = new RestoreFolder(dir, before)
    await makeFolder(folder.stage)
    return folder
  }

  /** Whether the user has put keys there. */
  get hasKeys(): boolean {
    return this.#before?.includes(KEYS_DIR) === true
  }

  /** Moves the cluster into place. Without the record, which goes last, `up` refuses the data. */
  async commit(): Promise<void> {
    const names = (await readdir(this.stage)).filter((name) => name !== RECORD)
    for (const name of [...names, RECORD]) {
      await rename(join(this.stage, name), join(this.#dir, name))
      await syncFolder(this.#dir)
    }
    await rmdir(this.stage)
  }

  /** Removes what the restore has made. Only before a member has started. */
  async discard(): Promise<void> {
    const isMade = (name: string): boolean =>
      (/^m\d+$/.test(name) || name === RECORD || BROUGHT.includes(name)) &&
      this.#before?.includes(name) !== true
    await rm(this.stage, { recursive: true, force: true })
    for (const name of (await readdir(this.#dir)).filter(isMade)) {
      await rm(join(this.#dir, name), { recursive: true, force: true })
    }
    if (this.#before === undefined) await rmdir(this.#dir).catch(() => undefined)
  }
}

function isRunning(pid: number): boolean {
  try {
    return pid > 0 && pid !== process.pid && process.kill(pid, 0)
  } catch {
    return false
  }
}
