// Causes that lie in a workload's shape, and that a log shows only by their effect.
import { test } from 'tap'
import { ReplicaSet } from '../../../../src/kube/api/generated/apps.ts'
import { Pod, Service } from '../../../../src/kube/api/generated/core.ts'
import { Ingress } from '../../../../src/kube/api/generated/networking.ts'
import { app, ownedBy, READY, why } from './app.ts'
import { stored } from './client.ts'

const CLAIM = { name: 'data', persistentVolumeClaim: { claimName: 'data' } }

void test('why suspects the old pod of a rolling update of keeping the lead', async (t) => {
  const spec = { nodeName: 'n1', containers: [{ name: 'main', image: 'shop/web:1' }] }
  const set = { spec: { selector: {}, template: { metadata: {}, spec } } }
  const old = [
    stored(Pod, 'web-0-a', { spec, status: READY }, ownedBy('ReplicaSet', 'web-0')),
    stored(ReplicaSet, 'web-0', set, ownedBy('Deployment', 'web')),
  ]
  const log = 'INFO Not the leader. Waiting.'
  t.match(await why([...app(), ...old], log), {
    code: 'RolloutBlocked',
    remedy: /not know.*Recreate/,
  })
  t.match(await why(app(), log), { code: 'Crashes' }, 'without an old pod')
})

void test('why reports a claim that no container mounts', async (t) => {
  const more = { volumes: [CLAIM] }
  const container = { volumeMounts: [{ name: 'data', mountPath: '/data' }] }
  t.match(await why(app({ more, status: READY }), ''), { code: 'DataNotOnVolume' })
  t.match(await why(app({ container, more, status: READY }), ''), { verdict: 'healthy' })
})

void test('why recognizes the host names and the resolver of Docker Compose', async (t) => {
  const env = [{ name: 'DB_HOST', value: 'postgres' }]
  const containers = [
    { name: 'main', image: 'shop/web:1', resources: {}, env },
    { name: 'db', image: 'postgres:17', resources: {} },
  ]
  t.match(await why(app({ more: { containers } }), 'Error: could not connect to the database'), {
    summary: /The container db runs in the same pod/,
  })
  const log = '[error] recv() failed while resolving, resolver: 127.0.0.11:53'
  t.match(await why(app(), log), { summary: /only Docker has a resolver/ })
})

void test('why names the missing Job that a pod waits for', async (t) => {
  const log = 'Error from server (NotFound): jobs.batch "migrate" not found'
  t.match(await why(app(), log), { code: 'JobMissing', remedy: /post-install hook/ })
})

void test("why names the fsGroup that opens PostgreSQL's data directory", async (t) => {
  const container = { volumeMounts: [{ name: 'data', mountPath: '/pg' }] }
  const more = { volumes: [CLAIM], securityContext: { fsGroup: 1001 } }
  const log = 'FATAL: data directory "/pg/data" has invalid permissions'
  t.match(await why(app({ container, more }), log), { summary: /fsGroup 1001/ })
})

void test("why chooses among similar Services by the name of an Ingress's port", async (t) => {
  const service = (name: string, portName: string, port: number) =>
    stored(Service, name, { spec: { selector: { app: 'a' }, ports: [{ name: portName, port }] } })
  const defaultBackend = { service: { name: 'nats', port: { name: 'monitoring' } } }
  const objects = [
    stored(Ingress, 'nats', {
      spec: { defaultBackend },
      status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } },
    }),
    service('nats-client', 'client', 4222),
    service('nats-monitoring', 'monitoring', 8222),
  ]
  t.match((await why(objects, '')).summary, 'but nats-monitoring does')
})
