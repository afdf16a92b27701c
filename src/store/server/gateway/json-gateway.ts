import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import {
  RpcBufferBudget,
  routesOf,
  RpcError,
  unknownMethod,
  type RpcRoute,
  type RpcServiceTable,
} from '../../../rpc/index.ts'
import { HttpCall } from './http-call.ts'
import { ReplyWriter } from './reply-writer.ts'
import { REST_PATHS } from './rest-paths.ts'
import { runCall, type GatewayReplyWriter } from './run-call.ts'
import { WebSocketGateway } from './socket-gateway.ts'

/** The memory limit for all incomplete requests and unread responses. */
const HELD_BYTES_MAX = 256 * 1024 * 1024

export interface JsonGatewayOptions {
  /** Larger messages are refused, as over gRPC. */
  readonly messageBytesMax: number
  readonly heldBytesMax?: number
}

/**
 * etcd's JSON gateway: every method as an HTTP POST and as a websocket. It calls the same handlers
 * and interceptors as gRPC.
 */
export class JsonGateway {
  readonly #routes: ReadonlyMap<string, RpcRoute>
  readonly #services: ReadonlySet<string>
  readonly #held: RpcBufferBudget
  readonly #messageBytesMax: number
  readonly #sockets: WebSocketGateway

  constructor(services: RpcServiceTable, options: JsonGatewayOptions) {
    const { heldBytesMax = HELD_BYTES_MAX, messageBytesMax } = options
    this.#held = new RpcBufferBudget(heldBytesMax)
    this.#routes = routesOf(services)
    this.#services = new Set(Object.keys(services))
    this.#messageBytesMax = messageBytesMax
    this.#sockets = new WebSocketGateway(2 * messageBytesMax)
  }

  /** Serves a request for `path`, which begins with `/v3/`. */
  async answer(path: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const carrier = new ReplyWriter(response)
    try {
      const route = this.#routeOf(path)
      if (request.method !== 'POST') throw new RpcError('Unimplemented', 'Method Not Allowed')
      carrier.streams = route.method.responseStream
      const call = new HttpCall(request)
      response.once('close', () => call.abort())
      // If the response is complete but unread, an abort must drop it to free its memory.
      call.signal.addEventListener('abort', () => response.writableEnded && response.destroy())
      const body = request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>
      await this.#run(route, body, call, carrier)
      carrier.end()
    } catch (error) {
      carrier.refuse(error)
    }
  }

  /** Upgrades a connection to a websocket, and serves one call on it. */
  upgrade(path: string, request: IncomingMessage, socket: Duplex, head: Buffer): void {
    this.#sockets.accept(request, socket, head, async (body, call, carrier) => {
      await this.#run(this.#routeOf(path), body, call, carrier)
    })
  }

  async #run(
    route: RpcRoute,
    body: AsyncIterable<Buffer>,
    call: HttpCall,
    carrier: GatewayReplyWriter,
  ): Promise<void> {
    const text = 'the gateway is out of buffer space, and this request was stalled the longest'
    const holding = this.#held.open(() => call.abort(new RpcError('ResourceExhausted', text)))
    call.signal.addEventListener('abort', () => holding.close())
    const options = { messageBytesMax: this.#messageBytesMax, holding }
    await runCall(route, body, options, call, carrier)
  }

  #routeOf(path: string): RpcRoute {
    const method = REST_PATHS.get(path)
    if (method === undefined) throw new RpcError('NotFound', 'Not Found')
    const route = this.#routes.get(method.path)
    if (route === undefined) throw unknownMethod(method.path, this.#services)
    return route
  }
}
