import { connect, createServer, type Server, type Socket } from 'node:net'
import { bindTcp, pipeBothWays } from '../../rpc/index.ts'
import { errorText, type Clock, type Log } from '../../base/index.ts'

/** A TCP address. */
export interface GatewayTcpAddress {
  readonly host: string
  readonly port: number
}

/** Optional behaviour of a {@link TcpGateway}. */
export interface TcpGatewayOptions {
  /** Backends of a lower rank are tried first. */
  readonly rankOf?: (place: GatewayTcpAddress) => number
  /** A connection waits for this before it is forwarded. */
  readonly admit?: (socket: Socket) => Promise<void>
}

/** Connect timeout, after which the next backend is tried. */
const DIAL_MS = 5_000

/** A round-robin TCP proxy. A backend that cannot be reached is tried last for a while. */
export class TcpGateway {
  readonly #server: Server
  readonly #places: readonly GatewayTcpAddress[]
  readonly #retryMs: number
  readonly #clock: Clock
  readonly #log: Log
  readonly #rankOf: (place: GatewayTcpAddress) => number
  readonly #admit: TcpGatewayOptions['admit']
  /** When each failed backend returns to the rotation. */
  readonly #backAt = new Map<GatewayTcpAddress, number>()
  #turn = 0

  /** `retryMs`: how long a failed backend is tried last. */
  constructor(
    places: readonly GatewayTcpAddress[],
    retryMs: number,
    clock: Clock,
    log: Log,
    { rankOf = () => 0, admit }: TcpGatewayOptions = {},
  ) {
    this.#places = places
    this.#retryMs = retryMs
    this.#clock = clock
    this.#log = log
    this.#rankOf = rankOf
    this.#admit = admit
    this.#server = createServer({ noDelay: true }, (near) => void this.serve(near))
  }

  /** Resolves with the port. */
  listen({ host, port }: GatewayTcpAddress): Promise<number> {
    return bindTcp(this.#server, host, port)
  }

  /** Stops accepting connections. Open connections continue. */
  close(): void {
    this.#server.close()
  }

  /** Forwards a connection, which may come from another listener. */
  async serve(near: Socket): Promise<void> {
    near.on('error', () => {})
    await this.#admit?.(near)
    for (const place of this.#inTurn()) {
      try {
        const far = await dial(place)
        this.#backAt.delete(place)
        // When either socket closes, the other is closed too.
        return void pipeBothWays(near, far)
      } catch (error) {
        this.#backAt.set(place, this.#clock.now() + this.#retryMs)
        this.#log.warn('deactivated endpoint', { ...place, error: errorText(error) })
      }
    }
    near.destroy()
  }

  /** The backends in the order to try them, recently failed ones last. */
  #inTurn(): readonly GatewayTcpAddress[] {
    const now = this.#clock.now()
    const first = this.#turn++ % this.#places.length
    const turned = [...this.#places.slice(first), ...this.#places.slice(0, first)]
    const isAway = (place: GatewayTcpAddress): boolean =>
      (this.#backAt.get(place) ?? -Infinity) > now
    const rankOf = (place: GatewayTcpAddress): number =>
      isAway(place) ? Infinity : this.#rankOf(place)
    const ranked = turned.map((place) => ({ place, rank: rankOf(place) }))
    return ranked.toSorted((a, b) => (a.rank < b.rank ? -1 : 1)).map(({ place }) => place)
  }
}

function dial(place: GatewayTcpAddress): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ ...place, noDelay: true })
    socket.setTimeout(DIAL_MS, () => socket.destroy(new Error('connect timed out')))
    socket.once('error', reject)
    socket.once('connect', () => {
      socket.setTimeout(0)
      resolve(socket)
    })
  })
}
