import { deferred, NetworkError, type Network } from '../../base/index.ts'

/** The one call that needs no envelope: its caller knows neither the cluster nor its own id yet. */
export const joinMethod = 'transport/join'

/**
 * Asks whoever answers first at one of `urls` for its cluster, from outside of it: resolves with
 * what that member's `onAsked` says. Rejects with a NetworkError.
 */
export async function askCluster(
  network: Network,
  urls: readonly string[],
  body: Uint8Array,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const up = deferred<void>()
  const text = `no member answers at ${urls.join(', ')}`
  const giveUp = (): void => up.reject(new NetworkError('unreachable', text))
  signal.addEventListener('abort', giveUp, { once: true })
  if (signal.aborted) giveUp()
  const link = network.connect(urls, (state) => {
    if (state === 'up') up.resolve()
    else if (state === 'gone') giveUp()
  })
  try {
    await up.promise
    return await link.call(joinMethod, body, signal)
  } finally {
    // Who asks again and again does so with one signal.
    signal.removeEventListener('abort', giveUp)
    link.close()
  }
}
