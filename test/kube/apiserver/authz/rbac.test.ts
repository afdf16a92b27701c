import { test, type Test } from 'tap'
import { pick, seededRandom } from '../../../../src/base/index.ts'
import { partOf, textIn } from '../../../../src/kube/api/json.ts'
import type { PolicyRule } from '../../../../src/kube/api/generated/rbac.ts'
import { parseRules } from '../../../../src/kube/api/rbac/default-roles/notation.ts'
import { accountGroups } from '../../../../src/kube/apiserver/authn/user.ts'
import { resourceAction, type AuthzAction } from '../../../../src/kube/apiserver/authz/action.ts'
import { RbacPolicyIndex } from '../../../../src/kube/apiserver/authz/rbac-policy-index.ts'
import { rbacAuthorizer, ruleAllows } from '../../../../src/kube/apiserver/authz/rbac.ts'
import { RbacPolicyCache } from '../../../../src/kube/apiserver/authz/rbac-policy-cache.ts'
import {
  inMemoryTransport,
  type ApiRequest,
  type ApiRequestPipeline,
} from '../../../../src/kube/apiserver/index.ts'
import { WatchCacheContents } from '../../../../src/kube/apiserver/storage/watch-cache-contents.ts'
import {
  indexed,
  WatchCacheIndex,
} from '../../../../src/kube/apiserver/storage/watch-cache-index.ts'
import { StoredObject, textToStore } from '../../../../src/kube/apiserver/storage/stored-object.ts'
import type { WatchCache } from '../../../../src/kube/apiserver/storage/watch-cache.ts'
import type { JsonObject } from '../../../../src/proto/index.ts'
import { ADMIN, Caller } from '../../differential/caller.ts'
import { startApi, startUnloaded } from '../../../harness/api/api.ts'
import { APPLY, as, AUTHORIZATION, MERGE, RBAC } from './cases.ts'
import { NAMES, randomRule, RESOURCES, URLS, VERBS } from './random-policy.ts'

const HOME = '/api/v1/namespaces/default'
const ROLES = `${RBAC}/namespaces/default/roles`
const BINDINGS = `${RBAC}/namespaces/default/rolebindings`
const ROBOT = { name: 'system:serviceaccount:default:robot', groups: accountGroups('default') }

function role(name: string, rules: string) {
  const type = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'Role' }
  return { ...type, metadata: { name }, rules: parseRules(rules) }
}

function binding(name: string, kind = 'Role') {
  const subjects = [{ kind: 'ServiceAccount', namespace: 'default', name: 'robot' }]
  return { metadata: { name }, roleRef: { kind, name }, subjects }
}

/** A caller that shows only a bearer token. */
function bearerOf(server: ApiRequestPipeline, token: string): Caller {
  const handle = (request: ApiRequest) => {
    const headers = { ...request.headers, authorization: `Bearer ${token}` }
    return server.handle({ ...request, headers, peer: { type: 'unidentified' } })
  }
  return new Caller(inMemoryTransport({ handle }, ROBOT))
}

/** The service account `robot`, bound to the Role `own` with these rules. */
async function startWithRobot(
  t: Test,
  rules: string,
  options: Parameters<typeof startApi>[2] = {},
): Promise<{ admin: Caller; robot: Caller }> {
  const { server } = await startApi(t, undefined, options)
  const admin = new Caller(inMemoryTransport(server, ADMIN))
  await admin.must('POST', `${HOME}/serviceaccounts`, { metadata: { name: 'robot' } })
  const { status } = await admin.must('POST', `${HOME}/serviceaccounts/robot/token`, {})
  await admin.must('POST', ROLES, role('own', rules))
  await admin.must('POST', BINDINGS, binding('own'))
  return { admin, robot: bearerOf(server, (status as { token: string }).token) }
}

void test('a write of a role or binding applies to the very next request', async (t) => {
  const { admin, robot } = await startWithRobot(t, 'list on pods')
  const code = async (): Promise<number> => (await robot.call('GET', `${HOME}/secrets`)).code
  for (let round = 0; round < 10; round++) {
    await admin.must('PUT', `${ROLES}/more`, role('more', 'list on secrets'))
    const codes = [await code()]
    const writes = [
      () => admin.must('POST', BINDINGS, binding('more')),
      () => admin.must('PUT', `${ROLES}/more`, role('more', 'get on secrets')),
      () => admin.must('PUT', `${ROLES}/more`, role('more', '* on secrets')),
      () => admin.must('PATCH', `${BINDINGS}/more`, { subjects: null }, MERGE),
      () => admin.must('PUT', `${BINDINGS}/more`, binding('more')),
      () => admin.must('DELETE', `${round % 2 === 0 ? BINDINGS : ROLES}/more`),
    ]
    for (const write of writes) codes.push(await write().then(code))
    t.strictSame(codes, [403, 200, 403, 200, 403, 200, 403])
    await admin.call('DELETE', `${BINDINGS}/more`)
  }
})

