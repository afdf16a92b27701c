import type { NetworkErrorCode } from '../../base/index.ts'
import type { ServerOptions, Traffic } from '../engine.ts'
import type { AcceptorEvent } from '../tls/options.ts'

/** The first message to a connection thread. */
export interface ThreadSetup {
  /** The paths of the member's routes, in their order. */
  readonly paths: readonly string[]
  readonly services: readonly string[]
  readonly options: Omit<ServerOptions, 'onHttp1' | 'onAcceptorEvent'>
  /** Connections that speak HTTP/1 are handed over, not refused. */
  readonly http1: boolean
}

/** A control message from the member's thread. */
export type Order =
  | { readonly type: 'listen'; readonly id: number; readonly url: string }
  | { readonly type: 'close'; readonly graceMs: number }
  | { readonly type: 'traffic' }

/** The result of the `listen` order with the same id. */
export type ListenReport =
  | { readonly type: 'listening'; readonly id: number; readonly url: string }
  | {
      readonly type: 'notListening'
      readonly id: number
      readonly code: NetworkErrorCode | 'InvalidArgument'
      readonly text: string
    }

/** A control message from a connection thread. */
export type Report =
  | ListenReport
  | { readonly type: 'closed' }
  | { readonly type: 'traffic'; readonly traffic: Traffic }
  | { readonly type: 'acceptor'; readonly event: AcceptorEvent }
