import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { chmod, mkdir, mkdtemp, open, readdir, readFile, rename, rm, rmdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import {
  ifExists,
  isWithin,
  makeFolder,
  runProgram,
  syncFolder,
  removeFolders,
} from '../../../os/index.ts'
import { POOLED_PREFIX } from '../../api/objects/local-volumes.ts'
import { isPooled } from './names.ts'
import { clear, type BtrfsVolumePool } from './pool/btrfs-volume-pool.ts'
import { btrfs } from './pool/subvolumes.ts'

const PLAIN_NAME = /^[a-z0-9][-a-z0-9]{0,99}$/
const HASHED_NAME = /^_[0-9a-f]{40}$/
const RECORD = 'record.json'
const ASIDE = '.replaced-'

/** The id of a volume or a snapshot with this name. It is safe as the name of a folder. */
export function idOf(name: string, isInPool = false): string {
  if (isInPool) return POOLED_PREFIX + idOf(name)
  if (PLAIN_NAME.test(name)) return name
  return `_${createHash('sha256').update(name).digest('hex').slice(0, 40)}`
}

/** Whether {@link idOf} can return this text. */
export function isId(text: string): boolean {
  const name = isPooled(text) ? text.slice(POOLED_PREFIX.length) : text
  return PLAIN_NAME.test(name) || HASHED_NAME.test(name)
}

/**
 * Volumes or snapshots: `ID/record.json` and `ID/data`. Each is built in a scratch folder and then
 * renamed, so after a crash it is complete or absent. Callers take turns per id.
 */
export class VolumeFolderStore<Facts extends object> {
  readonly #root: string
  readonly #pool: BtrfsVolumePool
  readonly #kind: string

  /** The driver's folder and the pool each have a folder `kind`, and one for garbage, `scratch`. */
  constructor(root: string, pool: BtrfsVolumePool, kind: 'volumes' | 'snapshots' | 'staged') {
    this.#root = root
    this.#pool = pool
    this.#kind = kind
  }

  /** The folder of the record and the files. Throws if the id is malformed. */
  folderOf(id: string): string {
    if (!isId(id)) throw new Error(`${JSON.stringify(id)} is not a valid id`)
    return join(this.#rootOf(id), this.#kind, id)
  }

  /** The folder of the files. Throws if the id is malformed. */
  dataDir(id: string): string {
    return join(this.folderOf(id), 'data')
  }

  /**
   * Undefined if there is no such id, as for every malformed one, or a user has deleted its files.
   */
  async get(id: string): Promise<Facts | undefined> {
    if (!isId(id) || (isPooled(id) && !(await this.#pool.open()))) return undefined
    return existsSync(this.dataDir(id)) ? this.factsIn(this.folderOf(id)) : undefined
  }

  /** The record in the folder of an entry, or in one that is set aside. */
  async factsIn(folder: string): Promise<Facts | undefined> {
    const text = await ifExists(readFile(join(folder, RECORD), 'utf8'))
    return text === undefined ? undefined : (JSON.parse(text) as Facts)
  }

  /** All entries, ordered by id. */
  async list(): Promise<readonly (readonly [id: string, facts: Facts])[]> {
    const entries: [string, Facts][] = []
    const roots = (await this.#pool.open()) ? [this.#root, this.#pool.dir] : [this.#root]
    const names = await Promise.all(roots.map((root) => readdir(join(root, this.#kind))))
    for (const id of names.flat().toSorted()) {
      const facts = await this.get(id)
      if (facts !== undefined) entries.push([id, facts])
    }
    return entries
  }

  /** `fill` creates the folder of the files durably, and returns the facts. */
  async create(id: string, fill: (dataDir: string) => Promise<Facts>): Promise<Facts> {
    const draft = await this.scratchFor(id)
    try {
      const facts = await fill(join(draft, 'data'))
      await this.insert(id, draft, facts)
      return facts
    } catch (error) {
      await this.discard(draft)
      throw error
    }
  }

  /** Takes over a folder whose `data` is on disk. */
  async insert(id: string, draft: string, facts: Facts): Promise<void> {
    await writeDurably(join(draft, RECORD), facts)
    await makeFolder(dirname(this.folderOf(id)))
    if (existsSync(this.folderOf(id)) && !existsSync(this.dataDir(id))) await this.#dropRecord(id)
    await rename(draft, this.folderOf(id))
    await this.#sync(id)
  }

  update(id: string, facts: Facts): Promise<void> {
    return writeDurably(join(this.folderOf(id), RECORD), facts)
  }

  /** Frees an id, and keeps its files for an operator. Resolves with their folder. */
  async setAside(id: string): Promise<string> {
    const aside = await mkdtemp(`${this.folderOf(id)}${ASIDE}`)
    await rename(this.folderOf(id), aside)
    await this.#sync(id)
    return aside
  }

  /** Like {@link create}, for files that are set aside from the start. */
  async createAside(id: string, fill: (dataDir: string) => Promise<Facts>): Promise<void> {
    const draft = await this.scratchFor(id)
    try {
      await writeDurably(join(draft, RECORD), await fill(join(draft, 'data')))
      await rename(draft, await mkdtemp(`${this.folderOf(id)}${ASIDE}`))
      await this.#sync(id)
    } finally {
      await this.discard(draft)
    }
  }

  /** The folders that {@link setAside} has made. */
  async asideOf(id: string): Promise<readonly string[]> {
    const dir = dirname(this.folderOf(id))
    const names = (await ifExists(readdir(dir))) ?? []
    return names.filter((name) => name.startsWith(id + ASIDE)).map((name) => join(dir, name))
  }

  async remove(id: string): Promise<void> {
    const bin = await this.scratchFor(id)
    await rename(this.folderOf(id), bin)
    await this.#sync(id)
    await this.discard(bin)
  }

  /** A new folder on the file system of an id. The next agent deletes it. */
  scratchFor(id: string): Promise<string> {
    return mkdtemp(join(this.#rootOf(id), 'scratch', 'draft-'))
  }

  /** Deletes a folder that is no entry. */
  async discard(dir: string): Promise<void> {
    if (isWithin(dir, this.#pool.dir) && existsSync(dir)) await clear(dir)
    await removeFolders([dir])
  }

  /** Frees an id whose files were deleted. Whatever else a user has put beside them is kept. */
  async #dropRecord(id: string): Promise<void> {
    await rm(join(this.folderOf(id), RECORD), { force: true })
    await rmdir(this.folderOf(id)).catch(() => this.setAside(id))
  }

  /** btrfs syncs a folder by its log, which is not made for subvolumes and their limits. */
  async #sync(id: string): Promise<void> {
    if (isPooled(id)) await runProgram(['sync', '-f', this.#pool.dir])
    else await syncFolder(dirname(this.folderOf(id)))
  }

  #rootOf(id: string): string {
    return isPooled(id) ? this.#pool.dir : this.#root
  }
}

/** Creates the folder of an empty volume, which a container's user of any id can write. */
export async function makeEmptyData(pool: BtrfsVolumePool, dir: string): Promise<void> {
  await (isWithin(dir, pool.dir) ? btrfs('subvolume', 'create', dir) : mkdir(dir))
  await chmod(dir, 0o777)
  await syncFolder(dir)
}

async function writeDurably(file: string, facts: object): Promise<void> {
  const handle = await open(`${file}.new`, 'w', 0o600)
  try {
    await handle.writeFile(`${JSON.stringify(facts)}\n`)
    await handle.sync()
  } finally {
    await handle.close()
  }
  await rename(`${file}.new`, file)
  await syncFolder(dirname(file))
}
