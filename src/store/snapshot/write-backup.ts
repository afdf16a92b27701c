import { createHash } from 'node:crypto'
import { TimeSlicer, type Clock, type DiskStoreReadView } from '../../base/index.ts'
import { BoltWriter, PAGE_BYTES } from './bolt/index.ts'
import type { BackupOwner } from './owner.ts'
import { addState } from './state-items.ts'

/** The size of one message to the client, as in etcd. */
const BLOB_BYTES = 32 * 1024

/** The next bytes of a backup. */
export interface BackupPiece {
  readonly blob: Uint8Array
  /** The database bytes after this piece. As in etcd, the final checksum is not counted. */
  readonly remainingBytes: number
}

/** Adds the same buckets and items at each call, and yields between steps. */
export type BoltItemSource = (file: BoltWriter) => AsyncIterable<unknown>

/** Streams a pinned state as an etcd snapshot file. */
export function writeBackup(
  pinned: DiskStoreReadView,
  owner: BackupOwner,
  clock: Clock,
  storageVersion: string,
  signal?: AbortSignal,
): AsyncGenerator<BackupPiece, void, void> {
  return writeSnapshot((file) => addState(file, pinned, owner, storageVersion), clock, signal)
}

/**
 * Streams items as an etcd snapshot file. It makes two passes, since the first page refers to the
 * last, and yields to the event loop after each slice. The signal also ends the first pass.
 */
export async function* writeSnapshot(
  addItems: BoltItemSource,
  clock: Clock,
  signal?: AbortSignal,
): AsyncGenerator<BackupPiece, void, void> {
  const turns = new TimeSlicer(clock)
  let end = await turns.next()
  const pause = async (): Promise<void> => {
    if (clock.now() < end) return
    end = await turns.next()
    signal?.throwIfAborted()
  }
  const counting = BoltWriter.counting()
  for await (const _ of addItems(counting)) await pause()
  const plan = counting.finish()

  const sum = createHash('sha256')
  const blobs = new SnapshotBlobSplitter()
  let remainingBytes = plan.pages * PAGE_BYTES
  const next = (blob: Uint8Array): BackupPiece => {
    sum.update(blob)
    remainingBytes -= blob.length
    return { blob, remainingBytes }
  }
  const file = BoltWriter.writing(plan, (pages) => blobs.push(pages))
  for await (const _ of addItems(file)) {
    for (const blob of blobs.take()) yield next(blob)
    await pause()
  }
  file.finish()
  for (const blob of blobs.take()) yield next(blob)
  const last = blobs.last()
  if (last.length > 0) yield next(last)
  yield { blob: new Uint8Array(sum.digest()), remainingBytes }
}

/** Cuts a byte stream into pieces of one size. */
class SnapshotBlobSplitter {
  #full: Uint8Array[] = []
  #open = new Uint8Array(BLOB_BYTES)
  #used = 0

  push(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      const part = bytes.subarray(at, at + BLOB_BYTES - this.#used)
      this.#open.set(part, this.#used)
      this.#used += part.length
      at += part.length
      if (this.#used < BLOB_BYTES) return
      this.#full.push(this.#open)
      this.#open = new Uint8Array(BLOB_BYTES)
      this.#used = 0
    }
  }

  /** Takes the full pieces. */
  take(): readonly Uint8Array[] {
    const full = this.#full
    this.#full = []
    return full
  }

  /** The final, partial piece. */
  last(): Uint8Array {
    return this.#open.subarray(0, this.#used)
  }
}
