import type { JsonObject } from '../../../proto/index.ts'
import { metadataOf } from '../../api/metadata.ts'
import { convertObject } from '../../api/convert.ts'
import type { Kind } from '../../api/kinds.ts'
import { encodeList } from '../../api/protobuf/protobuf.ts'
import type { StoredObject } from '../storage/stored-object.ts'
import { encoded, formed, type Answer } from '../http/response.ts'
import { lacksDefaults } from './lacks-defaults.ts'
import type { Listed } from './list-objects.ts'
import { MEDIA_TYPES, type Form } from '../http/negotiate.ts'
import { tableOf } from '../tables/table.ts'

/** The size of each write to the client. */
const BLOCK_BYTES = 64 << 10
/** Lists of up to this many objects are buffered, so that their length is known in advance. */
const SHORT = 100
const COMMA = Buffer.from(',')
const METADATA = Buffer.from('"metadata"')
const OPEN = Buffer.from('{')

/** Yields to the event loop when the current time slice is used up. */
export type Turn = () => Promise<void>

/**
 * Encodes a list in the requested format. It is streamed in time slices, because encoding 10,000
 * objects at once would block the thread for about an election timeout.
 */
export async function listResponse(
  kind: Kind,
  listed: Listed,
  form: Form,
  now: number,
  turn: Turn,
): Promise<Answer> {
  const { revision, next, remaining, objects } = listed
  const metadata = {
    resourceVersion: String(revision),
    ...(next === '' ? {} : { continue: next }),
    ...(remaining === undefined ? {} : { remainingItemCount: remaining }),
  }
  const head = headOf(kind, form, metadata)
  const read = (stored: StoredObject): JsonObject => {
    return formed(kind, convertObject(stored.read(), kind), form, now, false)
  }
  const type = MEDIA_TYPES[form.encoding]
  if (form.encoding === 'yaml') {
    const list = { ...head, items: objects.map(read) }
    return { status: 200, type, pieces: [encoded(list, form)] }
  }
  const rest =
    form.encoding === 'protobuf'
      ? protobufList(
          encoded({ ...head, items: [] }, form),
          objects,
          (one) => encoded(read(one), form),
          turn,
        )
      : jsonList(head, form, objects, itemWriter(kind, form, read), turn)
  if (objects.length > SHORT) return { status: 200, type, pieces: [], rest: inBlocks(rest) }
  const pieces: Uint8Array[] = []
  for await (const piece of rest) pieces.push(piece)
  return { status: 200, type, pieces }
}

/** The list object without its items. */
function headOf(kind: Kind, form: Form, metadata: JsonObject): JsonObject {
  const { as, version } = form
  if (as === 'object') {
    // A list of custom resources always has the field `continue`.
    const all = 'definition' in kind ? { continue: '', ...metadata } : metadata
    return { kind: `${kind.kind}List`, apiVersion: kind.apiVersion, metadata: all }
  }
  if (as === 'metadata') {
    return { kind: 'PartialObjectMetadataList', apiVersion: `meta.k8s.io/${version}`, metadata }
  }
  const { rows: _, ...table } = tableOf(kind, [], metadata, form, { now: 0, withColumns: true })
  return table
}

type WriteItem = (stored: StoredObject) => readonly Uint8Array[]

/** Items omit `kind` and `apiVersion`, except in lists of custom resources. */
function itemWriter(
  kind: Kind,
  { as }: Form,
  read: (stored: StoredObject) => JsonObject,
): WriteItem {
  const text = (object: unknown): readonly Uint8Array[] => [Buffer.from(JSON.stringify(object))]
  if (as === 'metadata') return (stored) => text(read(stored))
  if (as === 'table') {
    return (stored) => text((read(stored)['rows'] as readonly JsonObject[])[0])
  }
  const ours = Buffer.from(`{"kind":"${kind.kind}","apiVersion":"${kind.apiVersion}",`)
  const isWhole = 'definition' in kind
  return (stored) => {
    // Fast path: an object stored in the requested version is sent without parsing.
    if (ours.equals(stored.text.subarray(0, ours.length)) && !lacksDefaults(kind, stored)) {
      if (isWhole) return stored.pieces()
      const [start, version, rest] = stored.pieces()
      return [OPEN, start.subarray(start.indexOf(METADATA)), version, rest]
    }
    if (isWhole) return text(read(stored))
    const { kind: _, apiVersion: __, ...object } = read(stored)
    return text({ metadata: metadataOf(object), ...object })
  }
}

async function* jsonList(
  head: JsonObject,
  { as, isPretty }: Form,
  objects: readonly StoredObject[],
  write: WriteItem,
  turn: Turn,
): AsyncGenerator<Uint8Array, void, void> {
  const text = JSON.stringify(
    { ...head, [as === 'table' ? 'rows' : 'items']: [] },
    null,
    isPretty ? 2 : 0,
  )
  yield Buffer.from(text.slice(0, text.lastIndexOf(']')))
  for (const [at, stored] of objects.entries()) {
    await turn()
    if (at > 0) yield COMMA
    yield* isPretty ? [indented(write(stored))] : write(stored)
  }
  yield Buffer.from(isPretty ? '\n  ]\n}' : ']}')
}

function indented(item: readonly Uint8Array[]): Uint8Array {
  const text = JSON.stringify(JSON.parse(Buffer.concat(item).toString()), null, 2)
  return Buffer.from(`\n${text}`.replaceAll('\n', '\n    '))
}

/** Protobuf prefixes the total length, so all items are encoded before the first is sent. */
async function* protobufList(
  empty: Uint8Array,
  objects: readonly StoredObject[],
  write: (stored: StoredObject) => Uint8Array,
  turn: Turn,
): AsyncGenerator<Uint8Array, void, void> {
  const items: Uint8Array[] = []
  for (const stored of objects) {
    await turn()
    items.push(write(stored))
  }
  yield* encodeList(empty, items)
}

async function* inBlocks(
  pieces: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
  let block: Uint8Array[] = []
  let size = 0
  for await (const piece of pieces) {
    block.push(piece)
    size += piece.length
    if (size < BLOCK_BYTES) continue
    yield Buffer.concat(block, size)
    ;[block, size] = [[], 0]
  }
  yield Buffer.concat(block, size)
}
