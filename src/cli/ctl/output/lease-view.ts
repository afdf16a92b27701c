import { codec, type ResponseHeader } from '../../../proto/index.ts'
import { goObject, type GoObject } from './go-json.ts'
import { headerFields, leaseText, type Line, type View } from './view.ts'

interface LeaseAnswer {
  readonly header: ResponseHeader | undefined
  readonly ID: bigint
  readonly TTL: number
}

/** A lease and its time, with `simple` for people; etcd's client has no message for it. */
export function leaseView(answer: LeaseAnswer, simple: Line, hex: boolean): View {
  const { header, ID, TTL } = answer
  return {
    simple: () => [simple],
    fields: () => [...headerFields(header, hex), ...leaseFields(ID, hex), `"TTL" : ${TTL}`],
    json: () => ({ ...headerObject(header), ID, TTL }),
    protobuf: () => headerBytes(header),
  }
}

/** All that etcdctl's `protobuf` form has of answers about leases. */
export function headerBytes(header: ResponseHeader | undefined): Uint8Array {
  return header === undefined ? Buffer.of() : codec('etcdserverpb.ResponseHeader').encode(header)
}

/** The id of a lease in the `fields` form. */
export function leaseFields(id: bigint, hex: boolean): string[] {
  return [`"ID" : ${hex ? leaseText(id) : id}`]
}

/** A header whose fields stand among others. */
export function headerObject(header: ResponseHeader | undefined): GoObject {
  return header === undefined ? {} : goObject('etcdserverpb.ResponseHeader', header)
}
