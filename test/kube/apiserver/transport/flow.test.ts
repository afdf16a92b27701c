import { setImmediate } from 'node:timers/promises'
import { test } from 'tap'
import { FlowSchema } from '../../../../src/kube/api/generated/flowcontrol.ts'
import { DEFAULT_LEVELS } from '../../../../src/kube/api/objects/flow-defaults.ts'
import { authenticatedUser } from '../../../../src/kube/apiserver/authn/user.ts'
import { resourceAction, type AuthzAction } from '../../../../src/kube/apiserver/authz/action.ts'
import { BackgroundRequestGate } from '../../../../src/kube/apiserver/flow/background-request-gate.ts'
import { RequestDeadline } from '../../../../src/kube/apiserver/flow/request-deadline.ts'
import { classify, flowConfiguration } from '../../../../src/kube/apiserver/flow/classify.ts'
import { FLOW_LIMITS } from '../../../../src/kube/apiserver/flow/flow-control.ts'
import {
  PriorityLevels,
  type PriorityLevelState,
} from '../../../../src/kube/apiserver/flow/levels.ts'
import { KubeClient } from '../../../../src/kube/client/kube-client.ts'
import { flowDefaults } from '../../../../src/kube/controllers/apiserver/flow-defaults.ts'
import { realClock } from '../../../../src/os/index.ts'
import type { JsonObject } from '../../../../src/proto/index.ts'
import { promptly } from '../../../harness/until.ts'
import { runEach, worldOf } from '../../../harness/api/world.ts'
import { startApi } from '../../../harness/api/api.ts'

const ACCOUNT = 'system:serviceaccount:'
const PODS = resourceAction({ verb: 'list', resource: 'pods', namespace: 'a' })
const LEASE = resourceAction({
  verb: 'update',
  group: 'coordination.k8s.io',
  resource: 'leases',
  namespace: 'a',
})

function path(text: string): AuthzAction {
  return { type: 'path', verb: 'get', path: text }
}

function schema(name: string, level: string, rule: JsonObject): JsonObject {
  const rules = [{ subjects: [{ kind: 'User', user: { name: 'ann' } }], ...rule }]
  const spec = { matchingPrecedence: 50, priorityLevelConfiguration: { name: level }, rules }
  return { metadata: { name }, spec }
}

test('a request gets the first matching FlowSchema whose priority level exists', (t) => {
  const pods = { verbs: ['*'], apiGroups: [''], resources: ['pods'], namespaces: ['*'] }
  const configuration = flowConfiguration(
    [
      schema('a-dangling', 'missing', { resourceRules: [pods] }),
      schema('c-second', 'system', { resourceRules: [pods] }),
      schema('b-first', 'system', { resourceRules: [pods] }),
      schema('paths', 'system', {
        nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/api'] }],
      }),
      schema('exempt', 'system', { resourceRules: [pods] }),
    ],
    [],
  )
  for (const [name, group, action, wanted] of [
    ['ann', '', PODS, 'b-first'],
    ['ann', '', resourceAction({ verb: 'list', resource: 'pods' }), 'global-default'],
    [
      'ann',
      '',
      resourceAction({ resource: 'pods', subresource: 'log', namespace: 'a' }),
      'global-default',
    ],
    ['ann', '', path('/api/v1'), 'paths'],
    ['ann', '', path('/apis'), 'global-default'],
    ['ann', '', path('/readyz/etcd'), 'probes'],
    ['ann', 'system:masters', PODS, 'exempt'],
    ['system:node:a', 'system:nodes', LEASE, 'system-node-high'],
    ['system:node:a', 'system:nodes', PODS, 'system-nodes'],
    [`${ACCOUNT}kube-system:a`, '', LEASE, 'system-leader-election'],
    [`${ACCOUNT}kube-system:a`, '', PODS, 'kube-system-service-accounts'],
    [`${ACCOUNT}kube-system2:a`, 'system:serviceaccounts', PODS, 'service-accounts'],
  ] as const) {
    const user = authenticatedUser({ name, groups: [group] })
    t.equal(classify(configuration, user, action).name, wanted, `${name}: ${wanted}`)
  }
  t.end()
})

