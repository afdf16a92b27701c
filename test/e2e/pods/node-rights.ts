import { join } from 'node:path'
import type { Test } from 'tap'
import { Secret } from '../../../src/kube/api/generated/core.ts'
import { ApiClient } from '../../../src/kube/client/api-client.ts'
import { httpTransport } from '../../../src/kube/client/http/http-transport.ts'
import { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { realClock } from '../../../src/os/index.ts'
import { FILES, readPair } from '../../../src/machines/layout/machine-dir.ts'
import type { PodCluster } from '../../harness/index.ts'
import { openBox } from './run-scenarios.ts'

export const NODE_RIGHTS = "a node's certificate reads only the Secrets of that node's pods"

/** Calls the API with the certificate that `keelson up` gave the agent of `node-1`. */
export async function checkNodeRights(t: Test, cluster: PodCluster): Promise<void> {
  const box = await openBox(t, 'node-rights', cluster)
  const { namespace } = box
  const start = async (name: string): Promise<void> => {
    await box.create(Secret, { metadata: { name }, stringData: { key: name } })
    const volumes = [{ name: 'secret', secret: { secretName: name } }]
    await box.start(name, { nodeName: name, volumes })
  }
  await Promise.all(['node-1', 'node-2'].map(start))
  const pair = await readPair(join(cluster.dir, 'machines', 'node-1', FILES.client))
  if (pair === undefined) throw new Error('node-1 has no certificate')
  const transport = httpTransport({ ...cluster.access, credentials: { get: async () => pair } })
  const node = new KubeClient(new ApiClient({ transport, clock: realClock, name: 'test' }))
  t.has(await node.get(Secret, { namespace, name: 'node-1' }), { data: { key: btoa('node-1') } })
  await t.rejects(node.get(Secret, { namespace, name: 'node-2' }), /no relationship found/)
  await t.rejects(node.list(Secret, { namespace }), /is forbidden/)
}
