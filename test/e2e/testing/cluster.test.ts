import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { mock } from 'node:test'
import { pathToFileURL } from 'node:url'
import { test, type Test } from 'tap'
import { connect, prefix } from '../../../src/client/index.ts'
import * as kube from '../../../src/kube/sdk/index.ts'
import {
  startCluster,
  type ClusterOptions,
  type TestCluster,
} from '../../../src/local/testing/index.ts'
import { isAlive, MAIN, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'

const CRDS = 'examples/testing/crds'
const CONFIG_MAP = { apiVersion: 'v1', kind: 'ConfigMap' }

async function clusterOf(t: Test, options?: ClusterOptions): Promise<TestCluster> {
  const cluster = await startCluster(options)
  t.teardown(() => cluster.stop())
  return cluster
}

function storeOf(t: Test, endpoints: readonly string[], timeoutMs = 10_000) {
  const client = connect({ endpoints, timeoutMs })
  t.teardown(() => client.close())
  return client
}

test('startCluster with default options gives a working test cluster', async (t) => {
  mock.timers.enable()
  const cluster = await clusterOf(t)
  await cluster.apply({ ...CONFIG_MAP, metadata: { name: 'under-fake-timers' } })
  mock.timers.reset()
  const client = await kube.connectKube({ kubeconfig: cluster.kubeconfig })
  const folder = dirname(cluster.kubeconfig)

  t.test('a test cluster has a ready node, and keeps neither data nor keys on disk', async (t) => {
    const { items } = await client.list(kube.Node)
    const nodes = items.map(({ metadata, status }) => [
      metadata.name,
      kube.isTrue(status.conditions, 'Ready'),
    ])
    t.strictSame(nodes, [['sim-1', true]])
    t.strictSame(readdirSync(folder).toSorted(), ['kubeconfig', 'm1.sock', 'm1:2380'])
  })

  t.test('a test cluster binds a claim with its default StorageClass', async (t) => {
    const metadata = { namespace: 'default', name: 'data' }
    const resources = { requests: { storage: '1Gi' } }
    const spec = { accessModes: ['ReadWriteOnce' as const], resources }
    const claim = await client.create(kube.PersistentVolumeClaim, { metadata, spec })
    t.equal(claim.spec.storageClassName, 'standard')
    const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }]
    const containers = [{ name: 'c', image: 'busybox' }]
    await client.create(kube.Pod, { metadata, spec: { containers, volumes } })
    await until('the pod runs', async () => {
      return (await client.get(kube.Pod, metadata))?.status.phase === 'Running'
    })
    t.match(await client.get(kube.PersistentVolumeClaim, metadata), { status: { phase: 'Bound' } })
  })

  t.test('a test cluster answers while the test blocks its own event loop', async (t) => {
    const args = [MAIN, 'put', 'greeting', 'hello']
    const env = { ...process.env, ...cluster.env }
    t.equal(execFileSync(process.execPath, args, { env, encoding: 'utf8' }), 'OK\n')
  })

  t.test(
    'cluster.apply takes text, files and objects, and creates CRDs and Namespaces first',
    async (t) => {
      const greeting = 'apiVersion: example.com/v1\nkind: Greeting\nspec: { who: you }\n'
      const applied = await cluster.apply(
        `# A comment.\n---\n${greeting}metadata: { name: a, namespace: shop }\n---\n`,
        [
          {
            kind: 'List',
            items: [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } }],
          },
        ],
        pathToFileURL(CRDS),
        'examples/web.yaml',
      )
      t.strictSame(
        applied.map(({ kind, metadata }) => `${kind} ${kube.keyOf(metadata)}`),
        [
          'Greeting shop/a',
          'Namespace shop',
          'CustomResourceDefinition greetings.example.com',
          'Deployment default/web',
          'Service default/web',
          'Pod default/client',
        ],
      )
      await until('the Deployment is available', async () => {
        const web = await client.get(kube.Deployment, { namespace: 'default', name: 'web' })
        return web?.status.availableReplicas === 2
      })
    },
  )

  t.test('cluster.apply uses server-side apply, so an omitted field is removed', async (t) => {
    const metadata = { name: 'settings' }
    await cluster.apply({ ...CONFIG_MAP, metadata, data: { a: '1', b: '2' } })
    const [map] = await cluster.apply(JSON.stringify({ ...CONFIG_MAP, metadata, data: { a: '3' } }))
    t.strictSame(map?.['data'], { a: '3' })
    t.match(map?.metadata.managedFields, [{ manager: 'keelson-testing', operation: 'Apply' }])
  })

  t.test('cluster.apply explains what is wrong with an invalid manifest', async (t) => {
    const dir = temporaryDir(t)
    await t.rejects(cluster.apply(dir), { message: /holds no object in a \.yaml/ })
    const good = 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: never }\n'
    writeFileSync(join(dir, 'bad.yaml'), `${good}---\na: b\n c: d\n`)
    const cases: readonly [string | object, RegExp][] = [
      [dir, /bad\.yaml: yaml: line 5, column 4: /],
      ['absent.yaml', /^there is no file or folder \/.*absent\.yaml$/],
      ['just\nwords', /must be an object/],
      [CONFIG_MAP, /^ConfigMap has no metadata\.name$/],
      [{ apiVersion: 'a.b/v1', kind: 'C', metadata: { name: 'd' } }, /no kind C in a\.b\/v1/],
      [{ ...CONFIG_MAP, metadata: { name: 'Big' } }, /^cannot apply ConfigMap Big: .*invalid/],
    ]
    for (const [manifest, message] of cases) await t.rejects(cluster.apply(manifest), { message })
    t.equal(await client.get(kube.ConfigMap, { namespace: 'default', name: 'never' }), undefined)
  })

  t.test(
    'startControllers runs under a Lease, and rejects a controller without its CRD',
    async (t) => {
      const { kubeconfig } = cluster
      const labeller = kube.defineController({
        name: 'labeller',
        for: kube.ConfigMap,
        plan: (map) => {
          if (map.metadata.name !== 'settings' || map.metadata.labels !== undefined) return {}
          return { writes: [kube.patch(kube.ConfigMap, map, { metadata: { labels: { a: 'b' } } })] }
        },
      })
      const running = await kube.startControllers([labeller], { kubeconfig, lease: 'labeller' })
      const labelled = { labelSelector: 'a=b' }
      await until(
        'a label',
        async () => (await client.list(kube.ConfigMap, labelled)).items.length > 0,
      )
      const lease = () => client.get(kube.Lease, { namespace: 'kube-system', name: 'labeller' })
      t.ok((await lease())?.spec?.holderIdentity)
      await running.stop()
      t.notOk((await lease())?.spec?.holderIdentity)

      const absent = { apiVersion: 'a.b/v1', kind: 'C', plural: 'cs', isNamespaced: true }
      const idle = kube.defineController({ name: 'idle', for: absent, plan: () => ({}) })
      await t.rejects(
        kube.startControllers([idle], { kubeconfig }),
        /cannot list cs .* CRD installed/,
      )
    },
  )

  t.test(
    'a test cluster keeps its data when its only member is killed and restarted',
    async (t) => {
      await t.rejects(cluster.isolate(), /a single member has no peers/)
      await t.rejects(cluster.kill('m2'), /no member "m2"; the members are m1$/)
      t.equal(await cluster.killLeader(), 'm1')
      t.equal(await cluster.leader(), undefined)
      await t.rejects(cluster.killLeader(), /no quorum/)
      await cluster.restart()
      t.equal((await storeOf(t, cluster.endpoints).get('greeting'))?.valueText, 'hello')
      await cluster.apply({ ...CONFIG_MAP, metadata: { name: 'after-the-crash' } })
    },
  )

  t.test('disposing of a test cluster ends its process and deletes its folder', async (t) => {
    await cluster[Symbol.asyncDispose]()
    t.strictSame([isAlive(cluster.pid), existsSync(folder)], [false, false])
    await t.rejects(cluster.leader(), /the cluster was stopped/)
  })
})

