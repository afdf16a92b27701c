import { generateKeyPairSync } from 'node:crypto'
import { test } from 'tap'
import { SILENT_LOG, sleep } from '../../../../src/base/index.ts'
import { connect } from '../../../../src/client/index.ts'
import { valueAt } from '../../../../src/kube/api/json.ts'
import { MASTERS } from '../../../../src/kube/apiserver/authn/user.ts'
import { uidOf } from '../../../../src/kube/api/metadata.ts'
import {
  FairSeatQueue,
  type FlowLimits,
} from '../../../../src/kube/apiserver/flow/fair-seat-queue.ts'
import { createApiServer, inMemoryTransport } from '../../../../src/kube/apiserver/index.ts'
import { ApiClient, type RawWatchEvent } from '../../../../src/kube/client/api-client.ts'
import type { KubeTransport } from '../../../../src/kube/client/transport.ts'
import type { JsonObject } from '../../../../src/proto/index.ts'
import { localChannel, type RpcChannel } from '../../../../src/rpc/index.ts'
import { createWorld } from '../../../../src/verify/sim/index.ts'
import { startMemoryMember } from '../../../harness/api/api.ts'

// Everything here runs in the simulator, which fails a test that waits for real I/O or real time.

const MAPS = '/api/v1/namespaces/default/configmaps'
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/default/leases'
const FLOW = '/apis/flowcontrol.apiserver.k8s.io/v1'
const NEVER = new AbortController().signal
const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
const tokenKey = privateKey.export({ type: 'pkcs8', format: 'pem' })

/** An API server whose store holds calls about keys that contain `slow`, until `release`. */
async function start(seed: number, limits?: FlowLimits) {
  const world = createWorld(seed)
  const { clock, random } = world
  const around = { clock, random, log: SILENT_LOG }
  const { services } = await world.settle(startMemoryMember(clock, random))
  const gate = Promise.withResolvers<void>()
  const openChannel = (): RpcChannel => {
    const channel = localChannel(services, true)
    return {
      stream: (method, options) => channel.stream(method, options),
      close: () => channel.close(),
      unary: async (method, request, options) => {
        if (mentionsSlow(request)) await gate.promise
        return channel.unary(method, request, options)
      },
    }
  }
  const client = connect({ endpoints: ['127.0.0.1:1'], openChannel, ...around })
  const { api, main } = createApiServer({ client, tokenKey, limits, ...around })
  const transportOf = (name: string, groups = [MASTERS]): KubeTransport =>
    inMemoryTransport(api, { name, groups })
  const clientOf = (name: string) => new ApiClient({ transport: transportOf(name), clock, name })
  const admin = clientOf('admin')
  await world.settle(main.registry.open())
  await world.settle(admin.call('POST', '/api/v1/namespaces', named('default')))
  /** One request of `admin`, without retries. */
  const once = async (path: string) => {
    const response = await transportOf('admin')({ method: 'GET', path, headers: {}, signal: NEVER })
    let text = ''
    for await (const chunk of response.body) text += Buffer.from(chunk).toString()
    return { ...response, text }
  }
  return { world, clock, admin, clientOf, transportOf, once, release: gate.resolve }
}

function mentionsSlow(value: unknown): boolean {
  if (value instanceof Uint8Array) return Buffer.from(value).includes('slow')
  return typeof value === 'object' && value !== null && Object.values(value).some(mentionsSlow)
}

function named(name: string): JsonObject {
  return { metadata: { name } }
}

function collect(events: AsyncIterable<RawWatchEvent>): RawWatchEvent[] {
  const seen: RawWatchEvent[] = []
  void (async () => {
    for await (const event of events) seen.push(event)
  })()
  return seen
}

