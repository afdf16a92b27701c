import { codec, EventType, type Event, type WatchResponse } from '../../../proto/index.ts'
import { goObject } from './go-json.ts'
import { keyValueFields, keyValueLines } from './key-value.ts'
import { raw, type CtlOutputLine } from './line.ts'
import { enumName, headerFields, type CtlResponseView } from './view.ts'
import { paint } from '../../../base/terminal/paint.ts'

/** The view of a watch response. `colors` highlights PUT and DELETE. */
export function watchView(response: WatchResponse, hex: boolean, colors: boolean): CtlResponseView {
  const { header, events, compactRevision, canceled, created, cancelReason } = response
  const typeLine = ({ type }: Event): CtlOutputLine =>
    raw(type === EventType.DELETE ? paint(colors, 'red', 'DELETE') : paint(colors, 'green', 'PUT'))
  return {
    simple: () => events.flatMap((event) => [typeLine(event), ...eventLines(event, hex)]),
    fields: () => [
      ...headerFields(header, hex),
      ...events.flatMap((event) => eventFields(event, hex)),
    ],
    json: () => ({
      Header: header === undefined ? null : goObject('etcdserverpb.ResponseHeader', header),
      Events: events.length === 0 ? null : events.map((event) => goObject('mvccpb.Event', event)),
      CompactRevision: compactRevision,
      Canceled: canceled,
      Created: created,
      CancelReason: cancelReason,
    }),
    protobuf: () =>
      codec('etcdserverpb.WatchResponse').encode({
        header,
        events,
        compactRevision,
        canceled,
        created,
      }),
  }
}

function eventLines({ kv, prevKv }: Event, hex: boolean): CtlOutputLine[] {
  return [prevKv, kv].flatMap((each) => (each === undefined ? [] : keyValueLines(each, hex)))
}

function eventFields({ type, kv, prevKv }: Event, hex: boolean): string[] {
  return [
    `"Type" : ${enumName(EventType, type)}`,
    ...(prevKv === undefined ? [] : keyValueFields(prevKv, hex, 'Prev')),
    ...(kv === undefined ? [] : keyValueFields(kv, hex)),
  ]
}
