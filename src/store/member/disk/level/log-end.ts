import { close, fdatasync, open, write, writeSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { aroundStore, crc32c, equalBytes } from '../../../../base/index.ts'
import type { OrderedKeyValueDb, DiskWrite } from '../../../../base/index.ts'
import { HEAD_KEY, NOTE_KEY } from '../../../raft/log/index.ts'
import { asDiskError } from './errors.ts'
import { readIfReadable } from './files.ts'
import { replaceFile } from '../../../../os/index.ts'

// A log that has lost its last batches looks as if they were never written. So each batch carries a
// number, which is noted in another file after the batch is synced and before it is acknowledged.
// The note's own sync is not awaited: it is exact after a process crash, and slightly behind after
// a machine crash.

/** The note's file. It is in LevelDB's directory, so it is created and removed with the log. */
const END = 'END'
/** How long a note may stay unsynced. */
const SYNC_AFTER_MS = 100
/**
 * After a batch faster than this, the note is written synchronously: waking a thread would slow a
 * single put by a fifth. A slower disk may be busy, and block even a cached write.
 */
const QUICK_MS = 5
/** The number of the batch (8), the boot (36), CRC-32C (4). */
const BOOT_AT = 8
const SUM_AT = 44
const NOTE_BYTES = 48
const BOOT_ID = '/proc/sys/kernel/random/boot_id'

const openFd = promisify(open)
const closeFd = promisify(close)
const writeAt = promisify(write)
const syncFd = promisify(fdatasync)

/** The content of a log's END note. */
export interface RaftLogEndMarker {
  /** The number of batches ever synced. It grows even when a leader overwrites entries. */
  readonly batches: number
  /** The machine has not rebooted since, so no later batch was reported as durable. */
  readonly isExact: boolean
}

/** Reads the note of the log in `folder`; undefined if it is missing or damaged. */
export async function readNotedEnd(folder: string): Promise<RaftLogEndMarker | undefined> {
  const note = decode(await readIfReadable(join(folder, END)))
  return note && { batches: note.batches, isExact: note.boot === (await bootId()) }
}

/** The number of the last batch in `store`; 0 without one. */
export function batchesIn(store: Pick<OrderedKeyValueDb, 'get'>): number {
  return decode(store.get(NOTE_KEY))?.batches ?? 0
}

/**
 * Returns `store` with its synced batches numbered and noted. Replaces the note in `folder`
 * durably, so the caller must have acted on the old one.
 */
export async function withEndNote(
  store: OrderedKeyValueDb,
  folder: string,
  neverSync: boolean,
): Promise<OrderedKeyValueDb> {
  const note = await RaftLogEndMarkerWriter.begin(folder, batchesIn(store))
  let last: Promise<void> = Promise.resolve()
  let closing: Promise<void> | undefined
  const closeNote = (): Promise<void> => asDiskError(folder, () => note.close())
  return aroundStore(store, {
    batch: (writes, options) => {
      // Without a sync the note could reach the disk before its batch.
      const isNoted = options.sync && !neverSync && writes.some(isHead)
      if (!isNoted) return store.batch(writes, options)
      last = asDiskError(folder, () => note.around(writes, (all) => store.batch(all, options)))
      return last
    },
    close: () =>
      (closing ??= Promise.all([store.close(), last.then(closeNote, closeNote)]).then(() => {})),
  })
}

function isHead({ key }: DiskWrite): boolean {
  return equalBytes(key, HEAD_KEY)
}

/** Maintains the END note of an open log. */
class RaftLogEndMarkerWriter {
  readonly #fd: number
  /** Reused for every batch, because allocating a buffer costs more than the write. */
  readonly #note: Buffer
  #batches: number
  #timer: NodeJS.Timeout | undefined
  #syncing: Promise<void> | undefined
  #isDirty = false
  #failure: Error | undefined

  private constructor(fd: number, note: Buffer, batches: number) {
    this.#fd = fd
    this.#note = note
    this.#batches = batches
  }

  static async begin(folder: string, batches: number): Promise<RaftLogEndMarkerWriter> {
    const path = join(folder, END)
    const note = Buffer.alloc(NOTE_BYTES)
    note.write((await bootId()) ?? '', BOOT_AT, 'latin1')
    await replaceFile(path, numbered(note, batches))
    return new RaftLogEndMarkerWriter(await openFd(path, 'r+'), note, batches)
  }

  /**
   * Writes a numbered batch of the log, and then records its number. Calls must not overlap. Also
   * throws if the sync of an earlier note has failed.
   */
  async around(
    writes: readonly DiskWrite[],
    persist: (writes: readonly DiskWrite[]) => Promise<void>,
  ): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure
    this.#batches += 1
    const note = numbered(this.#note, this.#batches)
    const began = performance.now()
    await persist([...writes, { type: 'put', key: NOTE_KEY, value: note }])
    if (performance.now() - began < QUICK_MS) writeSync(this.#fd, note, 0, note.length, 0)
    else await writeAt(this.#fd, note, 0, note.length, 0)
    this.#isDirty = true
    this.#syncSoon()
  }

  /** Closes the note. Call it after the last batch. */
  async close(): Promise<void> {
    await this.#syncing
    clearTimeout(this.#timer)
    if (this.#isDirty) await this.#sync()
    await closeFd(this.#fd)
  }

  /** The timer stays set until its sync ends, so that a hung disk blocks only one thread. */
  #syncSoon(): void {
    this.#timer ??= setTimeout(() => void (this.#syncing = this.#sync()), SYNC_AFTER_MS).unref()
  }

  async #sync(): Promise<void> {
    this.#isDirty = false
    await syncFd(this.#fd).catch((error: Error) => (this.#failure = error))
    this.#timer = undefined
    if (this.#isDirty) this.#syncSoon()
  }
}

function numbered(note: Buffer, batches: number): Buffer {
  note.writeDoubleBE(batches)
  note.writeUInt32BE(crc32c(note.subarray(0, SUM_AT)), SUM_AT)
  return note
}

function decode(bytes: Uint8Array | undefined): { batches: number; boot: string } | undefined {
  if (bytes?.length !== NOTE_BYTES) return undefined
  const note = Buffer.from(bytes)
  if (note.readUInt32BE(SUM_AT) !== crc32c(note.subarray(0, SUM_AT))) return undefined
  return { batches: note.readDoubleBE(), boot: note.toString('latin1', BOOT_AT, SUM_AT) }
}

/** An id that changes with each boot; undefined if the system has none. */
async function bootId(): Promise<string | undefined> {
  return (await readFile(BOOT_ID, 'latin1').catch(() => undefined))?.trim()
}