void test('a simulated API server gives the same responses and events for the same seed', async (t) => {
  const run = async (seed: number): Promise<string> => {
    const { world, admin } = await start(seed)
    const events = collect(admin.watch(`${MAPS}?watch=true`, NEVER))
    const generated = { metadata: { generateName: 'm-' } }
    const applied = { apiVersion: 'v1', kind: 'ConfigMap', ...named('a') }
    const script = async (): Promise<readonly unknown[]> => [
      await Promise.all(Array.from({ length: 120 }, () => admin.call('POST', MAPS, generated))),
      await admin.call('PATCH', `${MAPS}/a?fieldManager=m`, applied, 'apply-patch+yaml'),
      await admin.call('PATCH', `${MAPS}/a`, { data: { k: '1' } }, 'strategic-merge-patch+json'),
      await admin.call('PUT', `${MAPS}/a`, { ...named('a'), data: { k: '2' } }),
      await admin.call('GET', `${MAPS}/a`),
      await admin.call('GET', MAPS),
      await admin.call('GET', '/apis'),
      await admin.call('DELETE', `${MAPS}/a`),
      await admin.call('DELETE', MAPS),
    ]
    const responses = await world.settle(script())
    await world.runFor(1000)
    t.equal(events.length, 244, `seed ${seed}`)
    return JSON.stringify([responses, events, world.events])
  }
  const first = await run(1)
  t.ok(first === (await run(1)))
  t.ok(first !== (await run(2)))
})

void test('a watch sends bookmarks from which a new watch can resume', async (t) => {
  const { world, admin } = await start(3)
  const events = collect(
    admin.watch(`${MAPS}?watch=true&allowWatchBookmarks=true&timeoutSeconds=90`, NEVER),
  )
  const other = await world.settle(admin.call('POST', LEASES, named('other')))
  await world.runFor(91_000)
  const resourceVersion = String(valueAt(other, 'metadata.resourceVersion'))
  const bookmark = { type: 'BOOKMARK', object: { metadata: { resourceVersion } } }
  t.match(events, [bookmark, bookmark], 'after a minute, and before the end')
  await world.settle(admin.call('POST', MAPS, named('missed')))
  const resumed = admin.watch(`${MAPS}?watch=true&resourceVersion=${resourceVersion}`, NEVER)
  t.match((await world.settle(resumed.next())).value, { type: 'ADDED', object: named('missed') })
})

void test('an overloaded API server returns 429 but serves Leases, nodes, health and watches', async (t) => {
  const limits = { seats: 3, seatsPerFlow: 2, queueLength: 2 }
  const { world, admin, clientOf, once, release } = await start(4, limits)
  const events = collect(admin.watch(`${MAPS}?watch=true`, NEVER))
  const node = await world.settle(admin.call('POST', '/api/v1/nodes', named('n')))
  const writes = ['slow1', 'slow2', 'queued'].map((name) => admin.call('POST', MAPS, named(name)))
  await world.runFor(10)
  const impatient = once(`${MAPS}?timeout=400ms`)
  await world.runFor(10)
  const refused = await world.settle(once(MAPS), 10)
  t.match(refused, { status: 429, headers: { 'retry-after': '1' }, text: /TooManyRequests/ })
  t.match(await world.settle(impatient, 100), { status: 429 }, 'it waits a quarter of its timeout')

  await world.settle(clientOf('bob').call('POST', MAPS, named('bobs')), 100)
  await world.settle(admin.call('POST', LEASES, named('lease')), 100)
  await world.settle(admin.call('PUT', '/api/v1/nodes/n/status', node), 100)
  t.match(await world.settle(once('/readyz'), 200), { text: 'ok' })
  t.match(events, [{ object: named('bobs') }])
  const { text } = await world.settle(once('/metrics'))
  t.match(text, 'current_executing_requests{priority_level="exempt"} 3\n', 'with the scrape')
  t.match(text, 'current_inqueue_requests{priority_level="exempt"} 1\n')
  t.match(text, 'rejected_requests_total{reason="queue-full"} 1\n')
  t.match(text, 'rejected_requests_total{reason="time-out"} 1\n')
  t.match(text, 'apiserver_longrunning_requests 1\n')

  const retried = ['r1', 'r2', 'r3'].map((name) => admin.call('POST', MAPS, named(name)))
  await world.runFor(100)
  release()
  await world.settle(Promise.all([...writes, ...retried]))
  t.match(
    (await world.settle(once('/metrics'))).text,
    'executing_requests{priority_level="exempt"} 1\n',
  )
})

