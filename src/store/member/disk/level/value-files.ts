import { close, closeSync, constants, open, openSync, read, readSync, writev } from 'node:fs'
import { open as openHandle, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { assert, EMPTY_BYTES, unzeroedBytes } from '../../../../base/index.ts'
import { VALUE_LIMITS, type ValueExtent, type ValueFolder } from '../values/value-folder.ts'
import { asDiskError, levelError } from './errors.ts'
import { isMissing, namesIn } from './files.ts'
import { fileDescriptors, syncFile, syncFolder } from '../../../../os/index.ts'

/** The files that stay open for reading may take this share of the process's descriptors. */
const OPEN_SHARE = 1 / 16
const OPEN_MIN = 32
const NAME = /^\d+\.val$/
/**
 * These zeros are written after a short append that would grow its file. Later appends overwrite
 * them, so their syncs need not wait for the file system to record a new size.
 */
const FILLING = new Uint8Array(32 * 1024)
const SHORT_BYTES = FILLING.length / 4
/** A prefetch is one call, whose pieces share a buffer. A file can be larger than its limit. */
const PREFETCH_PIECE_BYTES = 64 * 1024
const PREFETCH_PIECES = (2 * VALUE_LIMITS.fileBytes) / PREFETCH_PIECE_BYTES

const openFd = promisify(open)
const closeFd = promisify(close)
const readAt = promisify(read)

/** A file that is open for reading. It is closed when its last user lets go. */
interface ReadableValueFile {
  readonly fd: number
  /** The cache, and each read in flight. */
  users: number
}

/** The file that takes appends. */
interface AppendableValueFile {
  readonly fd: number
  /** The end of the appends. */
  end: number
  /** The size of the file, with its filling. */
  size: number
}

/** The `*.val` files in a LevelDB directory, which LevelDB ignores. */
export class ValueFiles implements ValueFolder {
  readonly #folder: string
  readonly #neverSync: boolean
  /** The oldest goes first: a scattered range uses all alike, so the last use tells nothing. */
  readonly #readers = new Map<number, ReadableValueFile>()
  readonly #descriptorsMax: () => number
  #openMax: number | undefined
  #tail: AppendableValueFile | undefined
  #isPrefetching = false
  #isClosed = false

  constructor(
    folder: string,
    neverSync: boolean,
    descriptorsMax = (): number => fileDescriptors().limit || 0,
  ) {
    this.#descriptorsMax = descriptorsMax
    this.#folder = folder
    this.#neverSync = neverSync
  }

  list(): Promise<ReadonlyMap<number, number>> {
    return asDiskError(this.#folder, async () => {
      const sizes = new Map<number, number>()
      for (const name of await namesIn(this.#folder)) {
        if (!NAME.test(name)) continue
        try {
          sizes.set(Number.parseInt(name, 10), (await stat(join(this.#folder, name))).size)
        } catch (error) {
          if (!isMissing(error)) throw error
        }
      }
      return sizes
    })
  }

  /** With O_DSYNC, a write and its sync take one system call and one trip to another thread. */
  create(file: number): Promise<void> {
    const { O_CREAT, O_DSYNC, O_EXCL, O_WRONLY } = constants
    const flags = O_WRONLY | O_CREAT | O_EXCL | (this.#neverSync ? 0 : O_DSYNC)
    return asDiskError(this.#folder, async () => {
      await this.#closeTail()
      this.#tail = { fd: await openFd(this.nameOf(file), flags, 0o600), end: 0, size: 0 }
      if (!this.#neverSync) await syncFolder(this.#folder)
    })
  }

  append(parts: readonly Uint8Array[]): Promise<void> {
    const tail = this.#tail
    assert(tail !== undefined, 'a file is created before the first append')
    let bytes = 0
    for (const { length } of parts) bytes += length
    const fills = bytes <= SHORT_BYTES && tail.end + bytes > tail.size && !this.#neverSync
    return new Promise((resolve, reject) => {
      writev(tail.fd, fills ? [...parts, FILLING] : parts, tail.end, (error, written) => {
        if (error !== null) return reject(levelError(error, this.#folder))
        tail.size = Math.max(tail.size, tail.end + written)
        tail.end += Math.min(written, bytes)
        // A disk that fills up takes a part, and refuses the rest with its reason.
        resolve(written >= bytes ? undefined : this.append(partsAfter(parts, written)))
      })
    })
  }

  sync(file: number): Promise<void> {
    return asDiskError(this.#folder, () => syncFile(this.nameOf(file)))
  }

  read({ file, length, offset }: ValueExtent): Promise<Uint8Array> {
    return asDiskError(this.nameOf(file), async () => {
      const reader = this.#use(file)
      if (reader === undefined) return EMPTY_BYTES
      try {
        const bytes = unzeroedBytes(length)
        let filled = 0
        for (let last = 1; filled < length && last > 0; filled += last) {
          last = (await readAt(reader.fd, bytes, filled, length - filled, offset + filled))
            .bytesRead
        }
        return bytes.subarray(0, filled)
      } finally {
        release(reader)
      }
    })
  }

  readNow({ file, length, offset }: ValueExtent, scratch = EMPTY_BYTES): Uint8Array {
    let reader: ReadableValueFile | undefined
    try {
      reader = this.#use(file)
      if (reader === undefined) return EMPTY_BYTES
      const bytes = length <= scratch.length ? scratch : unzeroedBytes(length)
      let filled = 0
      for (let last = 1; filled < length && last > 0; filled += last) {
        last = readSync(reader.fd, bytes, filled, length - filled, offset + filled)
      }
      return bytes.subarray(0, filled)
    } catch (error) {
      throw levelError(error, this.nameOf(file))
    } finally {
      if (reader !== undefined) release(reader)
    }
  }

  prefetch(file: number): Promise<void> | undefined {
    if (this.#isPrefetching) return undefined
    this.#isPrefetching = true
    return readIntoCache(this.nameOf(file)).finally(() => (this.#isPrefetching = false))
  }

  /** Closes it first: the last close of a deleted file would free its blocks on this thread. */
  remove(file: number): Promise<void> {
    this.#evict(file)
    return asDiskError(this.#folder, () => rm(this.nameOf(file), { force: true }))
  }

  nameOf(file: number): string {
    return join(this.#folder, `${String(file).padStart(6, '0')}.val`)
  }

  close(): Promise<void> {
    this.#isClosed = true
    for (const file of this.#readers.keys()) this.#evict(file)
    return asDiskError(this.#folder, () => this.#closeTail())
  }

  /** Undefined if the file is missing. The caller releases it. */
  #use(file: number): ReadableValueFile | undefined {
    // A scan may outlive its store. It must fail, and not with an answer that looks like damage.
    if (this.#isClosed) throw new Error('the store is closed')
    const reader = this.#readers.get(file) ?? this.#open(file)
    if (reader !== undefined) reader.users += 1
    return reader
  }

  #open(file: number): ReadableValueFile | undefined {
    const [oldest] = this.#readers.keys()
    if (oldest !== undefined && this.#readers.size >= OPEN_MIN) {
      this.#openMax ??= this.#descriptorsMax() * OPEN_SHARE
      if (this.#readers.size >= this.#openMax) this.#evict(oldest)
    }
    try {
      const reader = { fd: openSync(this.nameOf(file), 'r'), users: 1 }
      this.#readers.set(file, reader)
      return reader
    } catch (error) {
      if (isMissing(error)) return undefined
      throw error
    }
  }

  #evict(file: number): void {
    const reader = this.#readers.get(file)
    this.#readers.delete(file)
    if (reader !== undefined) release(reader)
  }

  async #closeTail(): Promise<void> {
    const fd = this.#tail?.fd
    this.#tail = undefined
    if (fd !== undefined) await closeFd(fd)
  }
}

/** Node has no `posix_fadvise`, so this reads the file, and discards what it reads. */
async function readIntoCache(path: string): Promise<void> {
  try {
    const handle = await openHandle(path)
    const piece = unzeroedBytes(PREFETCH_PIECE_BYTES)
    const pieces = Array.from({ length: PREFETCH_PIECES }, () => piece)
    try {
      await handle.readv(pieces, 0)
    } finally {
      await handle.close()
    }
  } catch {
    // The read of a value reports what is wrong with its file.
  }
}

function release(reader: ReadableValueFile): void {
  reader.users -= 1
  if (reader.users === 0) closeSync(reader.fd)
}

function partsAfter(parts: readonly Uint8Array[], bytes: number): readonly Uint8Array[] {
  const rest: Uint8Array[] = []
  let skipped = 0
  for (const part of parts) {
    if (skipped + part.length > bytes) rest.push(part.subarray(Math.max(bytes - skipped, 0)))
    skipped += part.length
  }
  return rest
}
