import { close, fdatasync, open, write } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Disk, DiskStore, DiskWrite } from '../base/index.ts'
import { endAfter, NOTE_KEY } from '../raftlog/index.ts'
import { readSealed, sealLine, unsealLine } from './kept-file.ts'
import { replaceFile } from './level-files.ts'

// A log that has lost its last batches looks like one to which they were never written. So each
// batch carries its number, which is noted in another file once the batch is synced, and before
// anybody is told of that. Nobody waits for the note's own sync: it is exact after a crash of the
// process, and a moment behind after one of the machine.

/** Among LevelDB's files, which leaves it alone: it comes and goes with the log. */
const END = 'END'
/** So long a note is in the kernel's cache alone. */
const SYNC_AFTER_MS = 100
/** Of the largest number, so that each note covers the one before it. */
const DIGITS = 16
const BOOT_ID = '/proc/sys/kernel/random/boot_id'

const [openFd, closeFd] = [promisify(open), promisify(close)]
const [writeAt, syncFd] = [promisify(write), promisify(fdatasync)]

/** How far a log has come. */
export interface LogEnd {
  /** Counts all that was ever written, and so grows even where a leader takes entries back. */
  readonly batches: number
  /** Of its last entry. */
  readonly index: number
}

/** What was noted of a log. */
export interface NotedEnd extends LogEnd {
  /** The machine has been up since, so that no later batch was reported as durable. */
  readonly isExact: boolean
}

/** Of the log at `path`; undefined when there is no note, or it does not read. */
export async function readNotedEnd(disk: Disk, path: string): Promise<NotedEnd | undefined> {
  const line = (await readSealed(disk, `${path}/${END}`))?.line
  if (line === undefined) return undefined
  const { boot, ...end } = decode(line)
  return { ...end, isExact: boot !== '' && boot === (await bootId()) }
}

/** What the last batch in `store` says; zeros without one. */
export function endIn(store: Pick<DiskStore, 'get'>): LogEnd {
  const record = store.get(NOTE_KEY)
  return decode((record && unsealLine(record)) ?? '0 0')
}

/** Keeps the note of a log that is open. */
export class EndNote {
  readonly #fd: number
  readonly #boot: string
  #batches: number
  #timer: NodeJS.Timeout | undefined
  #syncing: Promise<void> | undefined
  #isDirty = false
  #failure: Error | undefined

  private constructor(fd: number, boot: string, batches: number) {
    this.#fd = fd
    this.#boot = boot
    this.#batches = batches
  }

  /** Replaces the note in `folder` durably: what the old one told must have been acted on. */
  static async begin(folder: string, end: LogEnd): Promise<EndNote> {
    const [path, boot] = [join(folder, END), await bootId()]
    await replaceFile(path, encode(end, boot))
    return new EndNote(await openFd(path, 'r+'), boot, end.batches)
  }

  /**
   * Has `persist` write a batch of the log with its number, and notes that. One at a time. Throws
   * also where the sync of an earlier note has failed.
   */
  async around(
    writes: readonly DiskWrite[],
    persist: (writes: readonly DiskWrite[]) => Promise<void>,
  ): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure
    const index = endAfter(writes)?.index
    if (index === undefined) return persist(writes)
    this.#batches += 1
    const note = encode({ batches: this.#batches, index }, this.#boot)
    await persist([...writes, { type: 'put', key: NOTE_KEY, value: note }])
    // In another thread: on a busy disk even a write to the cache was seen to take 100 ms.
    await writeAt(this.#fd, note, 0, note.length, 0)
    this.#isDirty = true
    this.#syncSoon()
  }

  /** After the last batch. */
  async close(): Promise<void> {
    await this.#syncing
    clearTimeout(this.#timer)
    if (this.#isDirty) await this.#sync()
    await closeFd(this.#fd)
  }

  /** The timer stays set until its sync is through: a disk that hangs holds one thread, not all. */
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

function encode({ batches, index }: LogEnd, boot: string): Uint8Array {
  const numbers = [batches, index].map((number) => String(number).padStart(DIGITS, '0'))
  return sealLine([...numbers, boot].join(' '))
}

function decode(line: string): LogEnd & { readonly boot: string } {
  const [batches, index, boot = ''] = line.split(' ')
  return { batches: Number(batches), index: Number(index), boot }
}

/** Differs after each start of the machine; empty where the system does not tell. */
async function bootId(): Promise<string> {
  return (await readFile(BOOT_ID, 'latin1').catch(() => '')).trim()
}
