import { codec, type ResponseHeader } from '../../../proto/index.ts'
import { goObject, type GoJsonObject } from './go-json.ts'
import type { CtlOutputLine } from './line.ts'
import { headerFields, leaseText, type CtlResponseView } from './view.ts'

interface CtlLeaseResponse {
  readonly header: ResponseHeader | undefined
  readonly ID: bigint
  readonly TTL: number
}

/** The view of a lease and its TTL. `simple` is the line for the simple format. */
export function leaseView(
  answer: CtlLeaseResponse,
  simple: CtlOutputLine,
  hex: boolean,
): CtlResponseView {
  const { header, ID, TTL } = answer
  return {
    simple: () => [simple],
    fields: () => [...headerFields(header, hex), ...leaseFields(ID, hex), `"TTL" : ${TTL}`],
    json: () => ({ ...headerObject(header), ID, TTL }),
    protobuf: () => headerBytes(header),
  }
}

/** The encoded header, which is all that etcdctl's `protobuf` format prints for leases. */
export function headerBytes(header: ResponseHeader | undefined): Uint8Array {
  return header === undefined ? Buffer.of() : codec('etcdserverpb.ResponseHeader').encode(header)
}

/** The id of a lease in the `fields` form. */
export function leaseFields(id: bigint, hex: boolean): string[] {
  return [`"ID" : ${hex ? leaseText(id) : id}`]
}

/** A header as JSON fields, to be spread into the enclosing object. */
export function headerObject(header: ResponseHeader | undefined): GoJsonObject {
  return header === undefined ? {} : goObject('etcdserverpb.ResponseHeader', header)
}
