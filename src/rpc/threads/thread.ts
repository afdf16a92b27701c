import { Worker } from 'node:worker_threads'
import { deferred, errorText, NetworkError, type Deferred } from '../../base/index.ts'
import type { ServerOptions, Traffic } from '../engine.ts'
import { longAnswerMs } from '../limits.ts'
import type { ReadTurns } from '../listener/read-turns.ts'
import type { Route } from '../route.ts'
import { RpcError } from '../status.ts'
import { batchBytes } from './batch.ts'
import { Dispatcher } from './dispatcher.ts'
import { Outbox } from './outbox.ts'
import type { ListenReport, Order, Report, ThreadSetup } from './setup.ts'

const PROGRAM = new URL('./main.js', import.meta.url)

/** A thread is terminated if it has not closed this long after its grace period. */
const CLOSE_MARGIN_MS = 1000

const NO_TRAFFIC: Traffic = { sent: 0, received: 0 }

/** The member's handle on one connection thread. */
export class ConnectionThread {
  readonly #worker: Worker
  #dispatcher: Dispatcher | undefined
  readonly #listens = new Map<number, Deferred<string>>()
  readonly #closed = deferred<void>()
  /** Pending traffic requests, in order. */
  readonly #asked: Deferred<Traffic>[] = []
  readonly #onDeath: (error: RpcError) => void
  #onAcceptorEvent: ServerOptions['onAcceptorEvent']
  #lastId = 0
  #closing = false

  /**
   * Starts the thread, which takes about 0.1 s. It does not keep the process alive until `serve`.
   * `onDeath` is called if it ends unexpectedly. `reads` is shared by the threads of one server.
   */
  constructor(onDeath: (error: RpcError) => void, reads: ReadTurns<ArrayBuffer>) {
    this.#onDeath = onDeath
    this.#worker = new Worker(PROGRAM)
    this.#worker.unref()
    this.#worker.on('message', (message: ArrayBuffer | Report) => {
      if (!(message instanceof ArrayBuffer)) this.#reported(message)
      else if (this.#dispatcher !== undefined) {
        reads.read(this.#dispatcher, message, batchBytes(message))
      }
    })
    this.#worker.on('error', (error) => this.#died(error))
    this.#worker.on('exit', (code) => this.#died(new Error(`it exited with ${code}`)))
  }

  /** Must be called once, before the other methods. */
  serve(
    setup: ThreadSetup,
    routes: readonly Route[],
    onAcceptorEvent?: ServerOptions['onAcceptorEvent'],
  ): void {
    this.#onAcceptorEvent = onAcceptorEvent
    this.#dispatcher = new Dispatcher(routes, new Outbox(this.#worker))
    this.#worker.ref()
    this.#tell(setup)
  }

  /** See `RpcServer.listen`. */
  listen(url: string): Promise<string> {
    const id = (this.#lastId += 1)
    const listening = deferred<string>()
    this.#listens.set(id, listening)
    this.#tell({ type: 'listen', id, url })
    return listening.promise
  }

  /** See `RpcServer.traffic`. A thread that has ended reports zero. */
  traffic(): Promise<Traffic> {
    if (this.#closing) return Promise.resolve(NO_TRAFFIC)
    const asked = deferred<Traffic>()
    this.#asked.push(asked)
    this.#tell({ type: 'traffic' })
    return asked.promise
  }

  /** See `RpcServer.close`. */
  async close(graceMs: number): Promise<void> {
    this.#closing = true
    this.#tell({ type: 'close', graceMs })
    const lastMs = graceMs === 0 ? 0 : Math.max(graceMs, longAnswerMs)
    const cut = setTimeout(() => this.#closed.resolve(), lastMs + CLOSE_MARGIN_MS)
    await this.#closed.promise
    clearTimeout(cut)
    this.#dispatcher?.close()
    await this.#worker.terminate()
  }

  #tell(message: ThreadSetup | Order): void {
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- no window
    this.#worker.postMessage(message)
  }

  #reported(report: Report): void {
    if (report.type === 'closed') this.#closed.resolve()
    else if (report.type === 'traffic') this.#asked.shift()?.resolve(report.traffic)
    else if (report.type === 'acceptor') this.#onAcceptorEvent?.(report.event)
    else this.#listened(report)
  }

  #listened(report: ListenReport): void {
    const listening = this.#listens.get(report.id)
    this.#listens.delete(report.id)
    if (report.type === 'listening') return listening?.resolve(report.url)
    const { code, text } = report
    const invalid = code === 'InvalidArgument'
    listening?.reject(invalid ? new RpcError(code, text) : new NetworkError(code, text))
  }

  #died(cause: unknown): void {
    this.#closed.resolve()
    for (const asked of this.#asked.splice(0)) asked.resolve(NO_TRAFFIC)
    if (this.#closing) return
    this.#closing = true
    this.#dispatcher?.close()
    const text = `a client connection thread ended: ${errorText(cause)}`
    const error = new RpcError('Internal', text, { cause })
    for (const listening of this.#listens.values()) listening.reject(error)
    this.#onDeath(error)
  }
}
