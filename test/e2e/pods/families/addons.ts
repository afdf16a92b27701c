// The add-ons that use addresses, in a cluster with IPv6.
import { readFileSync } from 'node:fs'
import type { IpAddressFamily } from '../../../../src/base/net/addresses.ts'
import { Gateway, HTTPRoute } from '../../../../src/kube/addons/gateway-api/types.ts'
import { HelmChart } from '../../../../src/kube/addons/helm/resources.ts'
import * as core from '../../../../src/kube/api/generated/core.ts'
import { Ingress } from '../../../../src/kube/api/generated/networking.ts'
import { podIpsOf } from '../../../../src/kube/api/objects/pods.ts'
import { runProgram } from '../../../../src/os/index.ts'
import type { HostBuiltTestImage } from '../../../../src/verify/workloads/local-image.ts'
import type { PodCluster } from '../../../harness/index.ts'
import { MAIN, temporaryDir } from '../../../harness/processes.ts'
import { packChart } from '../../addons/helm-chart.ts'
import { addressOf } from '../../addons/load-balancers.ts'
import { PROXY_STAND_IN } from '../../addons/proxy-image.ts'
import { answerAt } from '../../machines/local-nodes.ts'
import { ask as request, outcomeOf } from '../../proxies/running-proxy.ts'
import { ask, IDLE, shell, type PodBox, type PodScenario } from '../pod-box.ts'

const HELM_IMAGE = { name: 'keelson.test/helm:1', programs: { helm: 'helm' } }
const BOTH_FAMILIES = { ipFamilyPolicy: 'RequireDualStack' } as const
const HTTP = [{ name: 'http', port: 80, targetPort: 8080 }]

export const ADDON_IMAGES: readonly HostBuiltTestImage[] = [PROXY_STAND_IN, HELM_IMAGE]

/** An Ingress for a Service, with the namespace's name as its host. */
function createIngress(box: PodBox, name: string): Promise<Ingress> {
  const backend = { service: { name, port: { number: 80 } } }
  const http = { paths: [{ path: '/', pathType: 'Prefix', backend } as const] }
  const rules = [{ host: box.namespace, http }]
  return box.create(Ingress, { metadata: { name }, spec: { rules } })
}

async function checkIngress(box: PodBox, name: string): Promise<void> {
  await createIngress(box, name)
  const host = await box.until('the Ingress has an address', () => {
    return box.get(Ingress, name)?.status.loadBalancer.ingress?.[0]?.ip
  })
  const get = () => outcomeOf(request(80, '/', { host, headers: { host: box.namespace } }))
  await box.until('the Ingress reaches the pod', async () => (await get()) === 'GET /')
}

function withAnyFamily({ kubeconfig }: PodCluster): readonly PodScenario[] {
  return [
    {
      title: 'a local volume moves to the other node',
      async run(box, t) {
        const resources = { requests: { storage: '32Mi' } }
        await box.create(core.PersistentVolumeClaim, {
          metadata: { name: 'data' },
          spec: { accessModes: ['ReadWriteOnce'], resources },
        })
        const withVolume = (script: string) => ({
          containers: [shell(script, { volumeMounts: [{ name: 'data', mountPath: '/data' }] })],
          volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
        })
        const writer = await box.finish('writer', withVolume('echo rows >/data/file'))
        const move = ['volume', 'move', `${box.namespace}/data`, `--kubeconfig=${kubeconfig}`]
        await runProgram([process.execPath, MAIN, ...move])
        const reader = await box.start('reader', withVolume(IDLE))
        t.not(reader.spec.nodeName, writer.spec.nodeName)
        t.equal(await box.sh('reader', 'cat /data/file'), 'rows')
      },
    },
    {
      title: 'kubectl top shows the nodes and a pod',
      async run(box) {
        await box.start('idle')
        const shows = (kind: string, rows: RegExp) => async () =>
          rows.test(await box.kubectl(['top', kind]).catch(String))
        await box.until('it has both nodes', shows('nodes', /node-1 +\d+m[^]*node-2 +\d+m/), 2000)
        await box.until('it has the pod', shows('pods', /idle +\d+m +\d+Mi/), 2000)
      },
    },
    {
      title: 'a HelmChart is installed',
      async run(box, t) {
        const metadata = { namespace: 'kube-system', name: 'keelson-helm' }
        await box.client.create(core.ConfigMap, { metadata, data: { image: HELM_IMAGE.name } })
        const chartContent = readFileSync(await packChart(temporaryDir(t))).toString('base64')
        await box.create(HelmChart, { metadata: { name: 'shop' }, spec: { chartContent } })
        await box.until("the chart's Service exists", () => box.get(core.Service, 'shop'))
      },
    },
  ]
}

