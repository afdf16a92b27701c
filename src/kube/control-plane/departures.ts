import { sleep } from '../../base/index.ts'
import type { Client } from '../../client/index.ts'
import type { LeaseHolderGoneNotifier } from '../client/leader-election-lease.ts'
import type { KubeClientDeps } from '../client/deps.ts'

/** Holds the member whose control plane was last reported gone. It is outside of all objects. */
const KEY = '/keelson/control-plane-gone'
const RETRY_MS = 500

/**
 * The name in Leases of a member's control plane. Its ending promises that all writes are fenced,
 * so that the Leases may be taken at any time.
 */
export function fencedHolder(host: string, member: string): string {
  return `${host}_${member}_fenced`
}

/** A test for the name of a member's fenced control plane, on whichever host. */
export function isHolderOn(member: string): (holder: string) => boolean {
  return (holder) => holder.endsWith(fencedHolder('', member))
}

/** Tells all control planes to take the Leases of a member. A false report is safe. */
export async function reportGone(store: Client, member: string): Promise<void> {
  await store.put(KEY, member)
}

/** Follows the reports until the signal aborts. After a missed one, the Lease has to expire. */
export function followDepartures(
  store: Client,
  { clock, signal }: Pick<KubeClientDeps, 'clock' | 'signal'>,
): LeaseHolderGoneNotifier {
  const listeners: Parameters<LeaseHolderGoneNotifier['onGone']>[0][] = []
  const follow = async (): Promise<void> => {
    for await (const message of store.watch(KEY, { signal })) {
      for (const { kv } of message.type === 'events' ? message.events : []) {
        for (const listener of listeners) listener(isHolderOn(kv.valueText))
      }
    }
  }
  void (async () => {
    while (!signal.aborted) {
      // The watch cache logs what is wrong with the store.
      await follow().catch(() => undefined)
      await sleep(clock, RETRY_MS, signal).catch(() => undefined)
    }
  })()
  return { onGone: (listener) => void listeners.push(listener) }
}
