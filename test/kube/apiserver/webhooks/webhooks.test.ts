import { test, type Test } from 'tap'
import { cleanTarget } from '../../../../src/kube/api/go-url.ts'
import { partOf, textIn } from '../../../../src/kube/api/json.ts'
import { readAuditPolicy } from '../../../../src/kube/apiserver/audit/policy.ts'
import { AUTHENTICATED } from '../../../../src/kube/apiserver/authn/user.ts'
import { inMemoryTransport } from '../../../../src/kube/apiserver/index.ts'
import type { JsonObject } from '../../../../src/proto/index.ts'
import { ADMIN, Caller } from '../../differential/caller.ts'
import { readRecording } from '../../differential/recording.ts'
import { startApi } from '../../../harness/api/api.ts'
import { CASES } from './cases.ts'
import { allow, deny, HookServer, setting } from './hook-server.ts'
import { AUDIT_POLICY, namespaceFor, RECORDING, rule, Scene } from './scene.ts'
import type { Observation, Stage } from './scene.ts'
import { ConfigSectionReader } from '../../../../src/kube/client/config-section.ts'

async function startStage(t: Test, ...[onAnswer, options]: ApiArguments): Promise<Stage> {
  const events = new Map<string, JsonObject>()
  const write = (line: string): void => {
    const event = JSON.parse(line) as JsonObject
    events.set(textIn(event, 'auditID'), event)
  }
  const file = { path: 'policy', error: (problem: string) => new Error(problem) }
  const audit = { rules: readAuditPolicy(new ConfigSectionReader(file, '', AUDIT_POLICY)), write }
  const { server } = await startApi(t, onAnswer, { ...options, audit })
  const hooks = await HookServer.start()
  t.teardown(() => hooks.stop())
  const callerOf = (name: string, groups: readonly string[] = []): Caller =>
    new Caller(inMemoryTransport(server, { name, groups: [...groups, AUTHENTICATED] }))
  return {
    admin: callerOf(ADMIN.name, ADMIN.groups),
    callerFor: async (name) => callerOf(name),
    hooks,
    // No wait: a configuration applies to its writer's next request.
    settle: async () => {},
    annotationsOf: async (id) => partOf(events.get(id) ?? {}, 'annotations'),
  }
}

type ApiArguments = Parameters<typeof startApi> extends [Test, ...infer Rest] ? Rest : never

async function startScene(t: Test, ...rig: ApiArguments): Promise<Scene> {
  return new Scene(await startStage(t, ...rig), t.name, 'default')
}

/** The places where a value differs from the recorded one. */
function differences(found: unknown, wanted: unknown, at: string): readonly string[] {
  if (found === wanted) return []
  if (!(found instanceof Object) || !(wanted instanceof Object)) {
    return [`${at}: ${JSON.stringify(found)}, recorded ${JSON.stringify(wanted)}`]
  }
  return [...new Set([found, wanted].flatMap(Object.keys))].flatMap((key) =>
    differences(Reflect.get(found, key), Reflect.get(wanted, key), `${at}/${key}`),
  )
}

void test('admission gives the responses that were recorded from kube-apiserver', async (t) => {
  const recorded = readRecording<Observation>(RECORDING)
  const stage = await startStage(t)
  for (const [title, run] of Object.entries(CASES)) {
    await t.test(title, async (t) => {
      const seen = await new Scene(stage, title, namespaceFor(title)).play(run)
      const wanted = recorded.filter((one) => one.case === title)
      t.equal(seen.length, wanted.length, 'every step is recorded')
      for (const [at, one] of seen.entries())
        t.same(differences(one.seen, wanted[at]?.seen, ''), [], one.step)
    })
  }
})

void test('admission webhook calls reuse one connection and reconnect when it is lost', async (t) => {
  const scene = await startScene(t)
  const { hooks } = scene.stage
  await scene.configure('validating', 'a', scene.hook('a', allow))
  for (const step of ['a', 'b', 'c']) t.equal((await scene.configMap(step)).code, 201)
  t.equal(hooks.connections, 1)
  scene.hook('a', (_, http) => {
    scene.hook('a', allow)
    return void http.socket?.destroy()
  })
  t.equal((await scene.configMap('closed under the call')).code, 201)
  t.equal(hooks.connections, 2)
  const { caBundle: _, ...clientConfig } = hooks.serve('a', allow)
  await scene.configure('validating', 'b', scene.hook('b', allow, { clientConfig }))
  t.match((await scene.configMap('other roots')).text, 'unknown authority', 'not across CAs')
})