const WITH_BOTH_FAMILIES: readonly PodScenario[] = [
  {
    title: 'a load balancer of a dual-stack Service answers at its IPv4 address',
    async run(box, t) {
      await box.server('web')
      const ports = [{ port: 8080 }]
      await box.service('web', { type: 'LoadBalancer', ports, ...BOTH_FAMILIES })
      const ip = await addressOf(box, 'web')
      t.equal(await answerAt(8080, ip), 'web')
      await box.prints('also for a pod', 'web', ask(ip, 8080), 'web')
    },
  },
  {
    title: 'an Ingress and a Gateway reach the pods of an IPv6 Service',
    async run(box) {
      await box.echoServer()
      await box.service('echo', { ipFamilies: ['IPv6'], ports: HTTP })
      await checkIngress(box, 'echo')
      const metadata = { name: 'edge' }
      const listeners = [{ name: 'http', protocol: 'HTTP', port: 8080 }]
      await box.create(Gateway, { metadata, spec: { gatewayClassName: 'keelson', listeners } })
      const rules = [{ backendRefs: [{ name: 'echo', port: 80 }] }]
      await box.create(HTTPRoute, { metadata, spec: { parentRefs: [metadata], rules } })
      const host = await box.until('the Gateway has an address', () => {
        return box.get(Gateway, 'edge')?.status?.addresses?.[0]?.value
      })
      const get = () => outcomeOf(request(8080, '/', { host }))
      await box.until('the Gateway reaches the pod', async () => (await get()) === 'GET /')
    },
  },
  {
    title: 'the mesh carries IPv4, and IPv6 does not bypass a strict pod',
    async run(box, t) {
      const labels = { 'mesh.keelson.io/mode': 'strict' }
      await box.client.patch(core.Namespace, { name: box.namespace }, { metadata: { labels } })
      const optOut = { labels: { 'mesh.keelson.io/inject': 'false' } }
      const [server] = await Promise.all([
        box.server('web'),
        box.echoServer(),
        box.start('outsider', {}, optOut),
      ])
      const { spec } = await box.service('web', BOTH_FAMILIES)
      await box.service('echo', { ports: HTTP })
      await box.event('MeshLimit', /refuse TCP over IPv6/)
      await box.prints('a pod of the mesh is served', 'echo', ask(spec.clusterIP ?? '', 80), 'web')
      t.equal(await box.sh('web', ask('::1', 8080)), 'web', 'the server listens on IPv6')
      const asks = podIpsOf(server).map((ip) => ask(ip, 8080))
      t.equal(await box.sh('outsider', asks.join(';')), 'none\nnone', 'an outsider is refused')
      await checkIngress(box, 'echo')
    },
  },
]

const WITHOUT_IPV4: readonly PodScenario[] = [
  {
    title: 'a load balancer and an Ingress say that they need IPv4',
    async run(box) {
      await box.service('web', { type: 'LoadBalancer', ports: HTTP })
      await createIngress(box, 'web')
      await box.event('SyncLoadBalancerFailed', /only IPv4/)
      await box.event('AddressNotAssigned', /keelson-ingress .* only IPv4/)
    },
  },
]

/** `families` are those of the cluster, the primary one first. */
export function addonScenarios(
  families: readonly IpAddressFamily[],
  cluster: PodCluster,
): readonly PodScenario[] {
  const own = families.includes('IPv4') ? WITH_BOTH_FAMILIES : WITHOUT_IPV4
  return [...own, ...withAnyFamily(cluster)]
}