test('priority levels borrow and return idle seats, and share one bounded queue', (t) => {
  const levels = new PriorityLevels({ ...FLOW_LIMITS, seatsPerFlow: 1000, queueLength: 300 })
  levels.configure(DEFAULT_LEVELS)
  const names = ['global-default', 'workload-low', 'system']
  const [guest, owner, third] = names.map((name) => levels.all.get(name)) as [
    PriorityLevelState,
    PriorityLevelState,
    PriorityLevelState,
  ]
  let refused = 0
  const send = (level: PriorityLevelState, count: number): void => {
    for (let at = 0; at < count; at++) {
      if (level.seats.tryTake('a')) continue
      levels.enqueue(level, { flow: 'a', seat: () => {}, refuse: () => refused++ })
    }
  }
  const running = (): number[] => [guest, owner, third].map(({ seats }) => seats.running)
  send(guest, 360)
  t.same(running(), [60, 0, 0], 'its own 8, and the 52 that the others lend')
  send(owner, 140)
  t.same(running(), [60, 40, 0], 'an owner does not wait for its own')
  t.same([guest.seats.waiting, owner.seats.waiting, refused], [200, 100, 100])
  for (let at = 0; at < 50; at++) levels.release(guest, 'a')
  t.same(running(), [24, 40, 0], 'the 16 that are still lent go to the longer queue')
  send(third, 1)
  t.equal(third.seats.running, 1)

  levels.configure(new Map([...DEFAULT_LEVELS].filter(([name]) => name !== 'workload-low')))
  while (!owner.seats.isIdle) levels.release(owner, 'a')
  t.equal(owner.seats.waiting, 0, 'a deleted level still serves its queue')
  levels.configure(new Map([...DEFAULT_LEVELS].filter(([name]) => name !== 'workload-low')))
  t.notOk(levels.all.has('workload-low'))
  t.end()
})

void test('a background API request waits for low load, but at most five seconds', async (t) => {
  const timers = new Map<() => void, number>()
  const after = (ms: number, fire: () => void) => {
    timers.set(fire, ms)
    return { cancel: () => void timers.delete(fire) }
  }
  const background = new BackgroundRequestGate({ after })
  const request = () => new RequestDeadline(realClock, undefined)
  const others = Array.from({ length: 17 }, request)
  for (const one of others) background.count(one)
  const started: string[] = []
  const events = ['a', 'b', 'c', 'd'].map((name) => {
    const deadline = request()
    void background.countInLull(deadline).then(() => started.push(name))
    return deadline
  })
  const startedAfter = async (act: () => void) => {
    act()
    await setImmediate()
    return started.splice(0)
  }
  t.same(await startedAfter(() => others.pop()?.end()), [], 'sixteen are still under way')
  t.same(await startedAfter(() => others.pop()?.end()), ['a'], 'one takes the free place')
  t.same(await startedAfter(() => events[0]?.end()), ['b'], 'and passes it on')
  t.same(await startedAfter(() => events[3]?.end()), ['d'], 'one that has ended leaves the queue')
  t.same([...timers.values()], [5000])
  t.same(await startedAfter(() => [...timers.keys()][0]?.()), ['c'], 'the last is overdue')
  for (const one of [...events, ...others.splice(1)]) one.end()
  for (let at = 0; at < 16; at++) void background.countInLull(request())
  t.equal(timers.size, 1, 'the count is right: fifteen start beside the one that is left')
})

void test('built-in FlowSchemas are restored unless their autoupdate annotation is false', async (t) => {
  const api = await startApi(t)
  const client = new KubeClient(api.client())
  runEach(worldOf(t, api.client('producer')), flowDefaults)
  const read = (name: string) => client.get(FlowSchema, { name })
  await promptly('all exist', () => read('catch-all'))
  const spec = { matchingPrecedence: 77 }
  const metadata = { annotations: { 'apf.kubernetes.io/autoupdate-spec': 'false' } }
  await client.patch(FlowSchema, { name: 'probes' }, { metadata, spec })
  await client.patch(FlowSchema, { name: 'system-nodes' }, { spec })
  await client.delete(FlowSchema, { name: 'catch-all' })
  await promptly('they are back', async () => {
    return (await read('system-nodes'))?.spec.matchingPrecedence === 500 && read('catch-all')
  })
  t.match(await read('probes'), { spec })
})
