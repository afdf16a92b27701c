// What the server tells the other machines, through Keelson's API.
import { retry } from '../../base/index.ts'
import { ConfigMap } from '../../kube/api/generated/core.ts'
import { NODES_GROUP } from '../../kube/api/objects/credentials/signing-requests.ts'
import type { KubeClient } from '../../kube/client/kube-client.ts'
import { realClock } from '../../os/index.ts'
import { allowRenewals, letRead } from '../init-and-join/token-objects.ts'
import type { ClusterWideTakeoverDecisions } from './journal.ts'
import { apiOwner } from './node-access.ts'

const AT = { namespace: 'kube-system', name: 'keelson-takeover' } as const
const POLL_MS = 250

/** Lets the nodes get certificates, and only then tells them that they may move. */
export async function publishHandover(
  client: KubeClient,
  handover: ClusterWideTakeoverDecisions,
): Promise<void> {
  await allowRenewals(client)
  await letRead(client, AT, { kind: 'Group', name: NODES_GROUP }, ConfigMap, AT.name)
  const data = { handover: JSON.stringify(handover) }
  await client.apply(ConfigMap, { metadata: AT, data }, 'keelson-takeover')
}

/** Waits without a limit, since the user may start the server's takeover at any time. */
export function awaitHandover(client: KubeClient): Promise<ClusterWideTakeoverDecisions> {
  const attempt = async (): Promise<ClusterWideTakeoverDecisions> => {
    // The old API would log each refused request.
    if ((await apiOwner(client)) !== 'keelson') throw new Error('the API is not that of Keelson')
    return JSON.parse(
      (await client.get(ConfigMap, AT))?.data?.['handover'] ?? '',
    ) as ClusterWideTakeoverDecisions
  }
  return retry({ clock: realClock }, { attempt, pause: POLL_MS })
}
