import type { Clock } from '../../../../base/index.ts'
import type { JsonObject } from '../../../../proto/index.ts'
import { convertObject } from '../../../api/convert.ts'
import type { Kind } from '../../../api/kinds.ts'
import { encodeWatchEvent } from '../../../api/protobuf/protobuf.ts'
import { encoded, formed } from '../../http/response.ts'
import { MEDIA_TYPES, type Form } from '../../http/negotiate.ts'
import type { Told } from './watch-feed.ts'
import type { WatchSink } from './watch-objects.ts'
import { chunkOf, type WatchStream } from './watch-stream.ts'

type Change = Exclude<Told, { readonly type: 'BOOKMARK' }>

/** Writes what a watcher is told into his stream, an event at a time. */
export function watchSink(stream: WatchStream, kind: Kind, form: Form, clock: Clock): WatchSink {
  // The columns are said once.
  let isFirst = true
  const key = ` ${kind.apiVersion} ${form.encoding} ${form.as} ${form.version} ${form.includes ?? ''}`
  // Written out once: it is looked for at each event by each watcher.
  const names = { ADDED: `ADDED${key}`, MODIFIED: `MODIFIED${key}`, DELETED: `DELETED${key}` }
  return {
    tell: (told) => {
      stream.write(eventChunk(told, kind, form, names, clock, isFirst))
      isFirst = false
    },
    isFull: () => stream.isFull,
    onDrain: (listener) => stream.onDrain(listener),
    onClose: (listener) => stream.onClose(listener),
  }
}

/** The type of a stream of events. */
export function watchMediaType({ encoding }: Form): string {
  return encoding === 'protobuf' ? `${MEDIA_TYPES.protobuf};stream=watch` : MEDIA_TYPES.json
}

function eventChunk(
  told: Told,
  kind: Kind,
  form: Form,
  names: Readonly<Record<Change['type'], string>>,
  clock: Clock,
  isFirst: boolean,
): Uint8Array {
  if (told.type === 'BOOKMARK') {
    // It has the form of the others: clients read no other kind there.
    return frame(
      'BOOKMARK',
      formed(kind, bookmark(told, kind), form, clock.wallTime(), isFirst),
      form,
    )
  }
  // Whether a change adds an object hangs on who looks.
  const shared = isFirst && form.as === 'table' ? undefined : told.encoded
  const name = names[told.type]
  const known = shared?.get(name)
  if (known !== undefined) return known
  const bytes = frame(
    told.type,
    formed(kind, convertObject(told.stored.read(), kind), form, clock.wallTime(), isFirst),
    form,
  )
  shared?.set(name, bytes)
  return bytes
}

function bookmark(
  { revision, endsInitial }: Extract<Told, { type: 'BOOKMARK' }>,
  { kind, apiVersion }: Kind,
): JsonObject {
  const annotations = endsInitial ? { annotations: { 'k8s.io/initial-events-end': 'true' } } : {}
  const metadata = { resourceVersion: String(revision), creationTimestamp: null, ...annotations }
  return { kind, apiVersion, metadata }
}

/** An event of the stream as a chunk: a line of JSON, or a message behind its length. */
export function frame(type: string, object: JsonObject, form: Form): Uint8Array {
  const bytes = encoded(object, { ...form, as: 'object' })
  if (form.encoding === 'protobuf') return chunkOf([encodeWatchEvent(type, bytes)])
  return chunkOf([Buffer.from(`{"type":"${type}","object":`), bytes, Buffer.from('}\n')])
}
