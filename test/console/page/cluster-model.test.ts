import { test } from 'tap'
import { matching } from '../../../src/console/page/cluster/model/collections.ts'
import * as events from '../../../src/console/page/cluster/model/events.ts'
import * as facts from '../../../src/console/page/cluster/model/facts.ts'
import {
  selectorText,
  type ConsoleWorkload,
} from '../../../src/console/page/cluster/model/kinds.ts'
import { nodeStatus, requestedBy } from '../../../src/console/page/cluster/model/node-status.ts'
import { ownerGraph } from '../../../src/console/page/cluster/model/owner-graph.ts'
import { podStatus } from '../../../src/console/page/cluster/model/pod-status.ts'
import { ownedKindsOf, ownerKindsOf } from '../../../src/console/page/cluster/model/relatives.ts'
import type { WorkloadDependents } from '../../../src/console/page/cluster/model/revisions.ts'
import { notableFirst, rolloutOf } from '../../../src/console/page/cluster/model/rollout.ts'
import { hintOf, routeOf } from '../../../src/console/page/cluster/model/service-route.ts'
import { mostUrgent } from '../../../src/console/page/cluster/model/status.ts'
import { anyKindSheet } from '../../../src/console/page/cluster/sheets/any-kind.ts'
import { sheetOf } from '../../../src/console/page/cluster/sheets/index.ts'
import { DaemonSet, Deployment } from '../../../src/kube/api/generated/apps.ts'
import { ReplicaSet, StatefulSet } from '../../../src/kube/api/generated/apps.ts'
import { CronJob, Job } from '../../../src/kube/api/generated/batch.ts'
import { Event, Node, Pod, Secret, Service } from '../../../src/kube/api/generated/core.ts'
import { EndpointSlice } from '../../../src/kube/api/generated/discovery.ts'
import { controllerReference } from '../../../src/kube/api/objects/owners.ts'
import type { Draft, KubeObject, Resource } from '../../../src/kube/api/objects/resource.ts'

const TIME = '2026-01-01T00:00:00Z'
const template = { spec: { containers: [{ name: 'app', image: 'web:1', resources: {} }] } }
const READY = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] } as const
const waiting = (reason: string, message?: string) => ({
  phase: 'Pending' as const,
  containerStatuses: [{ name: 'app', restartCount: 0, state: { waiting: { reason, message } } }],
})

function make<Type extends KubeObject>(
  { apiVersion, kind }: Resource<Type>,
  name: string,
  draft: NoInfer<Draft<Type>> = {} as Draft<Type>,
  owner?: KubeObject,
): Type {
  const metadata = {
    name,
    namespace: 'default',
    uid: `uid-${name}`,
    creationTimestamp: TIME,
    ownerReferences: owner && [controllerReference(owner)],
    ...(draft as Draft<KubeObject>).metadata,
  }
  return {
    apiVersion,
    kind,
    spec: template.spec,
    status: {},
    ...draft,
    metadata,
  } as unknown as Type
}

function verdict(workload: ConsoleWorkload, given: Partial<WorkloadDependents> = {}): string {
  const dependents = { pods: [], replicaSets: [], jobs: [], ...given }
  const { text, detail, reason } = rolloutOf(workload, dependents)
  return [text, detail, reason].filter(Boolean).join(' | ')
}

test("the console shows a pod's stage, and the reason if it fails or is unschedulable", (t) => {
  const seen = (draft: Draft<Pod>) => {
    const { stage, problem } = podStatus(make(Pod, 'p', draft))
    return [stage, problem].filter(Boolean).join(' | ')
  }
  const unscheduled = { type: 'PodScheduled', reason: 'Unschedulable', message: 'no room' }
  t.equal(seen({ status: READY }), 'ready')
  t.equal(seen({ status: READY, metadata: { deletionTimestamp: TIME } }), 'stopping')
  t.equal(seen({ status: { phase: 'Running' } }), 'unready')
  t.equal(seen({ status: { phase: 'Succeeded' } }), 'finished')
  t.equal(seen({ status: waiting('ContainerCreating') }), 'starting')
  t.equal(
    seen({ status: waiting('ErrImagePull', 'not found') }),
    'failing | ErrImagePull: not found',
  )
  t.equal(seen({ status: { phase: 'Failed', reason: 'Evicted' } }), 'failing | Evicted')
  t.equal(
    seen({ status: { phase: 'Pending', conditions: [unscheduled] } }),
    'unready | Unschedulable: no room',
  )
  t.end()
})

