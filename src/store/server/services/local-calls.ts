import { assert } from '../../../base/index.ts'
import type { Encodable, Method } from '../../../proto/index.ts'
import {
  routesOf,
  RpcError,
  wholeReply,
  type RpcCallContext,
  type RpcReply,
  type RpcRoute,
  type RpcServiceTable,
} from '../../../rpc/index.ts'

/**
 * An in-process client of the member's own services, for Lock and Election. Calls pass all
 * interceptors with the credentials in `context`. As in etcd, errors keep their text but get the
 * code `Unknown`.
 */
export class LocalCalls {
  readonly #routes: ReadonlyMap<string, RpcRoute>

  constructor(services: RpcServiceTable) {
    this.#routes = routesOf(services)
  }

  /** Makes a unary call. The reply has every field set. Rejects with the service's error. */
  async unary<Req, Res>(
    { path, request: requests, response }: Method<Req, Res>,
    request: Encodable<Req>,
    context: RpcCallContext,
  ): Promise<Res> {
    const route = this.#routes.get(path)
    assert(route?.type === 'unary', `${path} is served here`)
    const whole = requests.decode(requests.encode(request))
    try {
      const reply = (await route.handler(whole, context)) as RpcReply<Res>
      return response.decode(await wholeReply(response, reply))
    } catch (error) {
      if (!(error instanceof RpcError) || context.aborted) throw error
      throw new RpcError('Unknown', error.message, { cause: error })
    }
  }
}