void test('access reviews agree with what the impersonated account can do', async (t) => {
  const { admin } = await startWithRobot(t, 'list on pods; get delete on secrets named one')
  const requests = [
    ['GET', 'list', 'pods', '', true],
    ['GET', 'list', 'secrets', '', false],
    ['GET', 'get', 'secrets', 'one', true],
    ['GET', 'get', 'secrets', 'two', false],
    ['DELETE', 'delete', 'secrets', 'one', true],
    ['DELETE', 'deletecollection', 'secrets', '', false],
    ['POST', 'create', 'pods', '', false],
  ] as const
  for (const namespace of ['default', 'other']) {
    for (const [method, verb, resource, name, isGranted] of requests) {
      const resourceAttributes = { verb, resource, name, namespace }
      const spec = { resourceAttributes, user: ROBOT.name, groups: ROBOT.groups }
      const reviews = await Promise.all([
        admin.must('POST', `${AUTHORIZATION}/subjectaccessreviews`, { spec }),
        admin.must('POST', `${AUTHORIZATION}/namespaces/${namespace}/localsubjectaccessreviews`, {
          spec,
        }),
        admin.must('POST', `${AUTHORIZATION}/selfsubjectaccessreviews`, { spec }, as(ROBOT)),
      ])
      const path = `/api/v1/namespaces/${namespace}/${resource}/${name}`
      const { code } = await admin.call(method, path, undefined, as(ROBOT))
      const answers = [...reviews.map((one) => partOf(one, 'status')['allowed']), code !== 403]
      const expected = isGranted && namespace === 'default'
      t.strictSame(answers, [expected, expected, expected, expected], `${verb} ${path}`)
    }
  }
})

void test('a service account cannot raise its rights by roles or bindings', async (t) => {
  const writes = 'get create update patch on roles rolebindings in rbac.authorization.k8s.io'
  const { admin, robot } = await startWithRobot(t, `list on pods; ${writes}`)
  const more = role('own', `list on pods secrets; ${writes}`)
  await admin.must('POST', ROLES, role('secrets', 'list on secrets'))
  await admin.must('POST', BINDINGS, { ...binding('secrets'), subjects: [] })
  const addition = [{ op: 'add', path: '/rules/0/resources/-', value: 'secrets' }]
  const attempts: Parameters<Caller['call']>[] = [
    ['POST', ROLES, role('new', 'list on secrets')],
    ['POST', ROLES, role('new', 'escalate bind on roles in rbac.authorization.k8s.io')],
    ['POST', ROLES, role('new', 'impersonate on serviceaccounts')],
    ['POST', ROLES, role('new', '* on pods')],
    ['POST', ROLES, role('new', 'list on pods/*')],
    ['PUT', `${ROLES}/own`, more],
    ['PUT', `${ROLES}/new`, role('new', 'list on secrets')],
    ['PATCH', `${ROLES}/own`, { ...more, metadata: { finalizers: ['a/b'] } }, MERGE],
    ['PATCH', `${ROLES}/own`, more, { 'content-type': 'application/strategic-merge-patch+json' }],
    ['PATCH', `${ROLES}/own`, addition, { 'content-type': 'application/json-patch+json' }],
    ['PATCH', `${ROLES}/own?fieldManager=m&force=true`, more, APPLY],
    ['POST', BINDINGS, binding('cluster-admin', 'ClusterRole')],
    ['POST', BINDINGS, binding('edit', 'ClusterRole')],
    ['PUT', `${BINDINGS}/secrets`, binding('secrets')],
    ['PATCH', `${BINDINGS}/secrets`, binding('secrets'), MERGE],
  ]
  for (const attempt of attempts) {
    const { code, text } = await robot.call(...attempt)
    t.match(`${code} ${text}`, /^403 .*not currently held/, `${attempt[0]} ${attempt[1]}`)
  }
  const cluster = binding('cluster-admin', 'ClusterRole')
  t.equal((await robot.call('POST', `${RBAC}/clusterrolebindings`, cluster)).code, 403)
  t.equal((await robot.call('POST', BINDINGS, binding('later'))).code, 404, 'a future role')
  t.equal((await robot.call('GET', `${HOME}/secrets`)).code, 403)

  await robot.must('POST', ROLES, role('pods', 'list on pods named one'))
  t.equal((await robot.call('POST', BINDINGS, binding('pods'))).code, 201, 'it shares its own')

  const words = Array.from({ length: 1000 }, (_, at) => `w${at}`).join(' ')
  const huge = await robot.call('POST', ROLES, role('huge', `${words} on ${words} in ${words}`))
  t.match(huge.body, { code: 403, message: /more than 100000 permissions/ })
})

