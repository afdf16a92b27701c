// What a node tells its peers while it boots and while it shuts down.
import { sleep } from '../../../base/index.ts'
import { EndpointSlice } from '../../api/generated/discovery.ts'
import type { NodeNetworkDeps } from '../host/host-network-drift-monitor.ts'
import { listTables } from '../nft.ts'

const LOOK_MS = 100
/** A slice that no controller keeps must not hold the node's traffic off for good. */
const START_MS_MAX = 60_000
/** The peers need a probe and a change of their rules, and then a check of each address. */
const HAND_OVER_MS = 1500

/**
 * A machine may boot before its Node has missed a heartbeat, and the API then lists its dead pods
 * as ready. A host that lacks the rules of an earlier agent has booted.
 */
export async function noteBoot({ peerHealth }: NodeNetworkDeps): Promise<void> {
  const tables = await listTables().catch(() => [])
  if (!tables.some((name) => name.includes(' keelson-'))) peerHealth.setPresence('starting')
}

/** Ends the presence `starting` when each ready endpoint of this node is true. */
export async function finishStart(
  { informers, peerHealth, clock, signal }: NodeNetworkDeps,
  readyAddresses: () => readonly string[],
): Promise<void> {
  const slices = informers.of(EndpointSlice)
  const hasStale = (): boolean => {
    const ready = new Set(readyAddresses())
    return slices.cache
      .list()
      .flatMap(({ endpoints }) => endpoints ?? [])
      .filter((one) => one.nodeName === peerHealth.ownName && one.targetRef?.kind === 'Pod')
      .some(({ addresses: [ip = ''], conditions }) => conditions.serving && !ready.has(ip))
  }
  const end = clock.now() + START_MS_MAX
  while (peerHealth.presence === 'starting') {
    if (clock.now() < end && hasStale()) await sleep(clock, LOOK_MS, signal)
    else peerHealth.setPresence('trusted')
  }
}

/** Resolves when the peers have had the time to take this node's traffic and addresses. */
export async function leave({ peerHealth, clock }: NodeNetworkDeps): Promise<void> {
  peerHealth.setPresence('leaving')
  await sleep(clock, HAND_OVER_MS)
}