void test('a FlowSchema limits a user to the seats and queue of its priority level', async (t) => {
  const { world, admin, transportOf, once, release } = await start(9)
  const create = async (path: string, name: string, rest: object): Promise<string> =>
    uidOf(await world.settle(admin.call('POST', path, { ...named(name), ...rest })))
  await create('/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', 'all', {
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'Group', name: 'system:authenticated' }],
  })
  const confine = async (name: string, limitResponse: object): Promise<readonly string[]> => {
    const limited = { nominalConcurrencyShares: 5, borrowingLimitPercent: 0, limitResponse }
    const level = await create(`${FLOW}/prioritylevelconfigurations`, name, {
      spec: { type: 'Limited', limited },
    })
    const rule = { verbs: ['create'], apiGroups: [''], resources: ['*'], namespaces: ['default'] }
    const rules = [{ subjects: [{ kind: 'User', user: { name } }], resourceRules: [rule] }]
    const spec = { priorityLevelConfiguration: { name }, rules }
    return [await create(`${FLOW}/flowschemas`, name, { spec }), level]
  }
  const uids = await confine('rejected', { type: 'Reject' })
  await confine('queued', {
    type: 'Queue',
    queuing: { queues: 4, handSize: 1, queueLengthLimit: 3 },
  })
  await world.runFor(100)
  const post = (user: string, name: string) => {
    const body = Buffer.from(JSON.stringify(named(`${name}-${user}`)))
    // Asking to give way does not get a user past its level.
    const path = `${MAPS}?keelsonBackground=true`
    return transportOf(user, [])({ method: 'POST', path, headers: {}, body, signal: NEVER })
  }
  const bursts = ['rejected', 'queued', 'other'].map((user) =>
    Promise.all(Array.from({ length: 20 }, (_, at) => post(user, `slow-${at}`))),
  )
  await world.runFor(100)
  const { text } = await world.settle(once('/metrics'))
  t.match(text, 'nominal_limit_seats{priority_level="queued"} 2\n')
  t.match(text, 'inqueue_requests{priority_level="queued"} 3\n')
  t.match(text, 'nominal_limit_seats{priority_level="global-default"} 8\n')
  t.match(text, 'executing_requests{priority_level="global-default"} 20\n', 'it borrows')
  t.match(text, 'rejected_requests_total{reason="concurrency-limit"} 18\n')
  release()
  const answers = await world.settle(Promise.all(bursts))
  t.same(
    answers.map((all) => all.filter(({ status }) => status === 201).length),
    [2, 5, 20],
  )
  const { status, headers = {} } = answers[0]?.at(-1) ?? {}
  t.same(
    [
      status,
      headers['x-kubernetes-pf-flowschema-uid'],
      headers['x-kubernetes-pf-prioritylevel-uid'],
    ],
    [429, ...uids],
  )
  t.ok('x-kubernetes-pf-flowschema-uid' in (await world.settle(once('/livez/ping'))).headers)
})

void test('a timed-out write request gets a 504, and starts no store write afterwards', async (t) => {
  const { world, admin, once, release } = await start(5)
  const timeout = { code: 'Timeout', status: 504, message: /did not complete within the allotted/ }
  await t.rejects(
    world.settle(admin.call('POST', `${MAPS}?timeout=1s`, named('slow')), 1001),
    timeout,
  )
  const before = await world.settle(once('/metrics'))
  t.match(before.text, 'apiserver_request_terminations_total 1\n')
  t.match(before.text, 'apiserver_request_total{code="504",verb="POST"} 1\n')
  t.match(before.text, 'duration_seconds_bucket{verb="POST",le="0.4"} 1\n', 'the namespace')
  t.match(before.text, 'duration_seconds_bucket{verb="POST",le="2"} 2\n')
  t.match(before.text, 'executing_requests{priority_level="exempt"} 2\n', 'its work holds the seat')
  // This deletion must first read the object from the store, which answers too late.
  await t.rejects(world.settle(admin.call('DELETE', `${MAPS}/slow?timeout=1s`)), timeout)
  release()
  await world.runFor(1000)
  t.match(await world.settle(once(`${MAPS}/slow`)), { status: 200 })
})