void test('a service account cannot raise its rights by impersonation', async (t) => {
  const { robot } = await startWithRobot(t, 'impersonate on serviceaccounts users groups')
  const other = 'system:serviceaccount:default:other'
  const path = '/apis/authentication.k8s.io/v1/selfsubjectreviews'
  const attempts = [
    ['users', { 'impersonate-user': 'system:kube-controller-manager' }],
    ['serviceaccounts', { 'impersonate-user': 'system:serviceaccount:kube-system:job-controller' }],
    ['groups', { 'impersonate-user': other, 'impersonate-group': 'system:masters' }],
    ['uids', { 'impersonate-user': other, 'impersonate-uid': '1' }],
    ['userextras', { 'impersonate-user': other, 'impersonate-extra-scopes': 'all' }],
  ] as const
  for (const [kind, headers] of attempts) {
    t.match((await robot.call('POST', path, {}, headers)).body, { code: 403, details: { kind } })
  }
  const review = await robot.must('POST', path, {}, { 'impersonate-user': other })
  t.equal(textIn(partOf(partOf(review, 'status'), 'userInfo'), 'username'), other)
})

void test('an RBAC rule for one name or a subresource reveals no other object', async (t) => {
  const { admin, robot } = await startWithRobot(t, 'list on secrets named one; watch on */status')
  for (const name of ['one', 'one-more', 'two']) {
    await admin.must('POST', `${HOME}/secrets`, { metadata: { name } })
  }
  const listed = await robot.must('GET', `${HOME}/secrets?fieldSelector=metadata.name%3Done`)
  t.match(listed, { items: { length: 1, 0: { metadata: { name: 'one' } } } })
  for (const path of ['two/status', '/status']) {
    t.equal((await robot.call('GET', `${HOME}/secrets/${path}?watch=true`)).code, 403)
  }
})

void test("an encoded slash in a URL does not bypass RBAC's API group check", async (t) => {
  const { robot } = await startWithRobot(t, '* on *')
  t.equal((await robot.call('GET', `${HOME}/secrets`)).code, 200)
  t.equal((await robot.call('GET', ROLES)).code, 403)
  const disguised = '/api/rbac.authorization.k8s.io/namespaces/default/v1%2Froles'
  t.equal((await robot.call('GET', disguised)).code, 404)
  t.equal((await robot.call('DELETE', `${disguised}/own`)).code, 404)
})

void test('an empty path segment does not get a resource URL authorized as discovery', async (t) => {
  const { robot } = await startWithRobot(t, 'list on pods')
  // An extension API server would get the request, and may ignore the empty step.
  t.equal((await robot.call('GET', '/apis/apps/v1//deployments')).code, 403)
  t.equal((await robot.call('GET', '/apis/apps/v1/')).code, 200)
})

void test('a request that needs RBAC gets a 503 until the cache is loaded', async (t) => {
  const { caller, load } = await startUnloaded(t)
  const admin = new Caller(inMemoryTransport(caller.server, ADMIN))
  const rules = parseRules('list on pods')
  const asked = [
    new Caller(inMemoryTransport(caller.server, ROBOT)).call('GET', `${HOME}/pods`),
    admin.call('GET', `${HOME}/pods`, undefined, as(ROBOT)),
  ]
  for (const { body } of await Promise.all(asked)) {
    t.match(body, { code: 503, details: { retryAfterSeconds: 1 } })
  }
  await load()
  await admin.must('POST', `${RBAC}/clusterroles`, { metadata: { name: 'own' }, rules })
  await admin.must('POST', `${RBAC}/clusterrolebindings`, binding('own', 'ClusterRole'))
  t.equal((await admin.call('GET', `${HOME}/pods`, undefined, as(ROBOT))).code, 200)
})