test('the console shows a Deployment as rolling out, stuck, paused or available', (t) => {
  const web = (status: Draft<Deployment['status']>, paused = false) =>
    make(Deployment, 'web', { spec: { replicas: 2, template, paused }, status })
  const set = (revision: number, replicas: number) => {
    const annotations = { 'deployment.kubernetes.io/revision': String(revision) }
    const draft = { metadata: { annotations }, spec: { replicas, template } }
    return make(ReplicaSet, `web-${revision}`, draft, web({}))
  }
  const replicaSets = [set(8, 0), set(10, 1), set(9, 2)]
  const failing = (owner: ReplicaSet) => [
    make(Pod, 'p', { status: waiting('ErrImagePull') }, owner),
  ]
  const midway = { replicas: 3, updatedReplicas: 1, availableReplicas: 2 }
  const counts = '1 of 2 updated, 2 available'
  const { revisions } = rolloutOf(web(midway), { replicaSets, pods: [], jobs: [] })
  t.strictSame(
    revisions.map(({ title, isCurrent }) => `${title} ${isCurrent}`),
    ['Revision 10 true', 'Revision 9 false'],
  )
  t.equal(
    verdict(web(midway), { replicaSets, pods: failing(set(9, 2)) }),
    `Rolling out | ${counts}`,
  )
  t.equal(
    verdict(web(midway), { replicaSets, pods: failing(set(10, 1)) }),
    `Stuck | ${counts} | ErrImagePull`,
  )
  t.match(verdict(web(midway, true)), /^Paused .*rollout resume/)
  const overdue = { type: 'Progressing', reason: 'ProgressDeadlineExceeded', message: 'too slow' }
  t.equal(verdict(web({ ...midway, conditions: [overdue] })), `Stuck | ${counts} | too slow`)

  const conditions = [{ type: 'Progressing', reason: 'NewReplicaSetAvailable' }]
  const done = { replicas: 2, updatedReplicas: 2, availableReplicas: 2, conditions }
  t.equal(verdict(web(done)), 'Available | 2 of 2 available')
  t.equal(verdict(web({ ...done, availableReplicas: 1 })), 'Not ready | 1 of 2 available')
  t.match(verdict(web({ ...done, replicas: 1, updatedReplicas: 1 })), /^Scaling/)
  t.match(verdict(web(done), { replicaSets, pods: failing(set(10, 1)) }), /^Degraded/)
  const both = [web(done), web(midway)].map((one) =>
    rolloutOf(one, { replicaSets, pods: [], jobs: [] }),
  )
  t.strictSame(notableFirst(both), both.toReversed())
  t.end()
})