void test('a webhook URL is normalized as in client-go, and redirects are followed', async (t) => {
  // The answers of Go 1.26. envtest registers each webhook with a doubled slash.
  for (const [given, path] of [
    ['', '/'],
    ['//check', '/check'],
    ['/check/', '/check'],
    ['/a/./b/../c', '/a/c'],
    ['/a%2Fb', '/a/b'],
    ['/a b', '/a%20b'],
    ['/%41(ü)!:@', '/A%28%C3%BC%29%21:@'],
    ['/a%3Fb', '/a%3Fb'],
  ])
    t.same(cleanTarget(`https://h:443${given}`), { host: 'h:443', path })
  const scene = await startScene(t)
  const { hooks } = scene.stage
  const redirect = (location: string): void => {
    const headers = { location, 'set-cookie': 'x'.repeat(20_000) }
    hooks.serve('check', (_, http) => void http.writeHead(307, headers).end())
  }
  const clientConfig = {
    ...hooks.serve('check/', allow),
    url: `https://127.0.0.1:${hooks.port}//check/`,
  }
  await scene.configure('validating', 'a', scene.hook('a', allow, { clientConfig }))
  redirect('/check/')
  t.equal((await scene.configMap('redirected')).code, 201)
  t.match(
    hooks.received.map(({ url }) => url),
    [/^\/check\?timeout=\d+s$/, /^\/check\/$/],
  )
  redirect('/check')
  t.match((await scene.configMap('in a circle')).text, 'stopped after 10 redirects')
  redirect(`http://127.0.0.1:${hooks.port}/check/`)
  t.match((await scene.configMap('without TLS')).text, 'refusing a redirect')
})

void test('validating webhooks run in parallel', async (t) => {
  const scene = await startScene(t)
  const [a, b] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const meeting = (own: typeof a, other: typeof a) => async (): Promise<JsonObject> => {
    own.resolve()
    await other.promise
    return { allowed: true }
  }
  await scene.configure(
    'validating',
    'a',
    scene.hook('a', meeting(a, b)),
    scene.hook('b', meeting(b, a)),
  )
  t.equal((await scene.configMap('each waits for the other')).code, 201)
})

void test('a request waiting on a webhook frees its flow-control seat, up to a limit', async (t) => {
  const limits = { seats: 1, seatsPerFlow: 1, queueLength: 100 }
  const scene = await startScene(t, undefined, { limits })
  const { admin } = scene.stage
  const refused = Promise.withResolvers<void>()
  const callBack = async (): Promise<JsonObject> => {
    await refused.promise
    return { allowed: (await admin.call('GET', '/api/v1/namespaces/default')).code === 200 }
  }
  await scene.configure('mutating', 'a', scene.hook('a', callBack))
  const create = async (name: string): Promise<number> => {
    const { code } = await admin.call('POST', scene.path('configmaps'), { metadata: { name } })
    refused.resolve()
    return code
  }
  const codes = await Promise.all('abcdefghi'.split('').map(create))
  t.same(codes.toSorted(), [...Array.from({ length: 8 }, () => 201), 429])
  t.equal(await create('later'), 201, 'all seats are free again')
})

void test('a webhook call is aborted when its request times out or its response is too large', async (t) => {
  const scene = await startScene(t)
  const closed = Promise.withResolvers<void>()
  const hook = scene.hook('a', (_, http) => void http.once('close', () => closed.resolve()))
  await scene.configure('validating', 'a', { ...hook, failurePolicy: 'Ignore' })
  const map = { metadata: { name: 'a' } }
  t.equal((await scene.observe('late', 'POST', 'configmaps?timeout=200ms', map)).code, 504)
  t.match(scene.stage.hooks.received, [{ url: '/a?timeout=1s' }])
  await closed.promise
  t.equal((await scene.observe('read', 'GET', 'configmaps/a')).code, 404)
  await scene.reset()
  await scene.configure('validating', 'a', scene.hook('a', deny('x'.repeat(17 << 20))))
  t.match((await scene.configMap('large')).body, { code: 500, message: /response is larger than/ })
})

void test('an admission webhook is called once per update attempt, with the current oldObject', async (t) => {
  const scene = await startScene(t)
  const { admin, hooks } = scene.stage
  await scene.configMap('create', { name: 'a' })
  const path = scene.path('configmaps/a')
  const rules = [rule('configmaps', 'UPDATE')]
  await scene.configure('validating', 'a', scene.hook('a', deny('no'), { rules }))
  await scene.observe('refused', 'PATCH', path, { data: { b: '2' } })
  t.equal(hooks.received.length, 1)

  scene.hook('a', async () => {
    scene.hook('a', allow)
    await admin.must('PUT', path, { metadata: { name: 'a' }, data: { other: 'writer' } })
    return { allowed: true }
  })
  const { body } = await scene.observe('overtaken', 'PATCH', path, { data: { b: '2' } })
  t.same(body['data'], { b: '2', other: 'writer' })
  const olds = hooks.received.map(
    ({ review }) => partOf(partOf(review, 'request'), 'oldObject')['data'],
  )
  t.same(olds, [{ a: '1' }, { a: '1' }, { other: 'writer' }])
})

void test('a mutating webhook can change the options of a pod exec request', async (t) => {
  const scene = await startScene(t)
  const rules = [rule('pods/exec pods/proxy', 'CONNECT')]
  await scene.create('pods', {
    metadata: { name: 'a' },
    spec: { containers: [{ name: 'c', image: 'i' }] },
  })
  await scene.configure('mutating', 'a', scene.hook('a', setting('/container', 'other'), { rules }))
  const { body } = await scene.observe(
    'exec',
    'POST',
    'pods/a/exec?container=c&command=ls&stdout=1',
  )
  t.match(body, { code: 400, message: 'container other is not valid for pod a' })
})