void test('the RBAC index agrees with a scan of all rules while roles change at random', async (t) => {
  const seed = 25
  const random = seededRandom(seed)
  const index = new RbacPolicyIndex()
  const authorize = rbacAuthorizer({ index } as RbacPolicyCache)
  const held = new Map<string, PolicyRule>()
  const counts = { allowed: 0, wrong: 0 }
  for (let step = 0; step < 5000; step++) {
    const name = `role-${random.below(40)}`
    const rule = randomRule(random, true)
    const { roleRef, subjects } = binding(name, 'ClusterRole')
    const bound = { metadata: { name }, roleRef: { ...roleRef, apiGroup: '' }, subjects }
    const lacks = pick(random, ['nothing', 'nothing', 'role', 'binding'])
    index.set(
      `clusterroles/${name}`,
      lacks === 'role' ? undefined : { metadata: { name }, rules: [rule] },
    )
    index.set(`clusterrolebindings/${name}`, lacks === 'binding' ? undefined : bound)
    if (lacks === 'nothing') held.set(name, rule)
    else held.delete(name)
    const [group, resources] = pick(random, Object.entries(RESOURCES))
    const [resource = '', subresource = ''] = pick(random, resources).split('/')
    const target = { group, resource, subresource, name: pick(random, ['', ...NAMES]) }
    const action: AuthzAction =
      step % 5 === 0
        ? { type: 'path', verb: 'get', path: pick(random, URLS) }
        : resourceAction({ verb: pick(random, VERBS), ...target })
    const isAllowed = [...held.values()].some((one) => ruleAllows(one, action))
    counts.allowed += Number(isAllowed)
    counts.wrong += Number(authorize(ROBOT, action).isAllowed !== isAllowed)
  }
  t.equal(counts.wrong, 0, `seed ${seed}`)
  t.ok(counts.allowed > 1000 && counts.allowed < 4000, `${counts.allowed} are allowed`)
})

void test('the RBAC index updates incrementally and is rebuilt only after missed changes', async (t) => {
  const cache = new WatchCacheContents()
  const policy = new RbacPolicyCache(() => cache as WatchCache)
  const entry = (name: string) => {
    const object = binding(name, 'ClusterRole')
    const path = `clusterrolebindings/${name}`
    return { path, now: indexed(new StoredObject(path, 1, textToStore(object)), object) }
  }
  const change = (name: string): void => cache.change(cache.revision + 1, [entry(name)])
  const held = (): string => {
    const grants = policy.index.grantsOf({ ...ROBOT, groups: ['system:unauthenticated'] }, '')
    return grants.map(({ roleRef }) => roleRef.name).join()
  }
  cache.restart(new WatchCacheIndex(), 1)
  t.equal(held(), 'system:public-info-viewer', 'the defaults count before the bootstrap')
  change('cluster-admin')
  t.equal(held(), 'cluster-admin')
  const { index } = policy
  change('a')
  cache.change(cache.revision + 1, [{ path: entry('cluster-admin').path, now: undefined }])
  t.equal(held(), 'a', 'and never again')
  t.equal(policy.index, index)

  change('b')
  change('c')
  cache.logs.of('clusterrolebindings/').forgetHalf()
  cache.logs.of('clusterrolebindings/').forgetHalf()
  t.equal(held(), 'a,b,c', 'changes that the log has dropped')
  const reloaded = new WatchCacheIndex()
  reloaded.set(entry('d').now)
  cache.restart(reloaded, cache.revision + 1)
  t.equal(held(), 'd', 'a reload')
})

void test('a role that may read everything cannot exec, as since Kubernetes 1.35', async (t) => {
  const { admin, robot } = await startWithRobot(t, 'get on *')
  await admin.must('POST', `${HOME}/serviceaccounts`, { metadata: { name: 'default' } })
  const spec = { containers: [{ name: 'c', image: 'i' }] }
  await admin.must('POST', `${HOME}/pods`, { metadata: { name: 'a' }, spec })
  for (const stream of ['exec', 'attach', 'portforward']) {
    const { text } = await robot.call('GET', `${HOME}/pods/a/${stream}?stdout=true&command=id`)
    t.match(text, new RegExp(`cannot create resource .*pods/${stream}`))
  }
  const rules = parseRules('get on nodes/proxy')
  await admin.must('POST', `${RBAC}/clusterroles`, { metadata: { name: 'own' }, rules })
  await admin.must('POST', `${RBAC}/clusterrolebindings`, binding('own', 'ClusterRole'))
  const exec = '/api/v1/nodes/n/proxy/exec/default/a/c?command=id'
  const upgrade = { connection: 'Upgrade', upgrade: 'websocket' }
  const { text } = await robot.call('GET', exec, undefined, upgrade)
  t.match(text, /cannot create resource .*nodes\/proxy/, "nor through the node's proxy")
  t.equal((await robot.call('GET', '/api/v1/nodes/n/proxy/healthz')).code, 404, 'a read passes')
})

