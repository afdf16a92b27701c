import type { Socket } from 'node:net'
import type { LogFields } from '../../../base/index.ts'

/** The child's descriptor of the socket pair that carries its calls to the member's store. */
export const STORE_FD = 3

/** What a member asks of its control plane or its console. */
export interface MemberChildCalls<Setup = object> {
  /** Resolves when the child takes connections. */
  start(setup: Setup): Promise<void>
  /** Passes on a connection that arrived at the listener with this index. */
  accept(listener: number, socket: Socket): void
  /** Its answer shows that the child is not frozen. */
  ping(): void
}

/** The levels of a `Log`. */
export type LogLevel = 'debug' | 'info' | 'warn' | 'error'

/** From the child to its member. */
export type MemberChildReport =
  | { readonly type: 'failed'; readonly cause: string }
  | {
      readonly type: 'log'
      readonly level: LogLevel
      readonly message: string
      readonly fields: LogFields
    }
