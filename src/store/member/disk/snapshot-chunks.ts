import {
  concatBytes,
  KeelsonError,
  type DiskStoreReadView,
  type DiskPut,
} from '../../../base/index.ts'

/** A chunk is sent once it holds this much. */
const CHUNK_BYTES = 256 * 1024
/** The header of a record: the lengths of its key and value. */
const HEAD_BYTES = 8

/** A chunk cannot be parsed into records. */
export class SnapshotChunkError extends KeelsonError<'malformed'> {}

/** All records of a pinned store, packed into chunks of whole records. */
export async function* packRecords(snapshot: DiskStoreReadView): AsyncGenerator<Uint8Array> {
  let parts: Uint8Array[] = []
  let bytes = 0
  for await (const slice of snapshot.scan({})) {
    for (const [key, value] of slice) {
      parts.push(...packRecord(key, value))
      bytes += HEAD_BYTES + key.length + value.length
    }
    if (bytes < CHUNK_BYTES) continue
    yield concatBytes(parts)
    parts = []
    bytes = 0
  }
  if (bytes > 0) yield concatBytes(parts)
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
