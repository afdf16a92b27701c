import { assert } from '../../base/index.ts'
import type { Encodable, Method } from '../../proto/index.ts'
import {
  routesOf,
  RpcError,
  wholeReply,
  type CallContext,
  type Reply,
  type Route,
  type ServiceTable,
} from '../../rpc/index.ts'

/**
 * This member's own services as a client of theirs sees them, without a socket: for what is built
 * on top of them. All that stands around a service holds here too, for the caller of `context`.
 * What it refuses comes with its text alone: the code is `Unknown`, as it is in etcd.
 */
export class LocalCalls {
  readonly #routes: ReadonlyMap<string, Route>

  constructor(services: ServiceTable) {
    this.#routes = routesOf(services)
  }

  /** One call; the reply has every field. Rejects with what the service refuses it with. */
  async unary<Req, Res>(
    { path, request: requests, response }: Method<Req, Res>,
    request: Encodable<Req>,
    context: CallContext,
  ): Promise<Res> {
    const route = this.#routes.get(path)
    assert(route?.type === 'unary', `${path} is served here`)
    const whole = requests.decode(requests.encode(request))
    try {
      const reply = (await route.handler(whole, context)) as Reply<Res>
      return response.decode(await wholeReply(response, reply))
    } catch (error) {
      if (!(error instanceof RpcError) || context.aborted) throw error
      throw new RpcError('Unknown', error.message, { cause: error })
    }
  }
}
