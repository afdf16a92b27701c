import { Fifo } from '../base/index.ts'
import { RpcError } from './status.ts'

/** What so many handlers do when their callers are gone takes a few milliseconds. */
const CALLS_A_TURN = 200

/** The usual reason; one for all, since a stack for each would cost more than all the rest. */
export const callerGone = new RpcError('Canceled', 'context canceled', { shared: true })

interface AbortableCall {
  abort(reason: RpcError): void
}

const waiting = new Fifo<{ readonly call: AbortableCall; readonly reason: RpcError }>()
let left = CALLS_A_TURN

/**
 * Tells a call's handler that nobody waits for it any more: at once, or in a later turn of the
 * event loop where they are many. With one lost connection go thousands of calls, and everybody
 * else would wait until the last handler has ended.
 */
export function tellGone(call: AbortableCall, reason: RpcError): void {
  if (left === CALLS_A_TURN) setImmediate(tellMore)
  if (left === 0) return waiting.push({ call, reason })
  left -= 1
  call.abort(reason)
}

function tellMore(): void {
  left = CALLS_A_TURN
  while (left > 0 && waiting.length > 0) {
    const next = waiting.shift()
    if (next !== undefined) tellGone(next.call, next.reason)
  }
}
