import { latin1ToBytes, type DiskWrite } from '../../../../base/index.ts'
import type { ValueFileLiveBytes } from './file-usage.ts'
import { encodePointer } from './pointer.ts'
import { inParts, readValues } from './value-reads.ts'
import type { ValueFileStoreParts, ValueWriter } from './value-writer.ts'

/** Dead bytes may be this share of the live ones, and two files, before values are moved. */
const DEAD_SHARE = 1 / 2
/** A defragmentation rewrites a file of which more than this share is dead. */
const DEFRAGMENT_SHARE = 1 / 16
/** Values are moved in batches of this size, between which other batches take their turn. */
const MOVE_BYTES = 1024 * 1024

/** A scan or a snapshot, which may read any file that existed when it began. */
interface ValueFileReader {
  /** Whether it ends within moments, so that a defragmentation can wait for it. */
  readonly isBrief: boolean
  readonly ended: Promise<void>
}

/** The store that a reclaimer works for. */
export interface ValueFileReclaimerHost {
  /** Runs `work` after the batches so far, and before later ones. */
  inTurn(work: (writer: ValueWriter) => Promise<unknown>): Promise<void>
  isClosing(): boolean
}

/**
 * Returns the space of dead values to the file system. A file is removed once the batches that
 * emptied it are durable, and the readers that began before have ended.
 */
export class Reclaimer {
  readonly #parts: ValueFileStoreParts
  readonly #host: ValueFileReclaimerHost
  readonly #readers = new Set<ValueFileReader>()
  /** Empty files, each with the readers that may still point to it. */
  readonly #doomed = new Map<number, readonly ValueFileReader[]>()
  /** The files that a defragmentation has yet to move. */
  #sparse: ValueFileLiveBytes[] = []
  #work: Promise<void> = Promise.resolve()
  #isQueued = false

  constructor(parts: ValueFileStoreParts, host: ValueFileReclaimerHost) {
    this.#parts = parts
    this.#host = host
  }

  /** Keeps all present files until the returned function is called. */
  pin(kind: 'brief' | 'long'): () => void {
    const { promise: ended, resolve: end } = Promise.withResolvers<void>()
    const reader = { isBrief: kind === 'brief', ended }
    this.#readers.add(reader)
    return () => {
      this.#readers.delete(reader)
      end()
      if (this.#doomed.size > 0) this.wake()
    }
  }

  /** Removes empty files in the background, and bounds the dead bytes in the others. */
  wake(): void {
    if (this.#isQueued) return
    this.#isQueued = true
    this.#queue(() => {
      this.#isQueued = false
      return this.#reclaim()
    }).catch(() => {
      // A failed write fails the next batch too, and the scrubber finds an unreadable value.
    })
  }

  /**
   * Rewrites every file that has a notable share of dead bytes. If a long reader keeps an emptied
   * file, it resolves early, and the rest follows when that reader ends.
   */
  async defragment(): Promise<void> {
    const { usage } = this.#parts
    const isSparse = (use: ValueFileLiveBytes): boolean => deadShareOf(use) > DEFRAGMENT_SHARE
    await this.#queue(async () => {
      if (usage.newest === 0) return
      if (isSparse(usage.of(usage.newest))) await this.#host.inTurn((writer) => writer.rotate())
      this.#sparse = usage.sealed.filter(isSparse)
      await this.#reclaim()
    })
    while ((this.#sparse.length > 0 || this.#doomed.size > 0) && !this.#host.isClosing()) {
      const holders = [...this.#doomed.values()].flat().filter((one) => this.#readers.has(one))
      if (!holders.every(({ isBrief }) => isBrief)) return
      await Promise.all(holders.map(({ ended }) => ended))
      await this.#queue(() => this.#reclaim())
    }
  }

  /** Resolves when the work that was begun has ended. */
  idle(): Promise<void> {
    return this.#work
  }

  #queue(work: () => Promise<void>): Promise<void> {
    const turn = this.#work.then(work)
    this.#work = turn.catch(() => {
      // The caller gets this error.
    })
    return turn
  }

  /** Moves a file only once the last one is gone, so that a nearly full disk has room for it. */
  async #reclaim(): Promise<void> {
    while (!this.#host.isClosing()) {
      await this.#removeEmpty()
      if (this.#doomed.size > 0) return
      const use = this.#sparse.shift() ?? this.#worstIfTooMany()
      if (use === undefined) return
      await this.#moveOut(use.file)
    }
  }

  #worstIfTooMany(): ValueFileLiveBytes | undefined {
    const { limits, usage } = this.#parts
    let excess = -2 * limits.fileBytes
    let worst: ValueFileLiveBytes | undefined
    for (const use of usage.sealed) {
      excess += use.bytes - use.liveBytes * (1 + DEAD_SHARE)
      if (worst === undefined || deadShareOf(use) > deadShareOf(worst)) worst = use
    }
    return excess > 0 ? worst : undefined
  }

  /** The bytes are copied unchecked. Their owner's checksum travels with them. */
  async #moveOut(file: number): Promise<void> {
    const { folder, isJournal, usage } = this.#parts
    for (const part of inParts(usage.livingIn(file), ([, { length }]) => length, MOVE_BYTES)) {
      if (this.#host.isClosing()) return
      const pointers = part.map(([name, at]) => [latin1ToBytes(name), encodePointer(at)] as const)
      const values = await readValues(folder, pointers)
      await this.#host.inTurn((writer) => {
        const moves = values.map(([key, value]): DiskWrite => ({ type: 'put', key, value }))
        // A batch may have replaced a value while it was read.
        const isCurrent = part.map(([name, extent]) => usage.isCurrent(name, extent))
        const current = moves.filter((_, at) => isCurrent[at])
        return writer.write(current, { sync: isJournal })
      })
    }
  }

  async #removeEmpty(): Promise<void> {
    const { folder, usage } = this.#parts
    const empty = usage.sealed.filter(({ liveBytes }) => liveBytes === 0)
    if (empty.length > 0) await this.#host.inTurn((writer) => writer.checkpoint())
    for (const { file } of empty) {
      usage.forget(file)
      this.#doomed.set(file, [...this.#readers])
    }
    for (const [file, readers] of this.#doomed) {
      if (readers.some((reader) => this.#readers.has(reader))) continue
      await folder.remove(file)
      this.#doomed.delete(file)
    }
  }
}

function deadShareOf({ bytes, liveBytes }: ValueFileLiveBytes): number {
  return bytes === 0 ? 0 : 1 - liveBytes / bytes
}
