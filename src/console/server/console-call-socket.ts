import type { WebSocket } from 'ws'
import type { Clock } from '../../base/index.ts'
import {
  SIGNED_OUT,
  type ConsoleCallFailure,
  type ConsoleServerMessage,
} from '../protocol/index.ts'
import { CallError, failureOf } from './call.ts'
import { dispatch } from './dispatch.ts'
import { fieldsOf } from './http/messages.ts'
import { ConsoleServerCall } from './console-server-call.ts'
import type { OpenConsoleSession } from './session/console-sessions.ts'

/** How many calls may be under way on one socket. */
export const CALLS_MAX = 256
const PROTOCOL_ERROR = 1002

/**
 * The calls on one WebSocket of a session. Each call has at most one frame that is not yet with the
 * kernel, so a slow page slows the calls' sources and fills no buffer.
 */
export class ConsoleCallSocket {
  readonly #socket: WebSocket
  readonly #session: OpenConsoleSession
  readonly #clock: Clock
  readonly #calls = new Map<number, ConsoleServerCall>()
  #refusalsUnsent = 0

  constructor(socket: WebSocket, session: OpenConsoleSession, clock: Clock) {
    this.#socket = socket
    this.#session = session
    this.#clock = clock
  }

  /** Serves until the socket closes or the session ends. */
  serve(): void {
    const { signal } = this.#session
    const signOut = (): void => this.#close(SIGNED_OUT)
    signal.addEventListener('abort', signOut)
    this.#socket.on('message', (message: Buffer) => this.#receive(message))
    this.#socket.once('close', () => {
      signal.removeEventListener('abort', signOut)
      this.#close()
    })
    void this.#send({ type: 'welcome' })
  }

  #close(code?: number): void {
    this.#socket.close(code)
    for (const call of this.#calls.values()) call.abort()
  }

  #receive(message: Buffer): void {
    // Frames keep arriving until the page has answered the close.
    if (this.#socket.readyState !== this.#socket.OPEN) return
    const { type, id, call: name, params, input } = fieldsOf(String(message))
    if (typeof id !== 'number') return this.#close(PROTOCOL_ERROR)
    const call = this.#calls.get(id)
    if (type === 'input') call?.addInput(input, message.length)
    else if (type === 'cancel') call?.abort()
    else if (type !== 'start' || typeof name !== 'string' || call !== undefined) {
      this.#close(PROTOCOL_ERROR)
    } else if (this.#calls.size >= CALLS_MAX) void this.#refuse(id)
    else void this.#run(id, name, params)
  }

  async #run(id: number, name: string, params: unknown): Promise<void> {
    const call = new ConsoleServerCall()
    const { signal } = call
    this.#calls.set(id, call)
    let failure: ConsoleCallFailure | undefined
    try {
      const context = { signal, clock: this.#clock, inputs: call.inputs() }
      for await (const item of dispatch(this.#session, name, params, context)) {
        if (signal.aborted) break
        await this.#send({ type: 'item', id, item })
      }
    } catch (error) {
      if (!signal.aborted) failure = failureOf(error)
    }
    if (signal.reason instanceof CallError) failure = failureOf(signal.reason)
    call.abort()
    await this.#send({ type: 'end', id, failure })
    this.#calls.delete(id)
  }

  /** Reads nothing meanwhile, or a page that does not read could fill the buffer with refusals. */
  async #refuse(id: number): Promise<void> {
    const message = `more than ${CALLS_MAX} calls are under way`
    if (this.#refusalsUnsent++ === 0) this.#socket.pause()
    await this.#send({ type: 'end', id, failure: { code: 'unavailable', message } })
    if (--this.#refusalsUnsent === 0) this.#socket.resume()
  }

  /** Resolves when the frame is with the kernel, or the socket has closed. */
  #send(frame: ConsoleServerMessage): Promise<void> {
    const text = JSON.stringify(frame)
    return new Promise((resolve) => this.#socket.send(text, () => resolve()))
  }
}
