import { setMaxListeners } from 'node:events'
import { errorText, KeelsonError, NetworkError } from '../../../base/index.ts'
import { SimUploadStream } from './sim-upload-stream.ts'
import type { BreakableSimConnection, SimNetworkFabric, SimListener } from './sim-network-fabric.ts'
import type { SimProcessRun } from '../sim-process-run.ts'

/** A call's destination: a listener, a refused connection, or no response at all. */
export type SimCallDestination = SimListener | 'refused' | 'silent'

interface SimCallRequest {
  readonly method: string
  readonly body: Uint8Array
  readonly signal: AbortSignal
}

interface SimUploadRequest {
  readonly method: string
  readonly chunks: AsyncIterable<Uint8Array>
  readonly signal: AbortSignal
}

interface SimCallCallbacks {
  readonly resolve: (answer: Uint8Array) => void
  readonly reject: (error: unknown) => void
}

/** Sends a call to `target` and waits for the response. */
export function call(
  fabric: SimNetworkFabric,
  caller: SimProcessRun,
  target: SimCallDestination,
  { method, body, signal }: SimCallRequest,
): Promise<Uint8Array> {
  return open(fabric, caller, target, signal, (exchange) => {
    exchange.toCallee(`call ${method}`, body, (handler, calleeSignal) => {
      exchange.answer(handler.onCall(method, body, calleeSignal))
    })
  })
}

/** Streams chunks to `target`, one at a time, and waits for the response. */
export function upload(
  fabric: SimNetworkFabric,
  caller: SimProcessRun,
  target: SimCallDestination,
  { method, chunks, signal }: SimUploadRequest,
): Promise<Uint8Array> {
  return open(fabric, caller, target, signal, (exchange) => {
    const arrived = exchange.stream()
    exchange.toCallee(`upload ${method}`, undefined, (handler, calleeSignal) => {
      exchange.answer(handler.onUpload(method, arrived, calleeSignal))
      exchange.toCaller('ready', undefined, () => pump(exchange, arrived, chunks))
    })
  })
}

/** Sends each chunk only after the receiver has consumed the previous one. */
function pump(
  exchange: SimCallInFlight,
  arrived: SimUploadStream,
  chunks: AsyncIterable<Uint8Array>,
): void {
  const source = chunks[Symbol.asyncIterator]()
  const next = (): void => {
    source.next().then(
      ({ done, value }) => {
        const chunk = done === true ? undefined : value.slice()
        exchange.toCallee('chunk', chunk, () => {
          if (chunk === undefined) arrived.end()
          else arrived.push(chunk, () => exchange.toCaller('taken', undefined, next))
        })
      },
      (error: unknown) => exchange.abandon(error),
    )
  }
  exchange.onEnd(() => void source.return?.())
  next()
}

function open(
  fabric: SimNetworkFabric,
  caller: SimProcessRun,
  target: SimCallDestination,
  signal: AbortSignal,
  begin: (exchange: SimCallInFlight) => void,
): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    if (signal.aborted) return reject(cancelled())
    const outcome = abortable(signal, () => exchange?.abandon(cancelled()), { resolve, reject })
    const exchange = isListener(target)
      ? new SimCallInFlight(fabric, caller, target, outcome)
      : undefined
    if (exchange !== undefined) return begin(exchange)
    const wait = target === 'silent' ? fabric.options.deadLinkMs : 2 * fabric.latency()
    fabric.after(wait, caller, () => outcome.reject(unreachable()))
  })
}

function isListener(target: SimCallDestination): target is SimListener {
  return target !== 'refused' && target !== 'silent'
}

/** Wraps an outcome so that it also rejects when `signal` aborts. */
function abortable(
  signal: AbortSignal,
  aborted: () => void,
  outcome: SimCallCallbacks,
): SimCallCallbacks {
  const onAbort = (): void => {
    aborted()
    outcome.reject(cancelled())
  }
  // Many calls can share one signal.
  setMaxListeners(0, signal)
  signal.addEventListener('abort', onAbort, { once: true })
  return {
    resolve: (answer) => {
      signal.removeEventListener('abort', onAbort)
      outcome.resolve(answer)
    },
    reject: (error) => {
      signal.removeEventListener('abort', onAbort)
      outcome.reject(error)
    },
  }
}

