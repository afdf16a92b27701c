import { unknownMethod } from '../../answers.ts'
import type { RpcServerOptions } from '../../engine.ts'
import type { RpcBufferBudget } from '../../held-bytes.ts'
import type { InputReadScheduler } from '../../listener/input-read-scheduler.ts'
import type { RpcRoute } from '../../route.ts'
import { RpcError } from '../../status.ts'
import type { HeaderBytesTotal } from './header-budget.ts'
import type { Http2RequestHead } from '../frames/header-block.ts'
import type { RpcRouteOrRefusal } from './server-call.ts'

/** The route of a request that is not gRPC. */
export const noGrpc: RpcRouteOrRefusal = {
  type: 'refused',
  error: new RpcError('Unimplemented', 'no gRPC'),
}

/** What all connections of one server share. */
export interface Http2ServerSharedState {
  readonly routes: ReadonlyMap<string, RpcRoute>
  readonly services: ReadonlySet<string>
  readonly options: RpcServerOptions
  readonly held: RpcBufferBudget
  readonly heads: HeaderBytesTotal
  readonly reads: InputReadScheduler
  /** See `RpcCallContext.isTrusted`. */
  readonly isTrusted?: boolean
  /** Receives the number of bytes that were still queued when a connection closed. */
  readonly onUnread?: ((bytes: number) => void) | undefined
}

/** Finds a request's route, or the error that refuses it. */
export function routeOf(
  head: Http2RequestHead,
  { routes, services }: Http2ServerSharedState,
): RpcRouteOrRefusal {
  const { isGrpc, path, refusal } = head
  if (!isGrpc) return noGrpc
  if (refusal !== undefined) return { type: 'refused', error: refusal }
  return routes.get(path) ?? { type: 'refused', error: unknownMethod(path, services) }
}
