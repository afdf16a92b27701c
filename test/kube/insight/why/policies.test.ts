// A pod can log any address, so its log alone must not lead to a fix that widens a policy.
import { Readable } from 'node:stream'
import { test } from 'tap'
import { explain, explainConnection } from '../../../../src/kube/insight/why/index.ts'
import { Namespace, Pod, Service } from '../../../../src/kube/api/generated/core.ts'
import { EndpointSlice } from '../../../../src/kube/api/generated/discovery.ts'
import { NetworkPolicy } from '../../../../src/kube/api/generated/networking.ts'
import {
  OBSERVATIONS_PARAMETER,
  type PodObservations,
} from '../../../../src/kube/api/observations.ts'
import type { KubeTransport } from '../../../../src/kube/client/transport.ts'
import { READY } from './app.ts'
import { clientOf, NODE, NOW, stored } from './client.ts'

const LOG = 'ERROR fetch of user URL http://db:5432 timed out'
const WEB = { namespace: 'shop', name: 'web' }
const UNKNOWN = /^keelson why does not know the cause/

function readyPod(name: string, ip: string, env: readonly object[] = []) {
  const spec = { nodeName: 'n1', containers: [{ name: 'main', resources: {}, env }] }
  const status = { ...READY, podIP: ip, podIPs: [{ ip }] }
  return stored(Pod, name, { spec, status }, { labels: { app: name } })
}

/** The pod web with these variables, the Service db, and a policy that isolates one of them. */
function cluster(env: readonly object[] = [], direction: 'Ingress' | 'Egress' = 'Ingress') {
  const ports = [{ name: 'sql', port: 5432, targetPort: 5432, protocol: 'TCP' }]
  const targetRef = { kind: 'Pod', namespace: 'shop', name: 'db', uid: 'db' }
  const endpoints = [{ addresses: ['10.1.0.3'], conditions: { ready: true }, targetRef }]
  const podSelector = { matchLabels: { app: direction === 'Ingress' ? 'db' : 'web' } }
  return clientOf([
    readyPod('web', '10.1.0.2', env),
    readyPod('db', '10.1.0.3'),
    stored(Service, 'db', {
      spec: {
        type: 'ClusterIP',
        selector: { app: 'db' },
        ports,
        clusterIP: '10.96.0.5',
        clusterIPs: ['10.96.0.5'],
        ipFamilies: ['IPv4'],
      },
    }),
    stored(
      EndpointSlice,
      'db',
      { addressType: 'IPv4', ports, endpoints },
      { labels: { 'kubernetes.io/service-name': 'db' } },
    ),
    stored(NetworkPolicy, 'lock', { spec: { podSelector, policyTypes: [direction] } }),
    stored(Namespace, 'shop'),
    NODE,
  ])
}

function askAboutWeb(
  client: ReturnType<typeof cluster>,
  log: string,
  seen: Partial<PodObservations> = {},
) {
  const observations = { unanswered: [], lookups: [], refusals: [], containers: [], ...seen }
  const transport: KubeTransport = async ({ path }) => {
    const body = path.includes(OBSERVATIONS_PARAMETER) ? JSON.stringify(observations) : log
    return { status: 200, headers: {}, body: Readable.from([body]) }
  }
  return explain(client, { resource: Pod, ...WEB }, { now: NOW, transport })
}

void test('no fix opens a policy for a server that only a log names', async (t) => {
  for (const [direction, log, code] of [
    ['Ingress', LOG, 'IngressDenied'],
    ['Egress', LOG, 'EgressDenied'],
    ['Egress', 'ERROR dial tcp 10.96.0.5:5432: i/o timeout', 'EgressDenied'],
  ] as const) {
    const report = await askAboutWeb(cluster([], direction), log)
    t.match(report, { code, summary: `The client's log says: ${log}`, remedy: UNKNOWN })
    t.equal(report.fix, undefined)
  }
})

void test('no fix opens a policy for a mere lookup, or for another port than a variable has', async (t) => {
  const lookups = [{ name: 'db', isFound: true }]
  for (const report of [
    await askAboutWeb(cluster(), '', { lookups }),
    await askAboutWeb(cluster([{ name: 'DB_URL', value: 'http://db:9187' }]), LOG),
  ]) {
    t.match(report, { code: 'IngressDenied', remedy: UNKNOWN })
    t.equal(report.fix, undefined)
  }
})

void test('a fix opens a policy for a server that a variable names', async (t) => {
  const client = cluster([{ name: 'DB_HOST', value: 'db.shop' }])
  for (const log of [LOG, 'ERROR dial tcp 10.96.0.5:5432: i/o timeout'])
    t.match(await askAboutWeb(client, log), { fixKind: 'allowIngress' })
})

void test('a fix opens a policy for a connection that the node has seen', async (t) => {
  const unanswered = [{ address: '10.96.0.5', port: 5432 }]
  const lookups = [{ name: 'db', isFound: true }]
  for (const log of [LOG, ''])
    t.match(await askAboutWeb(cluster(), log, { unanswered, lookups }), { fixKind: 'allowIngress' })
})

void test('a fix opens a policy for a connection that the user asks about', async (t) => {
  const to = { type: 'host', name: 'db', port: 5432, protocol: 'TCP' } as const
  t.match(await explainConnection(cluster(), WEB, to, { now: NOW }), { fixKind: 'allowIngress' })
})