function cancelled(): NetworkError {
  return new NetworkError('cancelled', 'the call was cancelled')
}

function unreachable(): NetworkError {
  return new NetworkError('unreachable', 'the peer cannot be reached')
}

function refusal(error: unknown): NetworkError {
  const peerCode = error instanceof KeelsonError ? error.code : undefined
  const options = peerCode === undefined ? {} : { peerCode }
  return new NetworkError('refused', errorText(error), options)
}

/** One call in flight. Like TCP, it retransmits across a short cut and breaks on a long one. */
class SimCallInFlight implements BreakableSimConnection {
  readonly near: SimProcessRun
  readonly far: SimListener
  silentSince: number | undefined = undefined
  readonly #fabric: SimNetworkFabric
  readonly #outcome: SimCallCallbacks
  readonly #calleeAbort = new AbortController()
  readonly #endings: (() => void)[] = []
  #stream: SimUploadStream | undefined
  #open = true
  #answered = false

  constructor(
    fabric: SimNetworkFabric,
    near: SimProcessRun,
    far: SimListener,
    outcome: SimCallCallbacks,
  ) {
    this.#fabric = fabric
    this.near = near
    this.far = far
    this.#outcome = outcome
    fabric.watch(this)
  }

  /** The chunks as the callee sees them. */
  stream(): SimUploadStream {
    this.#stream = new SimUploadStream()
    return this.#stream
  }

  /** Calls `ending` when the caller's side is over. */
  onEnd(ending: () => void): void {
    if (this.#open) this.#endings.push(ending)
    else ending()
  }

  toCallee(
    what: string,
    bytes: Uint8Array | undefined,
    arrive: (handler: SimListener['handler'], signal: AbortSignal) => void,
  ): void {
    this.#hop(this.near, this.far.life, what, bytes, () => {
      if (this.far.open) arrive(this.far.handler, this.#calleeAbort.signal)
    })
  }

  toCaller(what: string, bytes: Uint8Array | undefined, arrive: () => void): void {
    this.#hop(this.far.life, this.near, what, bytes, arrive)
  }

  /** Sends the callee's response or error back to the caller. */
  answer(pending: Promise<Uint8Array>): void {
    pending.then(
      (answer) => {
        this.#answered = true
        const copy = answer.slice()
        this.toCaller('answer', copy, () => this.#end(() => this.#outcome.resolve(copy)))
      },
      (error: unknown) => {
        this.#answered = true
        const refused = refusal(error)
        this.toCaller('refusal', undefined, () => this.#end(() => this.#outcome.reject(refused)))
      },
    )
  }

  /** Fails the call for the caller, and cancels it at the callee. */
  abandon(error: unknown): void {
    this.#end(() => this.#outcome.reject(error))
  }

  broken(): void {
    this.abandon(unreachable())
  }

  orphaned(): void {
    this.#end(() => undefined)
  }

  #end(settle: () => void): void {
    if (!this.#open) return
    this.#open = false
    this.#fabric.unwatch(this)
    if (!this.#answered) {
      this.#fabric.after(this.#fabric.latency(), this.far.life, () => {
        this.#calleeAbort.abort(cancelled())
        this.#stream?.fail(unreachable())
      })
    }
    if (this.near.alive) for (const ending of this.#endings) ending()
    settle()
  }

  #hop(
    from: SimProcessRun,
    to: SimProcessRun,
    what: string,
    bytes: Uint8Array | undefined,
    arrive: () => void,
  ): void {
    const fabric = this.#fabric
    if (!this.#open || !from.alive) return
    fabric.note(from, to, what, bytes)
    const lost = fabric.chance(fabric.weather.lossRate) ? fabric.options.retransmitMs : 0
    const travel = (milliseconds: number): void => {
      fabric.after(milliseconds, undefined, () => {
        if (!this.#open) return
        const { topology } = fabric
        const blocked = topology.blocks(this.near.name, this.far.life.name)
        if (blocked || !topology.reaches(from.name, to.name)) {
          return travel(fabric.options.retransmitMs)
        }
        to.run(() => {
          if (this.#open) arrive()
        })
      })
    }
    travel(fabric.latency() + lost)
  }
}
