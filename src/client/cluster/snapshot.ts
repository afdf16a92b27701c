import { errorText } from '../../base/index.ts'
import { method, type SnapshotResponse } from '../../proto/index.ts'
import { RpcError, type RpcCallOptions } from '../../rpc/calls/index.ts'
import type { RetryingCaller, RequestOptions } from '../calls/retrying-caller.ts'
import { ClientError } from '../error.ts'
import { judge } from '../calls/verdict.ts'

const statusMethod = method('etcdserverpb.Maintenance', 'Status')
const snapshotMethod = method('etcdserverpb.Maintenance', 'Snapshot')

/** The next bytes of a snapshot file, and the number of database bytes that remain. */
export type SnapshotPiece = Pick<SnapshotResponse, 'blob' | 'remainingBytes' | 'version'>

/**
 * Streams one member's state as an etcd snapshot file. The last piece is the SHA-256 of all others.
 * `timeoutMs` limits only the search for a responsive member, not the transfer.
 */
export async function* callSnapshot(
  caller: RetryingCaller,
  options: RequestOptions,
): AsyncGenerator<SnapshotPiece, void, void> {
  const plan = { ...options, name: 'the snapshot', kind: 'read' } as const
  const { call, channel } = await caller.run(plan, async (answering, timed) => {
    await answering.unary(statusMethod, {}, timed)
    return { channel: answering, call: withoutDeadline(timed) }
  })
  const stream = channel.stream(snapshotMethod, call)
  stream.send({})
  stream.end()
  try {
    yield* stream
  } catch (error) {
    if (!(error instanceof RpcError)) throw error
    const ways = { cause: error, status: error.code }
    if (judge(error) === 'refused') throw new ClientError('refused', error.message, ways)
    const text = `the snapshot was interrupted: ${errorText(error)}`
    throw new ClientError(options.signal?.aborted === true ? 'canceled' : 'unavailable', text, ways)
  }
}

function withoutDeadline({ metadata, signal }: RpcCallOptions): RpcCallOptions {
  return {
    ...(metadata === undefined ? {} : { metadata }),
    ...(signal === undefined ? {} : { signal }),
  }
}
