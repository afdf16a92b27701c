import { join } from 'node:path'
import type { Test } from 'tap'
import { Secret } from '../../../src/kube/api/generated/core.ts'
import { ApiClient } from '../../../src/kube/client/api-client.ts'
import { httpTransport } from '../../../src/kube/client/http/http-transport.ts'
import { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { loadKubeconfig } from '../../../src/kube/client/kubeconfig/index.ts'
import { realClock } from '../../../src/os/index.ts'
import type { PodCluster } from '../../bench/index.ts'
import { openBox } from './run-scenarios.ts'

export const NODE_RIGHTS = "a node's kubeconfig reads only the Secrets of that node's pods"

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
  const file = join(cluster.dir, 'machines', 'node-1', 'kubeconfig')
  // The file names the API's address in the nodes' network.
  const access = { ...(await loadKubeconfig({ file, env: {} })), url: cluster.access.url }
  const transport = httpTransport(access)
  const node = new KubeClient(new ApiClient({ transport, clock: realClock, name: 'test' }))
  t.has(await node.get(Secret, { namespace, name: 'node-1' }), { data: { key: btoa('node-1') } })
  await t.rejects(node.get(Secret, { namespace, name: 'node-2' }), /no relationship found/)
  await t.rejects(node.list(Secret, { namespace }), /is forbidden/)
}
