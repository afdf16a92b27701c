import type { Refusal } from '../../protocol/index.ts'
import { disconnected, statusError } from './failure.ts'

const EXCERPT_LENGTH = 300

/** Sends a request to the console's server. Throws `CallError` unless the status is a success. */
export async function send(path: string, init: RequestInit = {}): Promise<Response> {
  const response = await fetch(path, init).catch(() => {
    init.signal?.throwIfAborted()
    throw disconnected()
  })
  if (!response.ok) throw statusError(response.status, messageIn(await response.text()))
  return response
}

/** The console's refusals and Kubernetes' Status objects both have a `message`. */
function messageIn(body: string): string {
  try {
    return (JSON.parse(body) as Refusal).message
  } catch {
    return body.slice(0, EXCERPT_LENGTH)
  }
}
