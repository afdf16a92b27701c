// etcd's naming recipe (`client/v3/naming/endpoints`), which gRPC's resolver for etcd reads: a key
// under `SERVICE/` for each endpoint, with the value `{"Op":0,"Addr":"host:port","Metadata":...}`.
import { checkedText } from '../checks.ts'
import { values, type ValueFormat } from '../values/formats.ts'

/** One endpoint of a service. */
export interface ServiceEndpoint {
  readonly address: string
  /** The JSON that was registered with the endpoint, if any. */
  readonly metadata?: unknown
}

const ADD = 0

const stored = values.json(parseEndpoint)

/** The values of the naming recipe. */
export const endpointFormat: ValueFormat<ServiceEndpoint> = {
  decode: stored.decode,
  encode: ({ address, metadata = null }) =>
    JSON.stringify({ Op: ADD, Addr: address, Metadata: metadata }),
}

/** The prefix of a service's keys. Throws TypeError. */
export function servicePrefix(service: string): string {
  if (checkedText(service, 'the name of a service') === '') {
    throw new TypeError('the name of a service must not be empty')
  }
  return `${service}/`
}

function parseEndpoint(json: unknown): ServiceEndpoint {
  // Go ignores the case of field names, so values that people write may say `addr`.
  const fields = new Map(
    Object.entries(json ?? {}).map(([name, field]) => [name.toLowerCase(), field as unknown]),
  )
  const address = fields.get('addr')
  if (typeof address !== 'string' || address === '') throw new TypeError('it has no "Addr"')
  const metadata = fields.get('metadata') ?? undefined
  return metadata === undefined ? { address } : { address, metadata }
}
