import {
  codec,
  type Encodable,
  type MessageName,
  type MessageTypes,
  type ResponseHeader,
} from '../../../proto/index.ts'
import { CtlError } from '../ctl-error.ts'
import { goJson, goObject, type GoJsonValue } from './go-json.ts'
import { joinLines, type CtlOutputLine } from './line.ts'
import type { CtlOutputTable } from './table.ts'

/** etcdctl's output formats. */
export const FORMS = ['fields', 'json', 'protobuf', 'simple', 'table'] as const

/** One of {@link FORMS}. */
export type CtlOutputFormat = (typeof FORMS)[number]

/** A response in each output format that it supports, rendered on demand. */
export interface CtlResponseView {
  readonly simple: () => readonly CtlOutputLine[]
  readonly fields?: () => readonly CtlOutputLine[]
  readonly table?: () => CtlOutputTable
  readonly json?: () => GoJsonValue
  readonly protobuf?: () => Uint8Array
}

/** The JSON and protobuf formats, which follow from the message's schema. */
export function wireView<N extends MessageName>(
  name: N,
  message: MessageTypes[N],
): Required<Pick<CtlResponseView, 'json' | 'protobuf'>> {
  return {
    json: () => goObject(name, message),
    // A decoded message is always encodable, but the generic type cannot express that.
    protobuf: () => codec(name).encode(message as Encodable<MessageTypes[N]>),
  }
}

type MessageNameWithHeader = {
  [N in MessageName]: MessageTypes[N] extends { readonly header: ResponseHeader | undefined }
    ? N
    : never
}[MessageName]

/** The view of a response that only confirms success. `line` is the simple format. */
export function doneView<N extends MessageNameWithHeader>(
  name: N,
  reply: MessageTypes[N] & { readonly header: ResponseHeader | undefined },
  line: CtlOutputLine,
  hex: boolean,
): CtlResponseView {
  return {
    ...wireView(name, reply),
    simple: () => [line],
    fields: () => headerFields(reply.header, hex),
  }
}

/** Renders `view` for stdout. Rejects with CtlError if it does not support the format. */
export async function render(view: CtlResponseView, form: CtlOutputFormat): Promise<Uint8Array> {
  const shown = await renderForm(view, form)
  if (shown === undefined)
    throw new CtlError('badFeature', `${form} not supported as output format`)
  return shown
}

async function renderForm(
  view: CtlResponseView,
  form: CtlOutputFormat,
): Promise<Uint8Array | undefined> {
  switch (form) {
    case 'simple':
      return joinLines(view.simple())
    case 'fields':
      return view.fields && joinLines(view.fields())
    case 'table':
      if (view.table === undefined) return undefined
      return Buffer.from((await import('./table.ts')).tableText(view.table()))
    case 'json':
      return view.json && joinLines([goJson(view.json())])
    case 'protobuf':
      return view.protobuf?.()
  }
}

/** The header of an answer in the `fields` form. */
export function headerFields(header: ResponseHeader | undefined, hex: boolean): string[] {
  const { clusterId = 0n, memberId = 0n, revision = 0, raftTerm = 0 } = header ?? {}
  return [
    `"ClusterID" : ${idText(clusterId, hex)}`,
    `"MemberID" : ${idText(memberId, hex)}`,
    // Only key-value responses carry a revision.
    ...(revision > 0 ? [`"Revision" : ${revision}`] : []),
    `"RaftTerm" : ${raftTerm}`,
  ]
}

/** Formats a member or cluster ID, in decimal or hexadecimal. */
export function idText(id: bigint, hex: boolean): string {
  return hex ? id.toString(16) : String(id)
}

/** Formats a lease ID as Go's `%016x` does, sign included. */
export function leaseText(id: bigint): string {
  return id < 0n ? `-${(-id).toString(16).padStart(15, '0')}` : id.toString(16).padStart(16, '0')
}

/** The name of an enum value, or its number if it is unknown. */
export function enumName(names: Readonly<Record<string, number>>, value: number): string {
  return Object.entries(names).find(([, known]) => known === value)?.[0] ?? String(value)
}
