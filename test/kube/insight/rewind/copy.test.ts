import { test } from 'tap'
import { renamed } from '../../../../src/kube/insight/rewind/restored-past.ts'

function copyOf(apiVersion: string, kind: string, spec: object, annotations = {}) {
  const object = { apiVersion, kind, metadata: { namespace: 'shop', name: 'a', annotations }, spec }
  return JSON.parse(JSON.stringify(renamed(object as never, 'shop', 'drill')))
}

void test("a namespace's copy runs no job, and takes no host or address", async (t) => {
  for (const kind of ['CronJob', 'Job']) t.equal(copyOf('batch/v1', kind, {}).spec.suspend, true)
  const service = copyOf('v1', 'Service', { externalIPs: ['10.0.0.1'], loadBalancerIP: '10.0.0.2' })
  t.same(service.spec, { ports: [] })

  const rules = [{ host: 'shop.test' }]
  const ingress = copyOf(
    'networking.k8s.io/v1',
    'Ingress',
    { rules },
    { 'kubernetes.io/ingress.class': 'nginx' },
  )
  t.same(ingress.spec, { rules, ingressClassName: 'restored-copy' })
  t.same(ingress.metadata.annotations, {
    'keelson.io/activate': '{"spec":{"ingressClassName":"nginx"}}',
  })

  const parentRefs = [{ name: 'shared', namespace: 'edge' }]
  const route = copyOf('gateway.networking.k8s.io/v1', 'HTTPRoute', { parentRefs })
  t.same(route.spec, {})
  t.same(JSON.parse(route.metadata.annotations['keelson.io/activate']), { spec: { parentRefs } })
})
