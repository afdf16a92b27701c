import {
  codec,
  type Encodable,
  type MessageName,
  type MessageTypes,
  type ResponseHeader,
} from '../../../proto/index.ts'
import { CtlError } from '../ctl-error.ts'
import { goJson, goObject, type GoValue } from './go-json.ts'
import type { Table } from './table.ts'

/** How answers can be shown, as etcdctl names it. */
export const FORMS = ['fields', 'json', 'protobuf', 'simple', 'table'] as const

/** One of {@link FORMS}. */
export type Form = (typeof FORMS)[number]

/** One line without its end: text, or bytes just as they are. */
export type Line = string | Uint8Array

/** An answer in every form that it has, made when it is asked for. */
export interface View {
  readonly simple: () => readonly Line[]
  readonly fields?: () => readonly Line[]
  readonly table?: () => Table
  readonly json?: () => GoValue
  readonly protobuf?: () => Uint8Array
}

/** The forms that an answer of the wire has by itself. */
export function wireView<N extends MessageName>(
  name: N,
  message: MessageTypes[N],
): Required<Pick<View, 'json' | 'protobuf'>> {
  return {
    json: () => goObject(name, message),
    // What was decoded can be encoded, which the types of all messages at once do not show.
    protobuf: () => codec(name).encode(message as Encodable<MessageTypes[N]>),
  }
}

type WithHeader = {
  [N in MessageName]: MessageTypes[N] extends { readonly header: ResponseHeader | undefined }
    ? N
    : never
}[MessageName]

/** An answer that only says that it is done, as `line` does for people. */
export function doneView<N extends WithHeader>(
  name: N,
  reply: MessageTypes[N] & { readonly header: ResponseHeader | undefined },
  line: Line,
  hex: boolean,
): View {
  return {
    ...wireView(name, reply),
    simple: () => [line],
    fields: () => headerFields(reply.header, hex),
  }
}

/** What goes to stdout for `view`. Rejects with CtlError where it lacks the form (etcdctl). */
export async function render(view: View, form: Form): Promise<Uint8Array> {
  const shown = await renderForm(view, form)
  if (shown === undefined)
    throw new CtlError('badFeature', `${form} not supported as output format`)
  return shown
}

async function renderForm(view: View, form: Form): Promise<Uint8Array | undefined> {
  switch (form) {
    case 'simple':
      return joinLines(view.simple())
    case 'fields':
      return view.fields && joinLines(view.fields())
    case 'table':
      if (view.table === undefined) return undefined
      return Buffer.from((await import('./table.ts')).tableText(view.table()))
    case 'json':
      return view.json && Buffer.from(`${goJson(view.json())}\n`)
    case 'protobuf':
      return view.protobuf?.()
  }
}

/** Lines with their ends. */
export function joinLines(lines: readonly Line[]): Uint8Array {
  return Buffer.concat(lines.flatMap((line) => [Buffer.from(line), Buffer.of(0x0a)]))
}

/** Pieces of text and bytes as one line. */
export function lineOf(...pieces: readonly Line[]): Uint8Array {
  return Buffer.concat(pieces.map((piece) => Buffer.from(piece)))
}

/** The header of an answer in the `fields` form. */
export function headerFields(header: ResponseHeader | undefined, hex: boolean): string[] {
  const { clusterId = 0n, memberId = 0n, revision = 0, raftTerm = 0 } = header ?? {}
  return [
    `"ClusterID" : ${idText(clusterId, hex)}`,
    `"MemberID" : ${idText(memberId, hex)}`,
    // Only answers about keys have one.
    ...(revision > 0 ? [`"Revision" : ${revision}`] : []),
    `"RaftTerm" : ${raftTerm}`,
  ]
}

/** The id of a member or cluster: a number, or hexadecimal by wish. */
export function idText(id: bigint, hex: boolean): string {
  return hex ? id.toString(16) : String(id)
}

/** The id of a lease: 16 hexadecimal digits; what has a sign keeps it, as in Go. */
export function leaseText(id: bigint): string {
  return id < 0n ? `-${(-id).toString(16).padStart(15, '0')}` : id.toString(16).padStart(16, '0')
}

/** The name of an enum's value; the number where it has none. */
export function enumName(names: Readonly<Record<string, number>>, value: number): string {
  return Object.entries(names).find(([, known]) => known === value)?.[0] ?? String(value)
}
