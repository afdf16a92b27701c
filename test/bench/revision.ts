import { method } from '../../src/proto/index.ts'
import { connect } from '../harness/store/connect.ts'

const range = method('etcdserverpb.KV', 'Range')

/** The current revision of the server at `endpoint`. */
export async function revisionOf(endpoint: string): Promise<number> {
  const channel = connect(endpoint)
  try {
    const { header } = await channel.unary(range, { key: Buffer.from('revision') })
    return header?.revision ?? 0
  } finally {
    channel.close()
  }
}
