import { generateKeyPairSync } from 'node:crypto'
import { test, type Test } from 'tap'
import { SILENT_LOG } from '../../../../src/base/index.ts'
import { connect, prefix } from '../../../../src/client/index.ts'
import { ClusterRole, ClusterRoleBinding } from '../../../../src/kube/api/generated/rbac.ts'
import { AUTOUPDATE } from '../../../../src/kube/api/rbac/default-roles/default-policy.ts'
import { group, parseRules } from '../../../../src/kube/api/rbac/default-roles/notation.ts'
import { ANONYMOUS, type ApiUser } from '../../../../src/kube/apiserver/authn/user.ts'
import { inMemoryTransport, type ApiRequest } from '../../../../src/kube/apiserver/index.ts'
import { ApiClient } from '../../../../src/kube/client/api-client.ts'
import { KubeClient, type KubeClientRequests } from '../../../../src/kube/client/kube-client.ts'
import { assembleControlPlane } from '../../../../src/kube/control-plane/assembly.ts'
import { reconcileDefaultRoles } from '../../../../src/kube/controllers/apiserver/default-roles.ts'
import { roleAggregation } from '../../../../src/kube/controllers/cluster/role-aggregation.ts'
import { realClock as clock, realRandom } from '../../../../src/os/index.ts'
import type { RpcChannel } from '../../../../src/rpc/index.ts'
import { promptly } from '../../../harness/until.ts'
import { ADMIN, Caller } from '../../differential/caller.ts'
import { readRecording } from '../../differential/recording.ts'
import { startUnloaded } from '../../../harness/api/api.ts'
import { DEFAULTS, policyObjects } from './default-objects.ts'

const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
const tokenKey = privateKey.export({ type: 'pkcs8', format: 'pem' })
const RECORDED = readRecording<object>(DEFAULTS)

/** A control plane whose only controller aggregates roles. */
function assemble(t: Test, openStore: (isTrusted: boolean) => RpcChannel) {
  const store = connect({ endpoints: ['127.0.0.1:1'], openChannel: () => openStore(true) })
  const addresses = { serviceAddress: '10.0.0.1', networks: ['10.0.0.0/24'], port: 6443 }
  const { api, close } = assembleControlPlane({
    client: store,
    clock,
    random: realRandom(),
    log: SILENT_LOG,
    tokenKey,
    components: {
      holder: 'a',
      controllers: [roleAggregation],
      runsScheduler: false,
      addresses: { ...addresses, address: undefined },
      authorities: { clients: 'ca', frontProxy: 'ca' },
    },
  })
  t.teardown(close)
  const code = async (user: ApiUser, method: string, path: string): Promise<number> => {
    const handle = (request: ApiRequest) => {
      return api.handle(
        user === ANONYMOUS ? { ...request, peer: { type: 'unidentified' } } : request,
      )
    }
    const caller = new Caller(inMemoryTransport({ handle }, user))
    return (await caller.call(method, path, method === 'GET' ? undefined : {})).code
  }
  const transport = inMemoryTransport(api, ADMIN)
  const client = new KubeClient(new ApiClient({ transport, clock, name: 'test' }))
  return { store, code, client, close }
}

void test('the default RBAC roles apply even before the cluster has stored them', async (t) => {
  const { store, code, client } = assemble(t, (await startUnloaded(t)).openStore)
  const ann = { name: 'ann', groups: [] }
  const answers = [
    [ANONYMOUS, '/version', 200],
    [ANONYMOUS, '/readyz', 200],
    [ANONYMOUS, '/apis', 403],
    [ANONYMOUS, '/api/v1/namespaces', 403],
    [ann, '/apis', 200],
    [ann, '/metrics', 403],
    [ann, '/api/v1/namespaces', 403],
  ] as const
  for (const [user, path, expected] of answers) {
    t.equal(await code(user, 'GET', path), expected, `${user.name} ${path}`)
  }
  t.equal((await store.range(prefix('/'), { countOnly: true })).count, 0, 'nothing is written')

  t.equal(await code({ name: 'system:kube-scheduler', groups: [] }, 'GET', '/api/v1/pods'), 200)
  t.strictSame(await policyObjects(client), RECORDED, "the bootstrap stores kube-apiserver's")
  for (const [user, path, expected] of answers) t.equal(await code(user, 'GET', path), expected)

  await client.delete(ClusterRoleBinding, { name: 'system:public-info-viewer' })
  t.equal(await code(ANONYMOUS, 'GET', '/version'), 403, 'a deleted default is gone')
})

