import type { Metadata } from '@grpc/grpc-js'
import type { PeerCertificate } from 'node:tls'
import { commonNameIn } from '../tls/common-name.ts'
import type { RpcCallContext } from '../handler.ts'
import { RpcError } from '../status.ts'
import { plainMetadata } from './metadata.ts'

/** The members common to the four kinds of grpc-js server call. */
export interface GrpcJsServerCall {
  readonly metadata: Metadata
  getPeer(): string
  getAuthContext(): { readonly sslPeerCertificate?: PeerCertificate | undefined }
  getDeadline(): Date | number
  once(event: 'cancelled', listener: () => void): unknown
}

/** One call's context, from its first byte to its status. */
export class GrpcJsCallContext implements RpcCallContext {
  // Read eagerly, because the address is unavailable once the connection has closed.
  readonly peer: string
  readonly commonName: string | undefined
  readonly #call: GrpcJsServerCall
  readonly #aborter = new AbortController()
  #metadata: ReadonlyMap<string, string> | undefined
  #ended = false

  constructor(call: GrpcJsServerCall) {
    this.#call = call
    this.peer = call.getPeer()
    const { sslPeerCertificate } = call.getAuthContext()
    this.commonName = sslPeerCertificate && commonNameIn(sslPeerCertificate)
    call.once('cancelled', () => this.#cancelled())
  }

  get aborted(): boolean {
    return this.#aborter.signal.aborted
  }

  get signal(): AbortSignal {
    return this.#aborter.signal
  }

  get metadata(): ReadonlyMap<string, string> {
    this.#metadata ??= plainMetadata(this.#call.metadata)
    return this.#metadata
  }

  get ended(): boolean {
    return this.#ended
  }

  /** Marks the call ended. Returns true only the first time. */
  end(): boolean {
    const first = !this.#ended
    this.#ended = true
    return first
  }

  /** Aborts the handler's signal. */
  abort(reason: RpcError): void {
    this.#aborter.abort(reason)
  }

  // grpc-js emits `cancelled` after a successful call too.
  #cancelled(): void {
    if (!this.end()) return
    // The library's timer and the date round differently, so the timer can fire 1 ms early.
    const late = Number(this.#call.getDeadline()) <= Date.now() + 1
    this.abort(
      late
        ? new RpcError('DeadlineExceeded', 'context deadline exceeded')
        : new RpcError('Canceled', 'context canceled'),
    )
  }
}
