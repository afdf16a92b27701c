import { createHash } from 'node:crypto'
import { EMPTY_BYTES, equalBytes, errorText } from '../../../base/index.ts'
import { SUM_BYTES } from '../../snapshot/snapshot-file-reader.ts'
import type { BackupFileChunks, BackupStorage } from './place.ts'

/** Follows the bytes of a snapshot file, which ends with the SHA-256 of all that comes before. */
export class SnapshotFileHasher {
  bytes = 0
  readonly #hash = createHash('sha256')
  #tail: Uint8Array = EMPTY_BYTES

  add(piece: Uint8Array): void {
    this.bytes += piece.length
    const isLong = piece.length >= SUM_BYTES
    if (isLong) this.#hash.update(this.#tail)
    const fresh = isLong ? piece : Buffer.concat([this.#tail, piece])
    const end = Math.max(fresh.length - SUM_BYTES, 0)
    this.#hash.update(fresh.subarray(0, end))
    this.#tail = fresh.subarray(end)
  }

  /** The checksum in hexadecimal; undefined if the file so far does not end with the right one. */
  get sum(): string | undefined {
    const found = this.#hash.copy().digest()
    return this.bytes > SUM_BYTES && equalBytes(found, this.#tail)
      ? found.toString('hex')
      : undefined
  }
}

/** Reads a whole snapshot file. */
export async function checksumOf(pieces: BackupFileChunks): Promise<SnapshotFileHasher> {
  const checksum = new SnapshotFileHasher()
  for await (const piece of pieces) checksum.add(piece)
  return checksum
}

/** Why a backup is not good. One that cannot be read now may still be intact. */
export interface BackupFileFault {
  readonly isDamaged: boolean
  readonly text: string
}

/** Reads a backup; undefined if it is intact. */
export async function findFault(
  place: BackupStorage,
  name: string,
): Promise<BackupFileFault | undefined> {
  try {
    if ((await checksumOf(place.read(name))).sum !== undefined) return undefined
    return { isDamaged: true, text: `${place.locate(name)} is damaged: its checksum is wrong` }
  } catch (error) {
    return { isDamaged: false, text: `cannot read ${place.locate(name)}: ${errorText(error)}` }
  }
}