test('the console shows the status of StatefulSets, DaemonSets, Jobs and CronJobs', (t) => {
  const db = (partition: number) =>
    make(StatefulSet, 'db', {
      spec: {
        replicas: 2,
        updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition } },
      },
      status: { replicas: 2, updatedReplicas: 1, availableReplicas: 2, updateRevision: 'b' },
    })
  const pods = ['a', 'b'].map((hash) => {
    const metadata = { labels: { 'controller-revision-hash': hash } }
    return make(Pod, hash, { metadata, status: READY }, db(0))
  })
  t.match(rolloutOf(db(0), { pods, replicaSets: [], jobs: [] }), {
    text: 'Rolling out',
    revisions: [
      { title: 'Current', ready: 1, pods: [{ metadata: { name: 'b' } }] },
      { title: 'Outdated', ready: 1 },
    ],
  })
  t.match(verdict(db(1)), /^Paused .*partition/)
  const status = { desiredNumberScheduled: 3, currentNumberScheduled: 3, numberAvailable: 3 }
  const daemons = make(DaemonSet, 'd', { spec: { updateStrategy: { type: 'OnDelete' } }, status })
  t.match(verdict(daemons), /^Paused .*OnDelete/)

  const nightly = make(CronJob, 'nightly', { spec: { schedule: '0 3 * * *' } })
  const conditions = [{ type: 'Failed', status: 'True', message: 'backoff limit' }]
  const job = make(Job, 'j', { spec: { template }, status: { failed: 2, conditions } }, nightly)
  t.equal(verdict(job), 'Failed | 0 of 1 succeeded, 2 failed | backoff limit')
  t.equal(verdict(nightly), 'Scheduled | 0 3 * * *')
  t.equal(verdict(nightly, { jobs: [job] }), 'Last run failed | 0 3 * * * | backoff limit')
  t.end()
})

test('the console counts each pod of a Service once, and explains missing endpoints', (t) => {
  const ports = [{ port: 80, targetPort: 'http' }]
  const service = make(Service, 'web', { spec: { selector: { app: 'web' }, ports } })
  const slice = (address: string, ready: boolean, served = [{ name: '' }]) =>
    make(EndpointSlice, address, {
      metadata: { labels: { 'kubernetes.io/service-name': 'web' } },
      endpoints: [
        { addresses: [address], conditions: { ready }, targetRef: { kind: 'Pod', name: 'p' } },
      ],
      ports: served,
    })
  const hint = (slices: EndpointSlice[], pods?: Pod[]) =>
    hintOf(service, routeOf(service, slices), pods)
  const dualStack = [slice('203.0.113.1', true), slice('2001:db8::1', true)]
  t.match(routeOf(service, dualStack), { text: 'Ready', ready: 1, backends: { length: 1 } })
  t.equal(hint(dualStack), undefined)
  t.match(hint([slice('203.0.113.1', false)]), 'No endpoint is ready')
  t.equal(hint([slice('203.0.113.1', true, [])]), 'No selected pod has a port named http.')
  const pod = (namespace: string) =>
    make(Pod, 'p', { metadata: { namespace, labels: { app: 'web' } } })
  t.equal(hint([], [pod('other')]), 'The selector app=web matches no pod in the namespace default.')
  t.match(hint([], [pod('default')]), 'No pod with the labels app=web is running')
  t.equal(hint([], undefined), undefined, 'no claim about pods that are not known')
  t.end()
})

test("the console's owner graph shows an object's owners and dependents", (t) => {
  const drawn = (object: KubeObject, known: KubeObject[]) =>
    ownerGraph(object, known).map(({ column, row, content }) => {
      return `${column},${row} ${typeof content === 'number' ? `+${content}` : content.name}`
    })
  const app = make({ ...Pod, apiVersion: 'example.com/v1', kind: 'App' }, 'app')
  const web = make(Deployment, 'web', {}, app)
  const set = make(ReplicaSet, 'set', {}, web)
  const idle = make(ReplicaSet, 'unused', {}, web)
  const pods = Array.from({ length: 9 }, (_, at) => make(Pod, `p${at}`, {}, set))
  const known = [web, set, idle, ...pods]
  t.equal(
    drawn(web, known).join('; '),
    '1,0 web; 0,0 app; 2,0 set; 3,0 p8; 3,1 p7; 3,2 p6; 3,3 p5; 3,4 p4; 3,5 +4; 2,6 unused',
  )
  const pod = make(Pod, 'p0', {}, set)
  t.strictSame(drawn(pod, known), ['3,0 p0', '2,0 set', '1,0 web', '0,0 app'])
  const looped = make(Deployment, 'web', {}, set)
  t.strictSame(drawn(set, [looped, set]), ['1,0 set', '0,0 web'], 'a cycle ends')
  t.strictSame(ownerKindsOf(pod), [Deployment, ReplicaSet])
  t.strictSame(ownedKindsOf(web), [ReplicaSet, Pod])
  t.ok(ownedKindsOf(app).includes(Deployment))
  t.notOk(ownedKindsOf(app).includes(Secret))
  t.end()
})