void test('a client that disconnects frees its queue slot and ends its watch', async (t) => {
  const limits = { seats: 2, seatsPerFlow: 1, queueLength: 5 }
  const { world, admin, transportOf, once, release } = await start(8, limits)
  const slow = admin.call('POST', MAPS, named('slow'))
  const leaving = new AbortController()
  const request = { path: MAPS, headers: {}, signal: leaving.signal }
  const send = transportOf('admin')
  const queued = send({ ...request, method: 'POST', body: Buffer.from(JSON.stringify(named('a'))) })
  await world.runFor(10)
  const watch = send({ ...request, method: 'GET', path: `${MAPS}?watch=true` })
  leaving.abort()
  await Promise.all([queued, watch].map((one) => t.rejects(one, { name: 'AbortError' })))
  const { text } = await world.settle(once('/metrics'))
  t.match(text, 'current_inqueue_requests{priority_level="exempt"} 0\n')
  t.match(text, 'apiserver_longrunning_requests 0\n')
  t.match(text, 'apiserver_request_total{code="499",verb="POST"} 1\n')
  release()
  await world.settle(slow)
  t.match(await world.settle(once(`${MAPS}/a`)), { status: 404 })
})

void test('the API client retries a 429 a few times per Retry-After, and enforces its timeout', async (t) => {
  const world = createWorld(6)
  const { clock } = world
  const paths: string[] = []
  const refusing = (status: number, seconds?: string): ApiClient => {
    const transport: KubeTransport = async ({ path }) => {
      paths.push(path)
      const body = (async function* () {
        yield Buffer.from('{"details":{"name":"a"}}')
      })()
      return { status, headers: { 'retry-after': seconds }, body }
    }
    paths.length = 0
    return new ApiClient({ transport, clock, name: 'test' })
  }
  const refusal = { code: 'TooManyRequests', retryAfterMs: 2000, details: { name: 'a' } }
  await t.rejects(world.settle(refusing(429, '2').call('GET', '/a?b=c')), refusal)
  t.same(
    paths,
    [60, 58, 56, 54, 52, 50].map((seconds) => `/a?b=c&timeout=${seconds * 1000}ms`),
  )
  for (const [status, seconds] of [[429], [429, '61'], [503, '1']] as const) {
    await t.rejects(world.settle(refusing(status, seconds).call('GET', '/')), {
      message: RegExp(`HTTP ${status}`),
    })
    t.equal(paths.length, 1, `no retry after ${status} with Retry-After ${seconds}`)
  }
  const dropping = new ApiClient({ transport: () => new Promise(() => {}), clock, name: 'test' })
  await t.rejects(world.settle(dropping.call('GET', '/'), 60_001), { code: 'ETIMEDOUT' })
  await t.rejects(world.settle(dropping.watch('/', NEVER).next(), 60_001), { code: 'ETIMEDOUT' })
})

void test('a write is still applied if the transport drops its response', async (t) => {
  const { world, clock, transportOf, once } = await start(7)
  const transport: KubeTransport = async (request) => {
    await sleep(clock, 500)
    await transportOf('ann')(request)
    return new Promise(() => {})
  }
  const api = new ApiClient({ transport, clock, name: 'test', callMs: 1000 })
  await t.rejects(world.settle(api.call('POST', MAPS, named('a'))), { code: 'ETIMEDOUT' })
  t.match(await world.settle(once(`${MAPS}/a`)), { status: 200 })
})

test('flow control shares seats and queue slots fairly between users', (t) => {
  const seats = new FairSeatQueue({ seats: 1, seatsPerFlow: 1, queueLength: 5 })
  const seated: string[] = []
  const refused: string[] = []
  t.ok(seats.tryTake('a'))
  for (const name of ['a1', 'a2', 'a3', 'a4', 'a5', 'a6', 'b1', 'b2']) {
    const flow = name.charAt(0)
    t.notOk(seats.tryTake(flow))
    seats.enqueue({ flow, seat: () => seated.push(name), refuse: () => refused.push(name) })
  }
  t.same(refused, ['a6', 'a5', 'a4'])
  while (seats.running > 0) {
    seats.release(seated.at(-1)?.charAt(0) ?? 'a')
    seats.seatNext()
  }
  t.same(seated, ['a1', 'b1', 'a2', 'b2', 'a3'])
  t.end()
})