void test('a namespaced reader cannot read history from before the namespace was recreated', async (t) => {
  const { admin, robot } = await startWithRobot(t, 'get on pods')
  const shop = '/api/v1/namespaces/shop'
  const begin = () => admin.must('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } })
  const versionOf = (object: JsonObject) => textIn(partOf(object, 'metadata'), 'resourceVersion')
  const first = versionOf(await begin())
  await admin.must('POST', `${shop}/secrets`, { metadata: { name: 'old-a' } })
  const then = versionOf(
    await admin.must('POST', `${shop}/secrets`, { metadata: { name: 'old-b' } }),
  )
  const page = partOf(await admin.must('GET', `${shop}/secrets?limit=1`), 'metadata')
  await admin.must('DELETE', `${shop}/secrets`)
  await admin.must('PUT', `${shop}/finalize`, { ...(await admin.must('DELETE', shop)), spec: {} })
  await admin.call('DELETE', shop)
  const began = versionOf(await begin())
  const reader = { ...role('reader', 'list watch on secrets'), kind: 'ClusterRole' }
  await admin.must('POST', `${RBAC}/clusterroles`, reader)
  await admin.must('POST', `${RBAC}/namespaces/shop/rolebindings`, binding('reader', 'ClusterRole'))
  await admin.must('PATCH', shop, { metadata: { labels: { changed: 'later' } } }, MERGE)

  const pasts = [
    `resourceVersion=${then}&resourceVersionMatch=Exact`,
    `resourceVersion=${then}&limit=5`,
    `continue=${textIn(page, 'continue')}`,
    `resourceVersion=${first}&watch=true&timeoutSeconds=1`,
  ]
  const read = async (query: string) => (await robot.call('GET', `${shop}/secrets?${query}`)).text
  for (const query of pasts) {
    t.match(await read(query), new RegExp(`too old resource version: \\d+ \\(${began}\\)`), query)
  }
  t.match(await read(`resourceVersion=${began}&resourceVersionMatch=Exact`), '"items":[]')
  t.match(await read(`resourceVersion=${first}`), '"items":[]', 'a lower bound shows the present')
  await admin.must('POST', `${RBAC}/clusterrolebindings`, binding('reader', 'ClusterRole'))
  for (const query of pasts) t.match(await read(query), 'old-b', `in all namespaces: ${query}`)
})

void test("a recreated namespace's old history is also hidden for resources in a separate store", async (t) => {
  const { admin, robot } = await startWithRobot(t, 'get on pods', { elsewhere: '/secrets' })
  const shop = '/api/v1/namespaces/shop'
  const begin = () => admin.must('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } })
  const versionOf = (object: JsonObject) => textIn(partOf(object, 'metadata'), 'resourceVersion')
  const add = (name: string) => admin.must('POST', `${shop}/secrets`, { metadata: { name } })
  await begin()
  const then = versionOf(await add('old-a'))
  await add('old-b')
  await admin.must('DELETE', `${shop}/secrets`)
  await admin.must('PUT', `${shop}/finalize`, { ...(await admin.must('DELETE', shop)), spec: {} })
  await admin.call('DELETE', shop)
  await begin()
  const reader = { ...role('reader', 'list watch on secrets'), kind: 'ClusterRole' }
  await admin.must('POST', `${RBAC}/clusterroles`, reader)
  await admin.must('POST', `${RBAC}/namespaces/shop/rolebindings`, binding('reader', 'ClusterRole'))

  const listed = versionOf(await robot.must('GET', `${shop}/secrets`))
  await add('new')
  const read = async (query: string) => (await robot.call('GET', `${shop}/secrets?${query}`)).text
  const watch = 'watch=true&timeoutSeconds=1'
  t.match(await read(`resourceVersion=${listed}&${watch}`), '"name":"new"', 'a list goes on')
  const pasts = ['resourceVersionMatch=Exact', watch].map((one) => `resourceVersion=${then}&${one}`)
  for (const query of pasts) t.match(await read(query), 'too old resource version', query)
  await admin.must('POST', `${RBAC}/clusterrolebindings`, binding('reader', 'ClusterRole'))
  for (const query of pasts) t.match(await read(query), 'old-a', `in all namespaces: ${query}`)
})
