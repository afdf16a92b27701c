import type { Client, RequestOptions } from '../../../client/index.ts'
import { method } from '../../../proto/index.ts'

const rangeMethod = method('etcdserverpb.KV', 'Range')
/** Plain text, since kine passes it to an SQL database. */
const ANY_KEY = Buffer.from('health')

/** Reads a cluster's id, in hexadecimal, and its current revision. */
export async function lookAt(
  client: Client,
  options: RequestOptions = {},
): Promise<{ readonly source: string; readonly revision: number }> {
  const { header } = await client.call(rangeMethod, { key: ANY_KEY }, { ...options, kind: 'read' })
  return { source: (header?.clusterId ?? 0n).toString(16), revision: header?.revision ?? 0 }
}
