import { test } from 'tap'
import type { Container, Service } from '../../../../src/kube/api/generated/core.ts'
import type { Draft } from '../../../../src/kube/api/objects/resource.ts'
import { InformerCache } from '../../../../src/kube/client/cache/informer-cache.ts'
import { amountsOf } from '../../../../src/kube/api/objects/requests.ts'
import { fieldValue, resourceValue } from '../../../../src/kube/node/config/downward.ts'
import { environmentOf } from '../../../../src/kube/node/config/environment.ts'
import { expand } from '../../../../src/kube/node/config/expansion.ts'
import { serviceVariables } from '../../../../src/kube/node/config/service-links.ts'
import { containerOf, podOf } from './fixtures.ts'

void test("a downward API fieldRef resolves to the pod's field, label or annotation", async (t) => {
  const annotations = { z: 'a "b"\n\\', a: 'é\u0001\u00a0' }
  const pod = podOf({}, { labels: { app: 'web' }, annotations })
  const cases = {
    'metadata.name': 'web',
    'spec.nodeName': 'node-1',
    'status.podIP': '',
    "metadata.labels['app']": 'web',
    "metadata.labels['constructor']": '',
    'metadata.annotations': 'a="é\\x01\\u00a0"\nz="a \\"b\\"\\n\\\\"',
  }
  for (const [path, value] of Object.entries(cases)) t.equal(fieldValue(pod, path), value, path)
  t.throws(() => fieldValue(pod, 'spec.priority'), /unsupported fieldPath/)
})

void test("a resourceFieldRef rounds up, and a missing limit falls back to the pod's or node's", async (t) => {
  const main = containerOf({ resources: { requests: { cpu: '250m' }, limits: { cpu: '1250m' } } })
  const pod = podOf({ containers: [main], initContainers: [containerOf({ name: 'init' })] })
  const allocatable = amountsOf({ cpu: '4', memory: '2Gi' })
  const cases = [
    [{ resource: 'limits.cpu', divisor: '0' }, '2'],
    [{ resource: 'requests.cpu', divisor: '1m' }, '250'],
    [{ resource: 'requests.memory', divisor: '0' }, '0'],
    [{ resource: 'limits.memory', divisor: '1Mi' }, '2048'],
    [{ resource: 'limits.cpu', divisor: '1', containerName: 'init' }, '4'],
  ] as const
  for (const [selector, value] of cases) {
    t.equal(resourceValue(pod, main, selector, allocatable), value, JSON.stringify(selector))
  }
  const limited = podOf({ resources: { limits: { memory: '1Mi' } } })
  t.equal(resourceValue(limited, main, cases[3][0], allocatable), '1')
})

void test('$(VAR) references expand only once, and unknown or escaped ones stay literal', async (t) => {
  const variables = new Map(Object.entries({ A: 'a', REF: '$(A)', EMPTY: '', MONEY: '$&' }))
  const cases = {
    '$(A)-$(A)$(EMPTY)': 'a-a',
    '$(REF) $(MONEY)': '$(A) $&',
    '$$(A) $$$(A) $$': '$(A) $a $',
    '$(B) $() $A ${A} $': '$(B) $() $A ${A} $',
    '$(A$(A)) $(B$$)': '$(A$(A)) $(B$$)',
    '$(A) $(A $$': 'a $(A $',
  }
  for (const [text, result] of Object.entries(cases)) t.equal(expand(text, variables), result, text)
})

function variablesOf(fields: Draft<Container>): Record<string, string> {
  const inputs = {
    data: {
      ConfigMap: new Map([['settings', { a: '1', b: '$(a)' }]]),
      Secret: new Map([['keys', { b: btoa('secret'), zero: btoa('a\0b'), raw: '/w==' }]]),
    },
    services: new Map([['DB_PORT', '5432']]),
    allocatable: new Map(),
  }
  return Object.fromEntries(environmentOf(podOf(), containerOf(fields), inputs))
}

void test("a container's env overrides envFrom, which overrides Service variables", async (t) => {
  const envFrom = [
    { configMapRef: { name: 'settings' } },
    { configMapRef: { name: 'settings' }, prefix: '1 p.' },
    { secretRef: { name: 'absent', optional: true } },
  ]
  const env = [
    { name: 'early', value: '$(a) $(DB_PORT) $(late)' },
    { name: 'late', valueFrom: { secretKeyRef: { name: 'keys', key: 'b' } } },
    { name: 'a', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
    { name: 'b', valueFrom: { configMapKeyRef: { name: 'settings', key: 'x', optional: true } } },
    { name: 'DB_PORT' },
  ]
  t.strictSame(variablesOf({ envFrom, env }), {
    a: 'web',
    b: '$(a)',
    '1 p.a': '1',
    '1 p.b': '$(a)',
    early: '1 5432 $(late)',
    late: 'secret',
    DB_PORT: '',
  })
})

void test("a missing or invalid env source fails with the kubelet's error message", async (t) => {
  const cases = [
    [{ configMapKeyRef: { name: 'keys', key: 'b' } }, 'configmap "keys" not found'],
    [{ secretKeyRef: { name: 'x', key: 'b' } }, 'secret "x" not found'],
    [
      { secretKeyRef: { name: 'keys', key: 'toString' } },
      "couldn't find key toString in Secret shop/keys",
    ],
    [{ secretKeyRef: { name: 'keys', key: 'zero' } }, 'variable V contains a null byte'],
    [{ secretKeyRef: { name: 'keys', key: 'raw' } }, 'key raw of a Secret is not valid UTF-8'],
    [{ fileKeyRef: { key: 'b' } }, 'fileKeyRef is not supported'],
  ] as const
  for (const [valueFrom, message] of cases) {
    t.throws(() => variablesOf({ env: [{ name: 'V', valueFrom }] }), { message })
  }
})

void test("a pod gets environment variables for the API server and its namespace's Services", async (t) => {
  const cache = new InformerCache<Service>()
  const add = (namespace: string, name: string, clusterIP: string, port: object): unknown =>
    cache.set({ metadata: { namespace, name }, spec: { clusterIP, ports: [port] } } as never)
  add('default', 'kubernetes', '10.0.0.1', { port: 443, protocol: 'TCP' })
  add('default', 'other', '10.0.0.2', { port: 80, protocol: 'TCP' })
  add('shop', 'headless', 'None', { port: 80, protocol: 'TCP' })
  add('shop', 'my-db', '10.0.0.3', { name: 'a-b', port: 53, protocol: 'UDP' })
  const all = [...serviceVariables(podOf(), cache)].map((entry) => entry.join('='))
  t.strictSame(
    all.filter((line) => !line.startsWith('KUBERNETES_')),
    [
      'MY_DB_SERVICE_HOST=10.0.0.3',
      'MY_DB_SERVICE_PORT=53',
      'MY_DB_SERVICE_PORT_A_B=53',
      'MY_DB_PORT=udp://10.0.0.3:53',
      'MY_DB_PORT_53_UDP=udp://10.0.0.3:53',
      'MY_DB_PORT_53_UDP_PROTO=udp',
      'MY_DB_PORT_53_UDP_PORT=53',
      'MY_DB_PORT_53_UDP_ADDR=10.0.0.3',
    ],
  )
  const unlinked = serviceVariables(podOf({ enableServiceLinks: false }), cache)
  t.equal(unlinked.get('KUBERNETES_SERVICE_HOST'), '10.0.0.1')
  t.notOk(unlinked.has('MY_DB_PORT'))
})
