// Reads the SQLite file of kine, in which k3s keeps its store by default.
import { constants, copyFile, mkdtemp, open, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import { errorText, textToBytes } from '../../base/index.ts'
import { ifExists } from '../../os/index.ts'
import { BackupError } from './errors.ts'
import type { StoreKeyValuesAtRevision } from './live-keys.ts'

/** The row with the highest id is a key's current state. */
const CURRENT_ROWS = `SELECT id, name, created, create_revision, lease, value FROM kine
  WHERE id IN (SELECT max(id) FROM kine GROUP BY name) AND deleted = 0`
/** kine's own bookkeeping. */
const NO_KEY = /^(compact_rev_key(_apiserver)?|gap-\d+|\/registry\/health)$/
/** The header of a write-ahead log changes whenever SQLite starts to overwrite the log. */
const LOG_HEADER_BYTES = 32
const COPY_TRIES = 20

interface KineRow {
  readonly id: number
  readonly name: string
  readonly created: number
  readonly create_revision: number
  /** A lifetime in seconds. */
  readonly lease: number | null
  readonly value: Uint8Array | null
}

/**
 * Reads a copy that it makes below `scratch`, because SQLite writes even to a database that it only
 * reads. kine may be running. Throws `damaged`, or `busy` if the file changes during each copy.
 */
export async function readKine(path: string, scratch: string): Promise<StoreKeyValuesAtRevision> {
  // Only a takeover needs it, so no other command loads it.
  const sqlite = process.getBuiltinModule('node:sqlite')
  const dir = await mkdtemp(join(scratch, 'kine-'))
  try {
    const copy = join(dir, 'state.db')
    await copyDatabase(path, copy)
    try {
      return keysIn(new sqlite.DatabaseSync(copy))
    } catch (cause) {
      const text = `${path} is not a readable database of kine: ${errorText(cause)}`
      throw new BackupError('damaged', text, { cause })
    }
  } finally {
    await rm(dir, { recursive: true, force: true })
  }
}

function keysIn(database: DatabaseSync): StoreKeyValuesAtRevision {
  try {
    const { quick_check: verdict } = database.prepare('PRAGMA quick_check(1)').get() as {
      readonly quick_check: string
    }
    if (verdict !== 'ok') throw new Error(verdict)
    const { revision } = database.prepare('SELECT max(id) AS revision FROM kine').get() as {
      readonly revision: number | null
    }
    const rows = database.prepare(CURRENT_ROWS).all() as unknown as readonly KineRow[]
    const keys = rows
      .filter(({ name }) => !NO_KEY.test(name))
      .map((row) => ({
        key: textToBytes(row.name),
        value: row.value ?? new Uint8Array(),
        createRevision: row.created ? row.id : row.create_revision,
        modRevision: row.id,
        // kine does not count a key's writes.
        version: row.created ? 1 : 2,
        lease: BigInt(row.lease ?? 0),
      }))
    return { revision: revision ?? 1, keys }
  } finally {
    database.close()
  }
}

/** The two files fit together unless SQLite has made a checkpoint during the copy. */
async function copyDatabase(path: string, copy: string): Promise<void> {
  for (let tries = 0; tries < COPY_TRIES; tries++) {
    const before = await checkpointOf(path)
    await copyFile(path, copy, constants.COPYFILE_FICLONE)
    await rm(`${copy}-wal`, { force: true })
    await ifExists(copyFile(`${path}-wal`, `${copy}-wal`))
    if ((await checkpointOf(path)) === before) return
  }
  throw new BackupError('busy', `${path} changes too fast to be copied: try again later`)
}

async function checkpointOf(path: string): Promise<string> {
  const header = Buffer.alloc(LOG_HEADER_BYTES)
  const log = await ifExists(open(`${path}-wal`))
  try {
    await log?.read(header, 0, header.length, 0)
  } finally {
    await log?.close()
  }
  return `${(await stat(path)).mtimeMs} ${header.toString('hex')}`
}