test("the console shows a node's worst condition and the requests of its unfinished pods", (t) => {
  const node = (ready: string, pressure: string) => {
    const conditions = [
      { type: 'DiskPressure', status: pressure },
      { type: 'Ready', status: ready },
    ]
    return nodeStatus(make(Node, 'n', { status: { conditions } })).text
  }
  t.strictSame(
    [node('True', 'False'), node('True', 'True'), node('Unknown', 'True')],
    ['Ready', 'DiskPressure', 'Unreachable'],
  )
  const spec = { containers: [{ resources: { requests: { cpu: '250m' } } }] }
  const phases = ['Running', 'Pending', 'Failed'] as const
  const pods = phases.map((phase) => make(Pod, phase, { spec, status: { phase } }))
  t.strictSame(Object.fromEntries(requestedBy(pods)), { cpu: 500, pods: 2 })
  t.strictSame(mostUrgent(pods, 2, podStatus), pods.slice(0, 1).concat(pods.slice(2)))
  t.end()
})

test('the console sorts Events of both APIs newest first, and escapes selectors', (t) => {
  const all = [
    make(Event, 'b', { lastTimestamp: '2026-01-01T00:00:05Z', metadata: { resourceVersion: '9' } }),
    make(Event, 'c', { lastTimestamp: null, eventTime: '2026-01-01T00:00:01.000000Z' }),
    make(Event, 'a', {
      series: { lastObservedTime: '2026-01-01T00:00:05.000000Z' },
      metadata: { resourceVersion: '10' },
    }),
  ]
  const names = events.newestFirst(all).map(({ metadata }) => metadata.name)
  t.strictSame(names, ['a', 'b', 'c'])
  t.match(events.eventSelectorOf(make(Pod, 'a=b,c')), String.raw`name=a\=b\,c`)
  const matchExpressions = [
    { key: 'b', operator: 'NotIn', values: ['x', 'y'] },
    { key: 'c', operator: 'DoesNotExist' },
  ] as const
  t.equal(selectorText({ matchLabels: { a: '1' }, matchExpressions }), 'a=1,b notin (x,y),!c')
  t.strictSame(matching(['Web one', 'web two'], ' ONE web', String), ['Web one'])
  t.end()
})

test("the console's object summary hides Secret values and tolerates odd custom objects", (t) => {
  const annotations = { 'example.com/original': '{"stringData":{"password":"hunter2"}}' }
  const secret = make(Secret, 's', { metadata: { annotations }, data: { password: 'hunter2' } })
  t.notMatch(JSON.stringify([sheetOf(secret), facts.annotationsOf(secret)]), 'hunter2')
  t.match(sheetOf(secret)?.facts, { Keys: 'password' })

  const conditions = [7, { type: 'Ready', status: true, message: {}, lastTransitionTime: 'soon' }]
  const custom = {
    ...make({ ...Pod, apiVersion: 'example.com/v1' }, 'lookalike'),
    spec: { clusterIP: 'None', minReadySeconds: 3, nested: {} },
    status: { conditions },
  }
  t.equal(sheetOf(custom), undefined)
  t.strictSame(anyKindSheet(custom, {}).facts, { 'Cluster IP': 'None', 'Min ready seconds': '3' })
  t.match(facts.conditionsOf(custom), [{ type: 'Ready', message: /^$/, since: undefined }])
  t.end()
})

test('a rollout whose pods cannot be found does not count as under way', async (t) => {
  const rolling = make(Deployment, 'web', {
    spec: { replicas: 1 },
    status: { replicas: 1, updatedReplicas: 1 },
  })
  t.match(verdict(rolling, { unread: ['Jobs'] }), /^Rolling out/)
  t.match(verdict(rolling, { unread: ['ReplicaSets'] }), /^Cannot tell .* ReplicaSets could not be/)
})
