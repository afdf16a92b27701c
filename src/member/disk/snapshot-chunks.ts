import {
  KeelsonError,
  unzeroedBytes,
  type DiskStoreReadView,
  type DiskPut,
} from '../../base/index.ts'

/** A chunk is sent once it holds this much. */
const CHUNK_BYTES = 256 * 1024
/** The header of a record: the lengths of its key and value. */
const HEAD_BYTES = 8

/** A chunk cannot be parsed into records. */
export class SnapshotChunkError extends KeelsonError<'malformed'> {}

/**
 * All records of a pinned store, packed into chunks of whole records. The chunks share one buffer,
 * which stays in the processor's cache, so each is valid only until the next is asked for.
 */
export async function* packRecords(snapshot: DiskStoreReadView): AsyncGenerator<Uint8Array> {
  let buffer = unzeroedBytes(2 * CHUNK_BYTES)
  let used = 0
  for await (const slice of snapshot.scan({})) {
    for (const [key, value] of slice) {
      const bytes = HEAD_BYTES + key.length + value.length
      if (used > 0 && (used >= CHUNK_BYTES || used + bytes > buffer.length)) {
        yield buffer.subarray(0, used)
        used = 0
      }
      if (bytes > buffer.length) buffer = unzeroedBytes(bytes)
      for (const part of packRecord(key, value)) {
        buffer.set(part, used)
        used += part.length
      }
    }
  }
  if (used > 0) yield buffer.subarray(0, used)
}

/** Encodes one record, as parts to concatenate; see {@link unpackRecords}. */
export function packRecord(key: Uint8Array, value: Uint8Array): readonly Uint8Array[] {
  const head = new Uint8Array(HEAD_BYTES)
  const view = new DataView(head.buffer)
  view.setUint32(0, key.length)
  view.setUint32(4, value.length)
  return [head, key, value]
}

/** Decodes a chunk into the writes that store its records. The values are views of it. */
export function unpackRecords(bytes: Uint8Array): DiskPut[] {
  // The `slice` of a Buffer would make no copy.
  const chunk = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
  const view = new DataView(chunk.buffer, chunk.byteOffset, chunk.byteLength)
  const writes: DiskPut[] = []
  let at = 0
  while (at < chunk.length) {
    if (at + HEAD_BYTES > chunk.length) throw malformed()
    const keyEnd = at + HEAD_BYTES + view.getUint32(at)
    const end = keyEnd + view.getUint32(at + 4)
    if (end > chunk.length) throw malformed()
    const key = chunk.slice(at + HEAD_BYTES, keyEnd)
    writes.push({ type: 'put', key, value: chunk.subarray(keyEnd, end) })
    at = end
  }
  return writes
}

function malformed(): SnapshotChunkError {
  return new SnapshotChunkError('malformed', 'a chunk of a received snapshot is cut short')
}
