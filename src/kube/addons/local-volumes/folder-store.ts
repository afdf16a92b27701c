import { createHash } from 'node:crypto'
import { chmod, mkdir, mkdtemp, open, readdir, readFile, rename } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { ifExists, runProgram, syncFolder } from '../../../os/index.ts'

const PLAIN_NAME = /^[a-z0-9][-a-z0-9]{0,99}$/
const HASHED_NAME = /^_[0-9a-f]{40}$/
const RECORD = 'record.json'

/** The id of a volume or a snapshot with this name. It is safe as the name of a folder. */
export function idOf(name: string): string {
  if (PLAIN_NAME.test(name)) return name
  return `_${createHash('sha256').update(name).digest('hex').slice(0, 40)}`
}

/** Whether {@link idOf} can return this text. */
export function isId(text: string): boolean {
  return PLAIN_NAME.test(text) || HASHED_NAME.test(text)
}

/**
 * Volumes or snapshots: `ID/record.json` and `ID/data`. Each is built in a scratch folder and then
 * renamed, so after a crash it is complete or absent. Callers take turns per id.
 */
export class FolderStore<Facts extends object> {
  readonly #dir: string
  readonly #scratch: string

  /** Both folders exist, on one file system. What is left in `scratch` is garbage. */
  constructor(dir: string, scratch: string) {
    this.#dir = dir
    this.#scratch = scratch
  }

  /** The folder of the files. Throws if the id is malformed. */
  dataDir(id: string): string {
    return join(this.#folder(id), 'data')
  }

  /** Undefined if there is no such id, which is true of every malformed one. */
  async get(id: string): Promise<Facts | undefined> {
    if (!isId(id)) return undefined
    const text = await ifExists(readFile(join(this.#folder(id), RECORD), 'utf8'))
    return text === undefined ? undefined : (JSON.parse(text) as Facts)
  }

  /** All entries, ordered by id. */
  async list(): Promise<readonly (readonly [id: string, facts: Facts])[]> {
    const entries: [string, Facts][] = []
    for (const id of (await readdir(this.#dir)).toSorted()) {
      const facts = await this.get(id)
      if (facts !== undefined) entries.push([id, facts])
    }
    return entries
  }

  /** `fill` creates the folder of the files durably, and returns the facts. */
  async create(id: string, fill: (dataDir: string) => Promise<Facts>): Promise<Facts> {
    const draft = await mkdtemp(join(this.#scratch, 'new-'))
    try {
      const facts = await fill(join(draft, 'data'))
      await writeDurably(join(draft, RECORD), facts)
      await rename(draft, this.#folder(id))
      await syncFolder(this.#dir)
      return facts
    } catch (error) {
      await removeFolders([draft])
      throw error
    }
  }

  update(id: string, facts: Facts): Promise<void> {
    return writeDurably(join(this.#folder(id), RECORD), facts)
  }

  /** Frees an id, and keeps its files for an operator. Resolves with their folder. */
  async setAside(id: string): Promise<string> {
    const aside = await mkdtemp(`${this.#folder(id)}.replaced-`)
    await rename(this.#folder(id), aside)
    await syncFolder(this.#dir)
    return aside
  }

  async remove(id: string): Promise<void> {
    const bin = await mkdtemp(join(this.#scratch, 'old-'))
    await rename(this.#folder(id), join(bin, id))
    await syncFolder(this.#dir)
    await removeFolders([bin])
  }

  #folder(id: string): string {
    if (!isId(id)) throw new Error(`${JSON.stringify(id)} is not a valid id`)
    return join(this.#dir, id)
  }
}

/** Creates the folder of an empty volume, which a container's user of any id can write. */
export async function makeEmptyData(dir: string): Promise<void> {
  await mkdir(dir)
  await chmod(dir, 0o777)
  await syncFolder(dir)
}

/** By `rm`, because a container can nest folders deeper than a path may be long. */
export async function removeFolders(dirs: readonly string[]): Promise<void> {
  if (dirs.length > 0) await runProgram(['rm', '-rf', '--', ...dirs])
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
