import { Fifo } from '../base/index.ts'
import { RpcError } from './status.ts'

/** Calls aborted per event loop turn. This many take a few milliseconds. */
const CALLS_A_TURN = 200

/**
 * The usual abort reason. It is shared because capturing a stack per call would dominate the cost.
 */
export const callerGone = new RpcError('Canceled', 'context canceled', { shared: true })

interface AbortableCall {
  abort(reason: RpcError): void
}

const waiting = new Fifo<{ readonly call: AbortableCall; readonly reason: RpcError }>()
let left = CALLS_A_TURN

/**
 * Aborts a call's handler, at once or in a later turn if this turn's quota is used up. One lost
 * connection can end thousands of calls, and aborting them together would block the event loop.
 */
export function abortPaced(call: AbortableCall, reason: RpcError): void {
  if (left === CALLS_A_TURN) setImmediate(abortMore)
  if (left === 0) return waiting.push({ call, reason })
  left -= 1
  call.abort(reason)
}

function abortMore(): void {
  left = CALLS_A_TURN
  while (left > 0 && waiting.length > 0) {
    const next = waiting.shift()
    if (next !== undefined) abortPaced(next.call, next.reason)
  }
}