test('a three-member test cluster survives faults, and reopens its data directory', async (t) => {
  const options = { members: 3, controllers: false, dataDir: join(temporaryDir(t), 'data') }
  const cluster = await clusterOf(t, options)
  const store = storeOf(t, cluster.endpoints)
  t.strictSame((await store.range(prefix('/'))).kvs, [], 'the store is empty until the API is used')
  await cluster.apply('examples/web.yaml')

  const killed = await cluster.killLeader()
  t.not(await cluster.leader(), killed)
  await store.put('a', 'without a member')
  await cluster.restart(killed)

  const isolated = await cluster.isolate()
  t.not(await cluster.leader(), isolated)
  await cluster.apply({ ...CONFIG_MAP, metadata: { name: 'kept' } })
  const own = cluster.members.filter(({ name }) => name === isolated).map((one) => one.endpoint)
  await t.rejects(storeOf(t, own, 200).get('a'), 'the isolated member has no quorum to read by')
  await cluster.heal()
  t.equal((await storeOf(t, own).get('a'))?.valueText, 'without a member')
  await cluster.stop()

  await t.rejects(startCluster({ ...options, members: 1 }), /a cluster of 3 members, not 1$/)
  const client = await kube.connectKube({ kubeconfig: (await clusterOf(t, options)).kubeconfig })
  t.ok(await client.get(kube.ConfigMap, { namespace: 'default', name: 'kept' }))
  t.strictSame((await client.list(kube.ReplicaSet)).items, [], 'no controller has acted')
})

test('startCluster rejects an invalid option and names it', async (t) => {
  const empty = join(temporaryDir(t), 'empty')
  mkdirSync(empty)
  const cases: readonly [object, RegExp][] = [
    [{ members: 0 }, /^members must be a whole number from 1 to 9, not 0$/],
    [{ nodes: '2' }, /^nodes must be a whole number from 0 to 5000, not '2'$/],
    [{ controllers: 'no' }, /^controllers must be true or false/],
    [{ crd: CRDS }, /^there is no option crd; the options are .*crds/],
    [{ dataDir: '' }, /^dataDir must be a path/],
    [{ crds: [CRDS, empty] }, /empty holds no CustomResourceDefinition$/],
  ]
  for (const [options, message] of cases) await t.rejects(startCluster(options), { message })
})
