import { access, readFile, readdir, rename, rm, stat, statfs } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { DiskError, assert } from '../../../../base/index.ts'
import type {
  MemberDataDisk,
  OrderedKeyValueDb,
  Log,
  DiskRecordVisitor,
} from '../../../../base/index.ts'
import { asDiskError } from './errors.ts'
import { REMOVING, isMissing, namesIn } from './files.ts'
import { makeFolder, replaceFile, syncFolder } from '../../../../os/index.ts'
import { batchesIn, readNotedEnd, withEndNote, type RaftLogEndMarker } from './log-end.ts'
import { linkedFolder } from './log-folder.ts'
import { openLevelStore } from './level-store.ts'
import { readLevelTables } from './tables.ts'
import { ValueFiles } from './value-files.ts'
import { checkLevelWal } from './wal-check.ts'
import { openJournalStore, openValueStore, type TornWalTail } from '../values/open-values.ts'
import { VALUE_LIMITS, type ValueLimits } from '../values/value-folder.ts'
import { noteCut, readCut } from '../cut-marker.ts'

/** The Raft log's store, in which every batch may have been acknowledged. */
const LOG = 'log'
const CUT_TORN_END =
  'discarded an incomplete write at the end of a write-ahead file: the last write before the stop'

/**
 * The {@link MemberDataDisk} of one member under `root`, which is created on the first write.
 * Stores are LevelDB directories, with large values in files of their own. Opening a store checks
 * its files first: a torn last write is cut off and logged, and any other damage is refused. A log
 * that may have lost durable writes is marked as cut.
 */
export function createLevelDisk(
  root: string,
  log: Log,
  options: LevelDiskOptions = {},
): MemberDataDisk {
  return new LevelDisk(root, log, options)
}

/** `MemberDeps.logDevice` of the member under `root`. */
export async function logDeviceOf(root: string, log: Log): Promise<MemberDataDisk | undefined> {
  const around = dirname(await linkedFolder(join(root, LOG)))
  // If this fails, opening the log reports the reason.
  const found = await stat(around).catch(() => undefined)
  const isApart = found !== undefined && found.dev !== (await stat(root)).dev
  return isApart ? createLevelDisk(around, log) : undefined
}

export interface LevelDiskOptions {
  /** Never sync the stores. A power loss may then lose any write. */
  readonly neverSync?: boolean
  /** Which values go into files of their own. */
  readonly valueLimits?: ValueLimits
}

class LevelDisk implements MemberDataDisk {
  readonly #root: string
  readonly #log: Log
  readonly #neverSync: boolean
  readonly #valueLimits: ValueLimits
  readonly #opened = new Set<string>()
  /** Whether the log has been opened, and not removed since. */
  #hasLog = false
  /** The last queued file write. Writes are serialised because they share temporary names. */
  #lastFile: Promise<void> = Promise.resolve()

  constructor(root: string, log: Log, { neverSync = false, valueLimits }: LevelDiskOptions) {
    this.#root = root
    this.#log = log
    this.#neverSync = neverSync
    this.#valueLimits = valueLimits ?? VALUE_LIMITS
  }

