import type { KubeTransport } from '../../../client/transport.ts'

/**
 * A transport that dials on its first request, and whose unanswered requests end with `signal`.
 * A write to a member that is down would otherwise hold up the plan that moves its replicas.
 */
export function endingWith(signal: AbortSignal, dial: () => KubeTransport): KubeTransport {
  let transport: KubeTransport | undefined
  return async (request) => {
    signal.throwIfAborted()
    const send = (transport ??= dial())
    // Not AbortSignal.any: a response that has begun must outlive `signal`.
    const own = new AbortController()
    request.signal.addEventListener('abort', () => own.abort(request.signal.reason), { once: true })
    return new Promise((resolve, reject) => {
      const end = (): void => {
        own.abort()
        reject(new Error('the cluster is unreachable'))
      }
      signal.addEventListener('abort', end)
      void send({ ...request, signal: own.signal })
        .then(resolve, reject)
        .finally(() => signal.removeEventListener('abort', end))
    })
  }
}
