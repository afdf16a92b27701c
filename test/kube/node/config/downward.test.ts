import t from 'tap'
import { amountsOf } from '../../../../src/kube/api/objects/requests.ts'
import { fieldValue, resourceValue } from '../../../../src/kube/node/config/downward.ts'
import { containerOf, podOf } from './fixtures.ts'

void t.test('a fieldRef reads the pod', async (t) => {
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

void t.test('a resourceFieldRef rounds up, and falls back for a missing limit', async (t) => {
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