  async open(path: string, visit?: DiskRecordVisitor): Promise<OrderedKeyValueDb> {
    const folder = this.#resolve(path)
    if (this.#opened.has(path)) throw new DiskError('locked', `${folder} is open already`)
    this.#opened.add(path)
    try {
      const store = await asDiskError(folder, () => this.#open(path, folder, visit))
      if (path === LOG) this.#hasLog = true
      return store
    } catch (error) {
      this.#opened.delete(path)
      throw error
    }
  }

  async exists(path: string): Promise<boolean> {
    const at = this.#resolve(path)
    return asDiskError(at, async () => {
      try {
        await access(at)
        return true
      } catch (error) {
        if (isMissing(error)) return false
        throw error
      }
    })
  }

  async list(path: string): Promise<readonly string[]> {
    const folder = path === '' ? this.#root : this.#resolve(path)
    return asDiskError(folder, async () => {
      try {
        const found = await readdir(folder, { withFileTypes: true })
        const folders = found.filter(
          (each) => (each.isDirectory() || each.isSymbolicLink()) && !each.name.endsWith(REMOVING),
        )
        return folders.map((each) => each.name).toSorted()
      } catch (error) {
        if (isMissing(error)) return []
        throw error
      }
    })
  }

  async remove(path: string): Promise<void> {
    const at = this.#resolve(path)
    for (const opened of this.#opened) {
      const within = opened === path || opened.startsWith(`${path}/`)
      if (within) throw new DiskError('locked', `${this.#resolve(opened)} is open: not removed`)
    }
    if (path === LOG) this.#hasLog = false
    await asDiskError(at, async () => {
      // Keep a symlink, so that the next store is created in the same place.
      const place = await linkedFolder(at)
      await rm(place + REMOVING, { recursive: true, force: true })
      try {
        // Rename first, so that removal is atomic: half a LevelDB directory would look damaged.
        await rename(place, place + REMOVING)
      } catch (error) {
        if (isMissing(error)) return
        throw error
      }
      await syncFolder(dirname(place))
      await rm(place + REMOVING, { recursive: true, force: true })
    })
  }

  async readFile(path: string): Promise<Uint8Array | undefined> {
    const at = this.#resolve(path)
    return asDiskError(at, async () => {
      try {
        return new Uint8Array(await readFile(at))
      } catch (error) {
        if (isMissing(error)) return undefined
        throw error
      }
    })
  }

  writeFile(path: string, bytes: Uint8Array): Promise<void> {
    const at = this.#resolve(path)
    const turn = this.#lastFile.then(() =>
      asDiskError(at, async () => {
        await makeFolder(dirname(at))
        await replaceFile(at, bytes)
      }),
    )
    this.#lastFile = turn.catch(() => {
      // The writer gets this error. The next write is independent of it.
    })
    return turn
  }

  async freeBytes(): Promise<number> {
    if (this.#hasLog && !(await this.exists(LOG))) {
      throw new DiskError('deleted', `${this.#resolve(LOG)} was deleted or moved while in use`)
    }
    return asDiskError(this.#root, () => freeAt(this.#root))
  }

  async #open(path: string, named: string, visit?: DiskRecordVisitor): Promise<OrderedKeyValueDb> {
    const folder = await linkedFolder(named)
    await makeFolder(folder)
    await sweep(dirname(folder))
    const noted = path === LOG ? await readNotedEnd(folder) : undefined
    const onTorn = async (torn: TornWalTail): Promise<void> => {
      const isAccountedFor = torn.how === 'short' && noted?.isExact === true
      if (path === LOG && !isAccountedFor) await this.#doubtEnd()
      this.#log.warn(CUT_TORN_END, { ...torn })
    }
    const source = {
      folder: new ValueFiles(folder, this.#neverSync),
      limits: this.#valueLimits,
      openInner: (visitStored?: DiskRecordVisitor) =>
        this.#openLevel(path, folder, onTorn, visitStored),
    }
    const store = await (path === LOG
      ? openJournalStore(source, onTorn, visit)
      : openValueStore(source, visit))
    try {
      // LevelDB syncs its files, but not all directory entries that it creates.
      await syncFolder(folder)
      return path === LOG ? await this.#followEnd(store, folder, noted) : store
    } catch (error) {
      await store.close()
      throw error
    }
  }

  async #openLevel(
    path: string,
    folder: string,
    onTorn: (torn: TornWalTail) => Promise<void>,
    visit?: DiskRecordVisitor,
  ): Promise<OrderedKeyValueDb> {
    const torn = await checkLevelWal(folder, path === LOG)
    await readLevelTables(folder, visit)
    // Report this before LevelDB cuts off the torn tail, which destroys the evidence.
    if (torn !== undefined) await onTorn(torn)
    return openLevelStore(folder, {
      onClose: () => this.#opened.delete(path),
      neverSync: this.#neverSync,
    })
  }

  /** Checks the log against the end note of its last run, and starts a new note. */
  async #followEnd(
    store: OrderedKeyValueDb,
    folder: string,
    noted: RaftLogEndMarker | undefined,
  ): Promise<OrderedKeyValueDb> {
    const batches = batchesIn(store)
    if (noted !== undefined && noted.batches > batches) {
      await noteCut(this, `the log has lost ${noted.batches - batches} of its synced writes`)
    } else if (noted === undefined && batches > 0) {
      this.#log.warn('the END file of the log is missing or unreadable', { folder })
      await this.#doubtEnd()
    }
    return withEndNote(store, folder, this.#neverSync)
  }

  /** Marks the log as cut, without overwriting a known loss. */
  async #doubtEnd(): Promise<void> {
    if ((await readCut(this)) === undefined) await noteCut(this)
  }

  #resolve(path: string): string {
    const parts = path.split('/')
    const plain = parts.every((part) => /^[\w.-]+$/.test(part) && part !== '.' && part !== '..')
    assert(plain, 'a path on a disk is relative, of plain names')
    return join(this.#root, ...parts)
  }
}

/** Free bytes on the folder's device; infinite if the folder does not exist yet. */
async function freeAt(folder: string): Promise<number> {
  try {
    const { bavail, bsize } = await statfs(folder)
    return bavail * bsize
  } catch (error) {
    if (isMissing(error)) return Infinity
    throw error
  }
}

/** Finishes removals that a crash interrupted. */
async function sweep(folder: string): Promise<void> {
  for (const name of await namesIn(folder)) {
    if (name.endsWith(REMOVING)) await rm(join(folder, name), { recursive: true, force: true })
  }
}
