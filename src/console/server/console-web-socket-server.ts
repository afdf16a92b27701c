import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import type { WebSocket, WebSocketServer } from 'ws'
import type { Clock } from '../../base/index.ts'
import { loadPackage } from '../../base/packages/index.ts'
import { FRAME_BYTES_MAX, SIGNED_OUT } from '../protocol/index.ts'
import { ConsoleCallSocket } from './console-call-socket.ts'
import { fieldsOf } from './http/messages.ts'
import type { OpenConsoleSession, ConsoleSessions } from './session/console-sessions.ts'

const HELLO_MS = 10_000
/** All that a client may send before it has shown a session's token. */
const HELLO_BYTES_MAX = 4096
const SESSION_SOCKETS_MAX = 32
const TRY_AGAIN_LATER = 1013

/** Accepts WebSockets, and serves calls on those whose first frame names a session. */
export class ConsoleWebSocketServer {
  readonly #sessions: ConsoleSessions
  readonly #clock: Clock
  readonly #server: WebSocketServer
  readonly #counts = new WeakMap<OpenConsoleSession, number>()

  constructor(sessions: ConsoleSessions, clock: Clock) {
    this.#sessions = sessions
    this.#clock = clock
    // Browsers send no pings, and the answers to a client that does not read would pile up.
    const limits = { maxPayload: FRAME_BYTES_MAX, autoPong: false }
    const { WebSocketServer } = loadPackage('ws')
    this.#server = new WebSocketServer({ noServer: true, clientTracking: false, ...limits })
  }

  accept(request: IncomingMessage, connection: Duplex, head: Buffer): void {
    this.#server.handleUpgrade(request, connection, head, (socket) => {
      const timer = this.#clock.after(HELLO_MS, () => socket.terminate())
      let bytes = 0
      const count = (chunk: Buffer): void => {
        bytes += chunk.length
        if (bytes > HELLO_BYTES_MAX) socket.terminate()
      }
      connection.on('data', count)
      socket.on('error', () => {}).once('close', () => timer.cancel())
      socket.once('message', (hello: Buffer) => {
        const { type, token } = fieldsOf(String(hello))
        const isHello = type === 'hello' && typeof token === 'string'
        const session = isHello ? this.#sessions.find(token) : undefined
        if (session === undefined) return socket.close(SIGNED_OUT)
        timer.cancel()
        // The chunk of the hello is still counted, and calls may follow in it.
        bytes = -Infinity
        connection.off('data', count)
        this.#serve(socket, session)
      })
    })
  }

  #serve(socket: WebSocket, session: OpenConsoleSession): void {
    const count = (change: number): number => {
      const sum = (this.#counts.get(session) ?? 0) + change
      this.#counts.set(session, sum)
      return sum
    }
    socket.once('close', () => count(-1))
    if (count(1) > SESSION_SOCKETS_MAX) socket.close(TRY_AGAIN_LATER)
    else new ConsoleCallSocket(socket, session, this.#clock).serve()
  }
}
