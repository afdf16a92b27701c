import type { WatchRequest } from '../../../proto/index.ts'
import type { RpcServiceTable } from '../../../rpc/index.ts'
import type { FailpointName, FailpointRegistry } from './crash-points.ts'
import { inTurn } from './disk-and-network.ts'

/** Wraps the Watch service with failpoints on its requests and responses. */
export function pointedWatches(
  services: RpcServiceTable,
  points: FailpointRegistry,
): RpcServiceTable {
  const { Watch } = services['etcdserverpb.Watch'] ?? {}
  if (Watch === undefined) return services
  return {
    ...services,
    'etcdserverpb.Watch': {
      Watch: (requests, replies, call) => {
        const send = inTurn((reply: () => boolean) => reply())
        const sent = (reply: () => boolean): boolean =>
          send(reply, points.reach('beforeSendWatchResponse')) ?? true
        const pointed = {
          send: (reply: Parameters<typeof replies.send>[0]) => sent(() => replies.send(reply)),
          sendEncoded: (reply: Uint8Array) => sent(() => replies.sendEncoded(reply)),
          drained: async () => {
            await replies.drained()
            await points.reach('beforeMoveVictims')
          },
          get queuedBytes() {
            return replies.queuedBytes
          },
        }
        return Watch(pointedRequests(requests, points), pointed, call)
      },
    },
  }
}

async function* pointedRequests(
  requests: AsyncIterable<WatchRequest>,
  points: FailpointRegistry,
): AsyncGenerator<WatchRequest, void, void> {
  for await (const request of requests) {
    const point = pointOf(request)
    if (point !== undefined) await points.reach(point)
    yield request
  }
}

/** The failpoint for a progress request or for a watch with a start revision, if any. */
function pointOf({ createRequest, progressRequest }: WatchRequest): FailpointName | undefined {
  if (progressRequest !== undefined) return 'beforeProgressIfSync'
  return (createRequest?.startRevision ?? 0) > 0 ? 'beforeSyncWatchers' : undefined
}
