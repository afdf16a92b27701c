import { NetworkError, type MemberNetwork } from '../../../base/index.ts'

/**
 * The calls without an envelope, whose caller may not know its cluster or its store yet. One asks
 * for the list of members, and the other for the store's identity.
 */
export const OPEN_CALLS = ['transport/join', 'transport/identity'] as const

export type OpenCall = (typeof OPEN_CALLS)[number]

/**
 * Asks the first member that answers at one of `urls` about its cluster; the caller need not be a
 * member. Resolves with the result of that member's `onAsked`. Rejects with a NetworkError.
 */
export async function askCluster(
  network: MemberNetwork,
  urls: readonly string[],
  method: OpenCall,
  body: Uint8Array,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const up = Promise.withResolvers<void>()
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
    return await link.call(method, body, signal)
  } finally {
    // A caller that retries uses the same signal each time.
    signal.removeEventListener('abort', giveUp)
    link.close()
  }
}
