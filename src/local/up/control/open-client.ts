import { connect, type Client } from '../../../client/index.ts'

/** Creates a client whose calls can try two endpoints within `timeoutMs`. */
export function openClient(endpoints: readonly string[], timeoutMs: number): Client {
  return connect({
    endpoints,
    timeoutMs,
    attemptTimeoutMs: Math.max(timeoutMs / 2, 1),
  })
}
