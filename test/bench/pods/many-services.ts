import { Service } from '../../../src/kube/api/generated/core.ts'
import { EndpointSlice } from '../../../src/kube/api/generated/discovery.ts'
import type { KubeClient } from '../../../src/kube/client/kube-client.ts'
import type { ClusterBench } from '../cluster/compare.ts'
import type { Progress } from '../compare.ts'
import type { Contender } from '../../harness/store/contender.ts'
import type { Figures } from '../figures.ts'
import { KEYS } from '../load/loads.ts'
import { repeat } from '../timing.ts'
import { untilQuiet } from '../../harness/usage.ts'
import { startPodCluster, type PodCluster } from '../../harness/pods/pod-cluster.ts'
import { answer, IMAGE, inTurn, PORT, serveValue } from './timings.ts'

const SERVICES = 5000
const SAMPLES_PER_ROUND = 5
const IN_FLIGHT = 16
const POLL_MS = 10
const namespace = 'default'

/** `npm run bench -- --services`. */
export const MANY_SERVICES: ClusterBench = {
  method:
    'One real node. Each Service has two endpoints. The endpoint of one more Service changes ' +
    'from one pod to another, until its node port gives the new answer. kube-proxy uses nftables.',
  cases: ['endpoint to rule, one Service', 'endpoint to rule, 5,000 Services'].map((name) => {
    return { name, members: 1, keys: KEYS, marks: { p50: { on: 'ratio', must: 1 } } }
  }),
  measure,
}

async function measure(
  etcd: Contender | undefined,
  rounds: number,
  progress: Progress,
): Promise<readonly Figures[]> {
  progress('starting')
  const cluster = await startPodCluster({
    upstreamApiOn: etcd,
    agents: etcd === undefined ? 'keelson' : 'upstream',
    nodes: 1,
    images: [{ name: IMAGE }],
    serviceRange: '10.0.0.0/16',
  })
  try {
    const change = await serveInTurn(cluster)
    const sample = (): Promise<Figures> => inTurn('change', rounds * SAMPLES_PER_ROUND, change)
    const few = await sample()
    progress(`creating ${SERVICES} Services`)
    await repeat(SERVICES, IN_FLIGHT, async (at) => {
      const ips = [1, 2].map(
        (last) => `10.244.${128 + (at % 100)}.${2 * Math.floor(at / 100) + last}`,
      )
      await addService(cluster.world.client, `service-${at}`, 'ClusterIP', ips)
    })
    // The proxy has all Services once it has applied a later change.
    await change()
    await untilQuiet(await cluster.pids())
    progress('changing an endpoint')
    return [few, await sample()]
  } finally {
    await cluster.stop()
  }
}

/** Starts two pods. The result points a Service at the other, and waits for its answer. */
async function serveInTurn(cluster: PodCluster): Promise<() => Promise<void>> {
  const { client } = cluster.world
  const name = 'measured'
  let [now, other] = await Promise.all([serveValue(cluster, 'a'), serveValue(cluster, 'b')])
  const { spec } = await addService(client, name, 'NodePort', [now.status.podIP ?? ''])
  const untilServed = (): Promise<void> =>
    answer(cluster, now.status.hostIP, spec.ports?.[0]?.nodePort, now.metadata.name, POLL_MS)
  await untilServed()
  return async () => {
    ;[now, other] = [other, now]
    const endpoints = [{ addresses: [now.status.podIP] }]
    await client.patch(EndpointSlice, { namespace, name }, { endpoints })
    await untilServed()
  }
}

async function addService(
  client: KubeClient,
  name: string,
  type: 'ClusterIP' | 'NodePort',
  ips: readonly string[],
): Promise<Service> {
  const ports = [{ port: PORT }]
  const service = await client.create(Service, {
    metadata: { namespace, name },
    spec: { type, ports },
  })
  await client.create(EndpointSlice, {
    metadata: { namespace, name, labels: { 'kubernetes.io/service-name': name } },
    addressType: 'IPv4',
    ports,
    endpoints: ips.map((ip) => ({ addresses: [ip] })),
  })
  return service
}
