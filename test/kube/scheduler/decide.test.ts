import { test } from 'tap'
import { seededRandom } from '../../../src/base/index.ts'
import { Node, Pod } from '../../../src/kube/api/generated/core.ts'
import type { KubeObject } from '../../../src/kube/api/objects/resource.ts'
import { queryOf } from '../../../src/kube/scheduler/core/affinity-terms.ts'
import { SchedulerCache } from '../../../src/kube/scheduler/core/scheduler-cache.ts'
import { decide } from '../../../src/kube/scheduler/core/decide.ts'
import { ago, viewWith } from '../controllers/plan-fixtures.ts'
import { CASES } from './cases.ts'
import { HOST, node, pod } from './objects.ts'

function decisionOn(objects: readonly KubeObject[], incoming: Pod, seed = 1) {
  const view = viewWith(objects)
  const cluster = new SchedulerCache()
  for (const one of view.list(Pod)) {
    if (one.spec.nodeName) cluster.place(one, one.spec.nodeName)
    else cluster.nominate(one, one.status.nominatedNodeName ?? '')
  }
  for (const one of view.list(Node)) cluster.setNode(one)
  const attempt = {
    info: cluster.describe(incoming),
    nodes: cluster.nodes(),
    cluster,
    expectedNode: incoming.status.nominatedNodeName,
    reservations: new Map(),
    allocating: new Map(),
    view,
  }
  return decide(attempt, seededRandom(seed))
}

/** The node, the victims or the whole message. Several seeds show all nodes that tie. */
function outcomeOf(objects: readonly KubeObject[], incoming: Pod): string {
  const outcomes = [1, 2, 3, 4, 5, 6, 7, 8].map((seed) => {
    const decision = decisionOn(objects, incoming, seed)
    if (!('message' in decision)) return decision.name
    const victims = decision.victims.map((victim) => victim.pod.metadata.name).join(' ')
    return victims ? `preempt ${victims} on ${decision.nominatedNode}` : decision.message
  })
  return [...new Set(outcomes)].sort().join(' ')
}

const nominated = (one: Pod, name: string): Pod => ({ ...one, status: { nominatedNodeName: name } })

for (const [topic, cases] of Object.entries(CASES)) {
  test(`the scheduler decides as kube-scheduler does on ${topic}`, (t) => {
    for (const [name, objects, options, expected] of cases) {
      const outcome = outcomeOf(objects, pod('new', options))
      t.equal(
        /^0\/\d+ nodes are available: (.*?)\.( |$)/.exec(outcome)?.[1] ?? outcome,
        expected,
        name,
      )
    }
    t.end()
  })
}

test("the scheduler's unschedulable message also says why preemption does not help", (t) => {
  const cluster = [
    node('n1'),
    node('n2', { unschedulable: true }),
    pod('a', { cpu: '2', nodeName: 'n1' }),
  ]
  const start =
    '0/2 nodes are available: 1 Insufficient cpu, 1 node(s) were unschedulable. ' +
    'no new claims to deallocate, preemption:'
  t.equal(
    outcomeOf(cluster, pod('new', { cpu: '1' })),
    `${start} 0/2 nodes are available: 1 No preemption victims found for incoming pod, 1 Preemption is not helpful for scheduling.`,
  )
  t.equal(
    outcomeOf(cluster, pod('new', { cpu: '1', preemptionPolicy: 'Never' })),
    `${start} not eligible due to preemptionPolicy=Never.`,
  )
  t.end()
})

test("a nominated pod's reserved resources can be taken only by higher-priority pods", (t) => {
  const cluster = [node('n1'), nominated(pod('waiting', { cpu: '2', priority: 5 }), 'n1')]
  t.match(outcomeOf(cluster, pod('equal', { cpu: '1', priority: 5 })), '1 Insufficient cpu')
  t.equal(outcomeOf(cluster, pod('higher', { cpu: '1', priority: 6 })), 'n1')
  t.end()
})

test('a pod does not preempt again while its victims terminate', (t) => {
  const victim = pod('victim', { cpu: '2', nodeName: 'n1' })
  const terminating: Pod = {
    ...victim,
    metadata: { ...victim.metadata, deletionTimestamp: ago(0) },
    status: {
      conditions: [{ type: 'DisruptionTarget', status: 'True', reason: 'PreemptionByScheduler' }],
    },
  }
  const cluster = [node('n1'), node('n2'), terminating, pod('b', { cpu: '2', nodeName: 'n2' })]
  t.match(decisionOn(cluster, nominated(pod('new', { cpu: '2', priority: 9 }), 'n1')), {
    message: /preemption: not eligible due to a terminating pod on the nominated node\.$/,
    nominatedNode: 'n1',
    victims: { length: 0 },
  })
  t.end()
})

test("the scheduler's per-node totals are exact again after a huge pod is removed", (t) => {
  const cluster = new SchedulerCache()
  cluster.setNode(node('n1'))
  cluster.place(pod('small', { cpu: '1m' }), 'n1')
  cluster.place(pod('huge', { cpu: '1E' }), 'n1')
  cluster.forget('huge-uid')
  t.equal(cluster.nodes()[0]?.used.get('cpu'), 1)
  t.end()
})

test("the scheduler's affinity index finds exactly the nodes that have matching pods", (t) => {
  const labelSelector = { matchLabels: { app: 'web' } }
  const avoiding = (term: object) => {
    const terms = [{ topologyKey: HOST, labelSelector, ...term }]
    return {
      affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } },
    }
  }
  const web = pod('web', { labels: { app: 'web' } })
  const pods = [
    web,
    pod('elsewhere', { namespace: 'other', labels: { app: 'web' } }),
    pod('avoids', avoiding({})),
    pod('avoids-elsewhere', { namespace: 'other', ...avoiding({}) }),
    pod('avoids-by-name', { namespace: 'other', ...avoiding({ namespaces: ['default'] }) }),
    pod('avoids-anywhere', { namespace: 'other', ...avoiding({ namespaceSelector: {} }) }),
  ]
  const cluster = new SchedulerCache()
  for (const one of pods) {
    cluster.setNode(node(one.metadata.name))
    cluster.place(one, one.metadata.name)
  }
  const query = queryOf([{ topologyKey: HOST, labelSelector }], web, viewWith([]))
  const found = () =>
    [cluster.nodesWith(query), cluster.nodesWithTermsAbout(web)].map((nodes) => {
      return nodes
        .map(({ name }) => name)
        .sort()
        .join(' ')
    })
  t.same(found(), ['web', 'avoids avoids-anywhere avoids-by-name'])
  cluster.place({ ...web, metadata: { ...web.metadata, labels: { app: 'db' } } }, 'web')
  for (const one of pods.slice(2, 5)) cluster.forget(one.metadata.uid)
  t.same(found(), ['', 'avoids-anywhere'])
  t.end()
})
