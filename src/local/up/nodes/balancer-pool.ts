import { createHash } from 'node:crypto'
import { resolve } from 'node:path'
import { ConfigMap } from '../../../kube/api/generated/core.ts'
import { CLOUD_SETTINGS, LOOPBACK_BALANCER_PREFIX } from '../../../kube/api/objects/cloud.ts'
import type { KubeClient } from '../../../kube/client/kube-client.ts'

/**
 * Gives the cloud provider a pool on the host's loopback, unless it has settings. The pool depends
 * on the cluster's directory, so that two clusters of one host seldom share addresses.
 */
export async function provideBalancerPool(client: KubeClient, dir: string): Promise<void> {
  if ((await client.get(ConfigMap, CLOUD_SETTINGS)) !== undefined) return
  const subnet = createHash('sha256').update(resolve(dir)).digest().readUInt8(0)
  const data = { addresses: `${LOOPBACK_BALANCER_PREFIX}${subnet}.0/24` }
  // Unlike a create, an apply needs the right to only this name.
  await client.apply(ConfigMap, { metadata: CLOUD_SETTINGS, data }, 'keelson-up')
}
