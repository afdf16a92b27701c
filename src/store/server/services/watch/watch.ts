import { aborted } from '../../../../base/index.ts'
import {
  RpcError,
  type BidiHandler,
  type RpcCallContext,
  type ServiceImplementation,
} from '../../../../rpc/index.ts'
import type { WatchRequest, WatchResponse } from '../../../../proto/index.ts'
import { requireLeader } from '../../require-leader.ts'
import {
  ServerWatchStream,
  type WatchServiceHost,
  type WatchServiceOptions,
} from './server-watch-stream.ts'

export type { WatchServiceHost, WatchServiceOptions } from './server-watch-stream.ts'

/** etcd's Watch service. Streams are independent, and share the member's watch hub. */
export function createWatchService(
  member: WatchServiceHost,
  options: WatchServiceOptions,
): ServiceImplementation<'etcdserverpb.Watch'> {
  const watch: BidiHandler<WatchRequest, WatchResponse> = async (requests, replies, call) => {
    const guard = requireLeader(member, options.clock, options.electionMs, call)
    const timed = options.workTimes?.watchReplies(replies) ?? replies
    const stream = new ServerWatchStream(member, options, timed)
    try {
      const ends = [serve(stream, requests, call, options), aborted(call.signal), stream.failed]
      await Promise.race(guard === undefined ? ends : [...ends, guard.lost])
    } catch (error) {
      throw call.signal.aborted ? endOf(call.signal) : error
    } finally {
      guard?.stop()
      stream.close()
    }
  }
  return { Watch: watch }
}

/** Handles the stream's requests. Never resolves, since watches outlive the last request. */
async function serve(
  stream: ServerWatchStream,
  requests: AsyncIterable<WatchRequest>,
  call: RpcCallContext,
  { permit }: WatchServiceOptions,
): Promise<never> {
  for await (const request of requests) {
    // Backpressure: a client that sends without reading is stalled here, instead of buffered.
    await stream.writable()
    const permission = request.createRequest && permit?.(call, request.createRequest)
    stream.handle(request, permission === undefined ? { caller: call } : await permission)
  }
  return new Promise<never>(() => {})
}

/** One shared instance, since a closing connection may end thousands of streams. */
const watchCanceled = new RpcError('Canceled', 'etcdserver: watch canceled', { shared: true })

/** The status of an aborted watch: etcd's text for a cancellation, otherwise the abort's reason. */
function endOf(signal: AbortSignal): RpcError {
  const reason: unknown = signal.reason
  if (reason instanceof RpcError && reason.code !== 'Canceled') return reason
  return watchCanceled
}