void test('startup restores the default RBAC roles and keeps added rules and subjects', async (t) => {
  const { openStore, caller, load } = await startUnloaded(t)
  await load()
  const client = new KubeClient(caller.client())
  const extra = parseRules('get at /extra')
  const viewer = { kind: 'ClusterRole', name: 'view' }
  await caller.call('POST', '/api/v1/namespaces', { metadata: { name: 'default' } })
  await Promise.all([
    client.create(ClusterRole, {
      metadata: { name: 'system:kube-dns' },
      rules: [...extra, ...parseRules('* on services')],
    }),
    client.create(ClusterRole, {
      metadata: {
        name: 'system:heapster',
        labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults' },
        annotations: { [AUTOUPDATE]: 'false' },
      },
    }),
    client.create(ClusterRole, { metadata: { name: 'view' } }),
    client.create(ClusterRoleBinding, {
      metadata: { name: 'system:discovery' },
      roleRef: { ...viewer, name: 'system:discovery' },
      subjects: [group('guests')],
    }),
    client.create(ClusterRoleBinding, {
      metadata: { name: 'system:basic-user' },
      roleRef: viewer,
      subjects: [group('guests')],
    }),
  ])

  const started = assemble(t, openStore)
  const role = (name: string) => client.get(ClusterRole, { name })
  const binding = (name: string) => client.get(ClusterRoleBinding, { name })
  await promptly('it bootstraps without a request', () => binding('cluster-admin'))
  t.strictSame((await role('system:kube-dns'))?.rules, [
    ...extra,
    ...parseRules('* on services; list on endpoints; watch on endpoints'),
  ])
  t.match(await role('system:heapster'), { rules: null }, 'autoupdate is off')
  t.strictSame(
    (await binding('system:discovery'))?.subjects,
    ['guests', 'system:authenticated'].map(group),
  )
  t.has(await binding('system:basic-user'), {
    roleRef: { name: 'system:basic-user' },
    subjects: [group('system:authenticated')],
  })
  for (const name of ['view', 'edit', 'admin']) {
    const { rules } = RECORDED.find((one) => (one as { name: string }).name === name) as ClusterRole
    await promptly(
      `${name} has its rules`,
      async () => (await role(name))?.rules?.length === rules?.length,
    )
  }
  await started.close()

  const writes: string[] = []
  const counting: KubeClientRequests = {
    watch: (...request) => client.api.watch(...request),
    call: (method, path, ...rest) => {
      if (method !== 'GET') writes.push(path)
      return client.api.call(method, path, ...rest)
    },
  }
  await reconcileDefaultRoles(new KubeClient(counting), Promise.resolve())
  t.strictSame(writes, [], 'the next start writes nothing')
})

void test('an aggregated ClusterRole tracks the rules of the roles that it selects', async (t) => {
  const { client, code } = assemble(t, (await startUnloaded(t)).openStore)
  const labels = { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' }
  const metadata = { name: 'nodes' }
  const roleRef = { kind: 'ClusterRole', name: 'admin' }
  await client.create(ClusterRoleBinding, { metadata, roleRef, subjects: [group('admins')] })
  const answers = (what: string, expected: number): Promise<boolean> =>
    promptly(what, async () => {
      return (await code({ name: 'ann', groups: ['admins'] }, 'GET', '/api/v1/nodes')) === expected
    })
  t.ok(await answers('nothing grants it', 403))
  const rules = parseRules('list on nodes; list on nodes')
  await client.create(ClusterRole, { metadata: { ...metadata, labels }, rules })
  t.ok(await answers('admin has it through view and edit', 200))
  const view = await client.get(ClusterRole, { name: 'view' })
  t.strictSame(
    view?.rules?.filter(({ resources }) => resources?.includes('nodes')),
    rules.slice(1),
  )
  await client.patch(ClusterRole, metadata, { metadata: { labels: null } })
  t.ok(await answers('the label is gone', 403))
  await client.patch(ClusterRole, { name: 'admin' }, { rules })
  await promptly('an edit is undone', async () => {
    return (await client.get(ClusterRole, { name: 'admin' }))?.rules?.length !== rules.length
  })
  t.ok(await answers('the edit grants nothing', 403))
})
