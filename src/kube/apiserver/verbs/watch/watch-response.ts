import type { Clock } from '../../../../base/index.ts'
import type { JsonObject } from '../../../../proto/index.ts'
import { convertObject } from '../../../api/convert.ts'
import type { ApiKind } from '../../../api/kinds.ts'
import { encodeWatchEvent } from '../../../api/protobuf/protobuf.ts'
import { encoded, formed } from '../../http/response.ts'
import type { StreamedBodySink, ParsedJsonGetter } from '../../http/message.ts'
import type { ApiResourceRequest } from '../../http/request.ts'
import { MEDIA_TYPES, type NegotiatedFormat } from '../../http/negotiate.ts'
import type { StoredObject } from '../../storage/stored-object.ts'
import { encodeStored } from '../forms/encode-stored.ts'
import { isServedAsStored, type ResponseChunks } from '../forms/json-forms.ts'
import type { StoredWatchEvent } from './api-watch-event-feed.ts'
import type { ApiWatchSink } from './watch-objects.ts'
import { exactText } from '../../../api/numbers/exact-json.ts'

const LINE_END = Buffer.from('}\n')

type WatchChangeEvent = Exclude<StoredWatchEvent, { readonly type: 'BOOKMARK' }>

/** Encodes a watcher's events and writes them to its stream. */
export function watchSink(
  stream: StreamedBodySink,
  { kind, form, deadline }: ApiResourceRequest,
  clock: Clock,
): ApiWatchSink {
  // Only the first event of a table watch has column definitions.
  let isFirst = true
  const key = ` ${kind.apiVersion} ${form.encoding} ${form.as} ${form.version} ${form.includes ?? ''}`
  // Cache keys, built once because every watcher looks one up per event.
  const names = { ADDED: `ADDED${key}`, MODIFIED: `MODIFIED${key}`, DELETED: `DELETED${key}` }
  return {
    send: (event) => {
      stream.write(
        eventChunk(event, kind, form, names, clock, isFirst),
        readerOf(event, kind, form),
      )
      isFirst = false
    },
    isFull: () => stream.isFull(),
    onDrain: (listener) => stream.onDrain(listener),
    onClose: (listener) => deadline.onEnd(listener),
  }
}

/** The Content-Type of a watch response. */
export function watchMediaType({ encoding }: NegotiatedFormat): string {
  return encoding === 'protobuf' ? `${MEDIA_TYPES.protobuf};stream=watch` : MEDIA_TYPES.json
}

function eventChunk(
  event: StoredWatchEvent,
  kind: ApiKind,
  form: NegotiatedFormat,
  names: Readonly<Record<WatchChangeEvent['type'], string>>,
  clock: Clock,
  isFirst: boolean,
): Uint8Array {
  if (event.type === 'BOOKMARK') {
    // A bookmark has the same format as other events: clients decode only one kind per stream.
    return frame(
      'BOOKMARK',
      formed(kind, bookmark(event, kind), form, clock.wallTime(), isFirst),
      form,
    )
  }
  // The key includes the event type, since one change can be ADDED or MODIFIED, by selector.
  const shared = isFirst && form.as === 'table' ? undefined : event.encoded
  const name = names[event.type]
  const known = shared?.get(name)
  if (known !== undefined) return known
  const { type, stored } = event
  const pieces = unparsed(kind, stored, form)
  const read = (): JsonObject => convertObject(stored.read(), kind)
  const bytes =
    pieces === undefined
      ? frame(type, formed(kind, read(), form, clock.wallTime(), isFirst), form)
      : framePieces(type, pieces, form)
  shared?.set(name, bytes)
  return bytes
}

function readerOf(
  event: StoredWatchEvent,
  kind: ApiKind,
  form: NegotiatedFormat,
): ParsedJsonGetter | undefined {
  if (event.type === 'BOOKMARK' || form.encoding !== 'json' || form.as !== 'object')
    return undefined
  return () => ({ type: event.type, object: convertObject(event.stored.read(), kind) })
}

/** The encoded object, if its form can be made from the stored text. */
function unparsed(
  kind: ApiKind,
  stored: StoredObject,
  form: NegotiatedFormat,
): ResponseChunks | undefined {
  const isJson = form.encoding === 'json' && form.as === 'object'
  const isAsStored = isJson && kind.filled === undefined && isServedAsStored(kind, stored)
  return isAsStored ? stored.pieces() : encodeStored(kind, stored, form)
}

function bookmark(
  { revision, endsInitial }: Extract<StoredWatchEvent, { type: 'BOOKMARK' }>,
  { kind, apiVersion }: ApiKind,
): JsonObject {
  const annotations = endsInitial ? { annotations: { 'k8s.io/initial-events-end': 'true' } } : {}
  const metadata = { resourceVersion: String(revision), creationTimestamp: null, ...annotations }
  return { kind, apiVersion, metadata }
}

/** Frames an event as a line of JSON, or a length-prefixed protobuf message. */
export function frame(type: string, object: JsonObject, form: NegotiatedFormat): Uint8Array {
  const bytes =
    form.encoding === 'protobuf' ? encoded(object, form) : Buffer.from(exactText(object))
  return framePieces(type, [bytes], form)
}

function framePieces(
  type: string,
  object: ResponseChunks,
  { encoding }: NegotiatedFormat,
): Uint8Array {
  if (encoding === 'protobuf') return encodeWatchEvent(type, object)
  return Buffer.concat([Buffer.from(`{"type":"${type}","object":`), ...object, LINE_END])
}
