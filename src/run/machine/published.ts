// What a member tells the cluster about itself, and what a machine reads before it joins.
import { errorText, sleep, ThrottledLog, type Log } from '../../base/index.ts'
import { ConfigMap, Node } from '../../kube/api/generated/core.ts'
import { CLUSTER_INFO } from '../../kube/api/objects/bootstrap-token.ts'
import type { ApiAccess } from '../../kube/client/access.ts'
import { hasStatus, type KubeClient } from '../../kube/client/kube-client.ts'
import { realClock } from '../../os/index.ts'
import { commandClient } from './discovery.ts'
import type { MemberRecord } from './machine-dir.ts'
import { rangesOf } from './member-flags.ts'
import type { Ranges } from './ranges.ts'

/** The ConfigMap with the keys `pods` and `services`. Tokens may read it. */
export const RANGES = { namespace: CLUSTER_INFO.namespace, name: 'keelson-ranges' } as const

/** kubectl shows this label as the node's role. A node may not set it itself. */
export const MEMBER_LABEL = 'node-role.kubernetes.io/control-plane'

const RETRY_MS = 500
/** The API server and the Node usually appear within this many tries. */
const QUIET_TRIES = 60

/** Stores the ranges with which this member runs. */
export async function publishRanges(client: KubeClient, record: MemberRecord): Promise<void> {
  const data = { ...rangesOf(record.serverFlags) }
  await client.apply(ConfigMap, { metadata: RANGES, data }, 'keelson')
}

/** Undefined for a cluster that does not publish them, such as one of Keelson 0.2. */
export async function readRanges(access: ApiAccess): Promise<Ranges | undefined> {
  const stored = await commandClient(access)
    .get(ConfigMap, RANGES)
    .catch((error: unknown) => {
      if (!hasStatus(error, 403)) throw error
    })
  const { pods, services } = stored?.data ?? {}
  return pods === undefined || services === undefined ? undefined : { pods, services }
}

/** Publishes the ranges and the node's role, as soon as the API and the Node exist. */
export async function announce(access: ApiAccess, record: MemberRecord, log: Log): Promise<void> {
  const client = commandClient(access)
  const notes = new ThrottledLog(realClock, log)
  for (let tries = 1; ; tries++) {
    await sleep(realClock, RETRY_MS)
    try {
      await publishRanges(client, record)
      const labels = { [MEMBER_LABEL]: '' }
      return void (await client.patch(Node, { name: record.name }, { metadata: { labels } }))
    } catch (error) {
      if (tries > QUIET_TRIES) notes.warn("cannot set the node's role", { error: errorText(error) })
    }
  }
}
