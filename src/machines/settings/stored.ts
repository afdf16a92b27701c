// The settings of a cluster in its store. Many accounts may write ConfigMaps, and these settings
// say where the backups and their keys go. So only a version that a member has signed counts.
import { ConfigMap } from '../../kube/api/generated/core.ts'
import { SETTINGS } from '../../kube/api/objects/revocations.ts'
import { hasStatus, type KubeClient } from '../../kube/client/kube-client.ts'
import { realClock } from '../../os/index.ts'
import { signed, verified } from '../certificates/order.ts'
import { newest, type ClusterSettings, type CachedClusterSettings } from './cluster-values.ts'

/** Members that publish at the same time take turns. */
const CONFLICTS_MAX = 5

/** The version in the ConfigMap, if one of the CAs in `ca` has signed it. */
export function settingsIn(stored: ConfigMap | undefined, ca: string): ClusterSettings | undefined {
  return verified(ca, 'settings', stored?.data?.['settings'])
}

/**
 * Stores a member's pending changes, and resolves with the cluster's settings. It also puts back a
 * version that was deleted or forged, or whose CA has been replaced. `check` may refuse a new one.
 */
export async function publishSettings(
  client: KubeClient,
  {
    dir,
    ca,
    known,
  }: { readonly dir: string; readonly ca: string; readonly known: CachedClusterSettings },
  check?: (wanted: ClusterSettings) => Promise<void>,
): Promise<ClusterSettings> {
  for (let conflicts = 0; ; conflicts++) {
    const stored = await client.get(ConfigMap, SETTINGS)
    const published = settingsIn(stored, ca)
    const wanted = newest(known, published, realClock.wallTime())
    if (wanted === published || wanted.changedAt === 0) return wanted
    await check?.(wanted)
    const data = { settings: await signed(dir, 'settings', wanted) }
    if (verified(ca, 'settings', data.settings) === undefined) {
      throw new Error(
        'cannot sign the settings: ' +
          "this member's CA key does not match the cluster's CA certificate",
      )
    }
    try {
      if (stored === undefined) await client.create(ConfigMap, { metadata: SETTINGS, data })
      else await client.update(ConfigMap, { ...stored, data })
      return wanted
    } catch (error) {
      if (!hasStatus(error, 409) || conflicts === CONFLICTS_MAX) throw error
    }
  }
}
