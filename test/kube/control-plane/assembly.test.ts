import { generateKeyPairSync } from 'node:crypto'
import { text } from 'node:stream/consumers'
import { test, type Test } from 'tap'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { connect } from '../../../src/client/index.ts'
import { defaultObject, inUse, type Addon } from '../../../src/kube/addons/addon.ts'
import { csi } from '../../../src/kube/addons/csi-controllers/addon.ts'
import {
  Gateway,
  GatewayClass,
  HTTPRoute,
  ReferenceGrant,
} from '../../../src/kube/addons/gateway-api/types.ts'
import { helm } from '../../../src/kube/addons/helm/addon.ts'
import { HelmChart } from '../../../src/kube/addons/helm/resources.ts'
import { ingress } from '../../../src/kube/addons/ingress/addon.ts'
import { mesh } from '../../../src/kube/addons/mesh/addon.ts'
import { snapshots } from '../../../src/kube/addons/snapshots/addon.ts'
import { CustomResourceDefinition } from '../../../src/kube/api/generated/apiextensions.ts'
import { Deployment } from '../../../src/kube/api/generated/apps.ts'
import { Lease } from '../../../src/kube/api/generated/coordination.ts'
import {
  ConfigMap,
  Namespace,
  Pod,
  Secret,
  ServiceAccount,
} from '../../../src/kube/api/generated/core.ts'
import { ClusterRoleBinding } from '../../../src/kube/api/generated/rbac.ts'
import { NODE_FAILOVER_AT } from '../../../src/kube/api/objects/settings/node-failover.ts'
import { defaultPolicy } from '../../../src/kube/api/rbac/default-roles/default-policy.ts'
import { inMemoryTransport } from '../../../src/kube/apiserver/index.ts'
import { ApiClient } from '../../../src/kube/client/api-client.ts'
import { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { defineController } from '../../../src/kube/client/runner/controller.ts'
import { task } from '../../../src/kube/client/runner/writes.ts'
import { assembleControlPlane } from '../../../src/kube/control-plane/assembly.ts'
import type { ControlPlaneComponentOptions } from '../../../src/kube/control-plane/control-plane-components.ts'
import { selectControllers } from '../../../src/kube/control-plane/controller-selection.ts'
import { realClock as clock, realRandom } from '../../../src/os/index.ts'
import type { RpcChannel } from '../../../src/rpc/index.ts'
import { startUnloaded } from '../../harness/api/api.ts'
import { promptly } from '../../harness/until.ts'
import {
  checkCsi,
  checkIngress,
  checkMesh,
  checkSnapshots,
  FOREIGN,
  type AsAddon,
} from './addon-rights.ts'
import { checkHelmGuards } from './helm-rights.ts'

const OWN = 'keelson-controllers'
const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
const tokenKey = privateKey.export({ type: 'pkcs8', format: 'pem' })

type Choice = Omit<ControlPlaneComponentOptions, 'addresses' | 'authorities'>

function assemble(t: Test, openChannel: () => RpcChannel, choice?: Choice) {
  const addresses = { serviceAddress: '10.0.0.1', networks: ['10.0.0.0/24'], port: 6443 }
  const assembly = assembleControlPlane({
    client: connect({ endpoints: ['127.0.0.1:1'], openChannel }),
    clock,
    random: realRandom(),
    log: SILENT_LOG,
    tokenKey,
    components: choice && {
      ...choice,
      addresses: { ...addresses, address: undefined },
      authorities: { clients: 'ca', frontProxy: 'ca' },
    },
  })
  t.teardown(assembly.close)
  const transport = inMemoryTransport(assembly.api, { name: 'admin', groups: ['system:masters'] })
  const client = new KubeClient(new ApiClient({ transport, clock, name: 'test' }))
  return { ...assembly, transport, client }
}

async function holders(client: KubeClient): Promise<Record<string, string>> {
  const { items } = await client.list(Lease, { namespace: 'kube-system' })
  return Object.fromEntries(items.map((one) => [one.metadata.name, one.spec.holderIdentity ?? '']))
}

void test("--controllers selects controllers as kube-controller-manager's flag does", async (t) => {
  const names = (list: string): readonly string[] => {
    return [...new Set(selectControllers(list.split(',').filter(Boolean)).map(({ name }) => name))]
  }
  const all = names('*')
  const others = all.filter((name) => name !== 'deployment-controller')
  t.equal(others.length, all.length - 1)
  t.same(names('*,-deployment-controller'), others)
  t.same(names('-deployment,*'), others, 'an alias, in any order')
  t.same(names('replicaset'), ['replicaset-controller'])
  t.same(names('replicaset,-replicaset'), ['replicaset-controller'], 'the first entry decides')
  t.same(names('-replicaset'), [], 'without * nothing else is on')
  t.same(names(''), [])
  t.throws(() => names('*,-deploy'), /no controller "deploy"; the controllers are .*replicaset-c/)
})

void test("the controllers and scheduler hold Kubernetes' leader Leases and release them on close", async (t) => {
  const { openStore } = await startUnloaded(t)
  const open = (): RpcChannel => openStore(true)
  const choice = { holder: 'a', controllers: selectControllers(['*']), runsScheduler: true }
  const { client, transport, close } = assemble(t, open, choice)
  const labels = { app: 'web' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } }
  const spec = { selector: { matchLabels: labels }, template }
  await client.create(Deployment, { metadata: { namespace: 'default', name: 'web' }, spec })
  const pod = await promptly('the scheduler has tried the pod', async () => {
    const { items } = await client.list(Pod)
    return items.find(({ status }) => status?.conditions?.[0]?.reason === 'Unschedulable')
  })
  const managers = pod.metadata.managedFields?.map(({ manager }) => manager)
  t.same(managers?.toSorted(), ['kube-controller-manager', 'kube-scheduler'])
  const leases = (holder: string): Record<string, string> => {
    return { [OWN]: holder, 'kube-controller-manager': holder, 'kube-scheduler': holder }
  }
  t.same(await holders(client), leases('a'))

  const signal = new AbortController().signal
  const { body } = await transport({ method: 'GET', path: '/metrics', headers: {}, signal })
  const written = /^keelson_controller_writes_total\{controller="replicaset-controller"\} [1-9]/m
  t.match(await text(body), written)

  await close()
  t.same(await holders(assemble(t, open).client), leases(''))
})

void test("a new cluster's default roles are stored in bulk, identical to individual creates", async (t) => {
  const { openStore } = await startUnloaded(t)
  const choice = { holder: 'a', controllers: [], runsScheduler: false }
  const { client, ready, api } = assemble(t, () => openStore(true), choice)
  await ready
  await client.get(Namespace, { name: 'default' })
  const transport = inMemoryTransport(api, { name: OWN, groups: ['system:masters'] })
  const own = new KubeClient(new ApiClient({ transport, clock, name: OWN }))
  const timeless = (object: unknown) =>
    JSON.stringify(object, (key, value) =>
      ['uid', 'resourceVersion', 'creationTimestamp', 'time'].includes(key) ? '' : value,
    )
  const versions = new Set<string>()
  const wanted = defaultPolicy().filter(({ resource }) => !resource.isNamespaced)
  for (const { resource, object } of wanted) {
    const seeded = await own.get(resource, object.metadata)
    versions.add(seeded?.metadata.resourceVersion ?? 'missing')
    await own.delete(resource, object.metadata)
    await own.create(resource, object)
    t.equal(timeless(seeded), timeless(await own.get(resource, object.metadata)))
  }
  t.ok(wanted.length > 100 && versions.size <= 3, `${versions.size} revisions`)
})

void test('the controllers start even while the node failover ConfigMap cannot be written', async (t) => {
  const { openStore } = await startUnloaded(t)
  let isRefused = true
  const { client } = assemble(t, () => openStore(true), {
    holder: 'a',
    controllers: [],
    runsScheduler: false,
    nodeFailoverSeconds: 40,
    wrapTransport: (transport) => (request) => {
      const fails = isRefused && request.path.includes(`/${NODE_FAILOVER_AT.name}`)
      return fails ? Promise.reject(new Error('the webhook is down')) : transport(request)
    },
  })
  await promptly('its own Lease is held', async () => (await holders(client))[OWN])
  isRefused = false
  const stored = await promptly('it is stored', () => client.get(ConfigMap, NODE_FAILOVER_AT))
  t.same(stored.data, { seconds: '40' })
})

void test('with controllers and scheduler disabled, their Kubernetes leader Leases are not taken', async (t) => {
  const { openStore } = await startUnloaded(t)
  const open = (): RpcChannel => openStore(true)
  const { client, close } = assemble(t, open, {
    holder: 'a',
    controllers: [],
    runsScheduler: false,
  })
  await promptly('its own Lease is held', async () => (await holders(client))[OWN])
  await close()
  t.same(await holders(assemble(t, open).client), { [OWN]: '' })
})

void test('an add-on installs its CRD, and starts on first use with its own RBAC rules', async (t) => {
  const Widget = {
    apiVersion: 'a.test/v1',
    kind: 'Widget',
    plural: 'widgets',
    isNamespaced: false,
  }
  const schema = { openAPIV3Schema: { type: 'object' } }
  const definition = defaultObject(CustomResourceDefinition, {
    metadata: { name: 'widgets.a.test' },
    spec: {
      group: 'a.test',
      scope: 'Cluster',
      names: { kind: 'Widget', plural: 'widgets' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  })
  const inSystem = { metadata: { namespace: 'kube-system', name: 'made' } }
  const elsewhere = { metadata: { namespace: 'default', name: 'made' } }
  let refusal: unknown
  const write = task('write', async (client) => {
    // The authorizer may not have seen the new bindings yet. The runner then tries again.
    await client.apply(ConfigMap, elsewhere, 'test')
    await client.apply(Secret, inSystem, 'test')
    refusal = await client.apply(Secret, elsewhere, 'test').catch((error: unknown) => error)
  })
  let loads = 0
  const addon: Addon = {
    name: 'widgets',
    rules: 'create patch on configmaps',
    systemRules: 'create patch on secrets',
    objects: async () => [definition, defaultObject(Widget, { metadata: { name: 'default' } })],
    usedBy: [inUse(Widget, ({ metadata }) => metadata.name !== 'default')],
    load: async () => {
      loads++
      return [defineController({ name: 'widgets', for: Widget, plan: () => ({ writes: [write] }) })]
    },
  }
  const { openStore } = await startUnloaded(t)
  const choice = { holder: 'a', controllers: [], runsScheduler: false, addons: [addon] }
  const { client } = assemble(t, () => openStore(true), choice)
  const groups = await client.api.call('GET', '/apis')
  t.match(JSON.stringify(groups), '"a.test"', 'the first discovery waits for the CRD')
  await promptly('its objects exist', () => client.get(Widget, { name: 'default' }))
  t.equal(loads, 0)
  await client.create(Widget, { metadata: { name: 'mine' } })
  const seen = await promptly('its controller has run', async () => refusal)
  t.match(seen, { message: /forbidden/ })
  t.equal(loads, 1)
})

void test("the add-ons' service accounts cannot escalate to cluster admin", async (t) => {
  const { openStore } = await startUnloaded(t)
  const addons = [csi, snapshots, ingress, mesh]
  const choice = { holder: 'a', controllers: [], runsScheduler: false, addons }
  const { api, client } = assemble(t, () => openStore(true), choice)
  const asAddon: AsAddon = async (name) => {
    const binding = { name: `keelson:addon:${name}` }
    await promptly('it has its role', () => client.get(ClusterRoleBinding, binding))
    const user = { name: `system:serviceaccount:kube-system:keelson-${name}`, groups: [] }
    return new KubeClient(new ApiClient({ transport: inMemoryTransport(api, user), clock, name }))
  }
  await client.create(Secret, { metadata: FOREIGN })
  await client.api.call('GET', '/apis')
  await t.test(
    'the csi add-on can read only Secrets that classes or PVs name, and create only CSI PVs',
    (t) => checkCsi(t, client, asAddon),
  )
  await t.test('the snapshots add-on can read only the Secrets that a snapshot class names', (t) =>
    checkSnapshots(t, client, asAddon),
  )
  await t.test('the ingress add-on cannot give its proxy privileges or change other objects', (t) =>
    checkIngress(t, client, asAddon),
  )
  await t.test(
    'the mesh add-on cannot create token Secrets or access Secrets that are not its own',
    (t) => checkMesh(t, client, asAddon),
  )
})

void test('the mesh add-on injects its proxy only into pods of a labeled namespace', async (t) => {
  const { openStore } = await startUnloaded(t)
  const choice = { holder: 'a', controllers: [], runsScheduler: false, addons: [mesh] }
  const { client } = assemble(t, () => openStore(true), choice)
  const securityContext = {
    runAsNonRoot: true,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    seccompProfile: { type: 'RuntimeDefault' },
  } as const
  const addedIn = async (namespace: string, more: Record<string, string>) => {
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted', ...more }
    await client.create(Namespace, { metadata: { name: namespace, labels } })
    await client.create(ServiceAccount, { metadata: { namespace, name: 'default' } })
    const { spec } = await client.create(Pod, {
      metadata: { namespace, name: 'web' },
      spec: { containers: [{ name: 'main', image: 'app', securityContext }] },
    })
    return spec.initContainers?.map(({ name, imagePullPolicy }) => [name, imagePullPolicy])
  }
  t.equal(await addedIn('plain', {}), undefined)
  t.same(await addedIn('shop', { 'mesh.keelson.io/mode': 'strict' }), [
    ['keelson-proxy', 'IfNotPresent'],
  ])
  const config = { namespace: 'shop', name: 'keelson-mesh-config.default' }
  const { data } = await promptly('its configuration exists', () => client.get(Secret, config))
  t.ok(data?.['haproxy.cfg'])
})

void test('an upgrade updates the Gateway API CRDs and objects of an earlier release', async (t) => {
  const { openStore } = await startUnloaded(t)
  const { client } = assemble(t, () => openStore(true))
  const define = (plural: string, kind: string, name: string, approval: string) => {
    const schema = {
      openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
    }
    const group = 'gateway.networking.k8s.io'
    const annotations = { 'api-approved.kubernetes.io': approval }
    const version = { name, served: true, storage: true, schema, subresources: { status: {} } }
    return client.create(CustomResourceDefinition, {
      metadata: { name: `${plural}.${group}`, annotations },
      spec: {
        group,
        scope: kind === 'GatewayClass' ? 'Cluster' : 'Namespaced',
        names: { kind, plural },
        versions: [version],
      },
    })
  }
  const ours = "unapproved, Keelson's subset of Gateway API"
  await define('gatewayclasses', 'GatewayClass', 'v1', ours)
  await define('referencegrants', 'ReferenceGrant', 'v1beta1', ours)
  const foreign = await define('tlsroutes', 'TLSRoute', 'v1alpha2', 'https://example.com/1')
  const choice = { holder: 'a', controllers: [], runsScheduler: false }
  const earlier = assemble(t, () => openStore(true), { ...choice, addons: [] })
  const grant = { metadata: { namespace: 'default', name: 'old' }, spec: { from: [], to: [] } }
  const metadata = { name: 'keelson' }
  const spec = { controllerName: 'keelson.io/ingress' }
  const ignore = (): undefined => undefined
  await promptly('a grant', () => client.create(ReferenceGrant, grant).catch(ignore))
  await promptly('a class', () => client.create(GatewayClass, { metadata, spec }).catch(ignore))
  const lastTransitionTime = '1970-01-01T00:00:00Z'
  const status = { conditions: [{ type: 'Accepted', status: 'True', lastTransitionTime }] }
  await client.patch(GatewayClass, metadata, { status }, { subresource: 'status' })
  await earlier.close()

  assemble(t, () => openStore(true), { ...choice, addons: [ingress] })
  const v1 = { ...ReferenceGrant, apiVersion: 'gateway.networking.k8s.io/v1' }
  await promptly('the grant is served as v1', () => client.get(v1, grant.metadata))
  const amended = await promptly('the class has features', async () => {
    const found = await client.get(GatewayClass, metadata)
    return found?.status?.supportedFeatures && found
  })
  t.equal(amended.status?.conditions?.[0]?.lastTransitionTime, amended.metadata.creationTimestamp)
  const names = amended.status?.supportedFeatures?.map(({ name }) => name) ?? []
  t.same(names, names.toSorted())
  t.same((await client.get(CustomResourceDefinition, foreign.metadata))?.spec, foreign.spec)
  const site = { namespace: 'default', name: 'site' }
  const listeners = [{ name: 'http', protocol: 'HTTP', port: 80 }]
  const apiVersion = ReferenceGrant.apiVersion
  t.ok(await client.get({ ...GatewayClass, apiVersion }, metadata), 'the class is also v1beta1')
  t.same((await client.list({ ...HTTPRoute, apiVersion })).items, [])
  const beta = { ...Gateway, apiVersion }
  await client.create(beta, { metadata: site, spec: { gatewayClassName: 'keelson', listeners } })
  await promptly('a Gateway is served without TLSRoute v1', async () => {
    return (await client.get(Gateway, site))?.status?.listeners
  })
})

void test("the helm add-on extends k3s's HelmChart CRD, and only administrators can control it", async (t) => {
  const { openStore } = await startUnloaded(t)
  const text = { type: 'string' }
  const spec = { type: 'object', properties: { chart: text, later: text } }
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec } } }
  await assemble(t, () => openStore(true)).client.create(CustomResourceDefinition, {
    metadata: { name: 'helmcharts.helm.cattle.io' },
    spec: {
      group: 'helm.cattle.io',
      scope: 'Namespaced',
      names: { kind: 'HelmChart', plural: 'helmcharts' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  })
  const choice = { holder: 'a', controllers: [], runsScheduler: false, addons: [helm] }
  const { api, client } = assemble(t, () => openStore(true), choice)
  await client.api.call('GET', '/apis')
  const metadata = { namespace: 'default', name: 'old' }
  await client.create(HelmChart, { metadata, spec: { later: 'kept' } as object })
  const refused = await promptly('it has a status', async () => {
    const chart = await client.get(HelmChart, metadata)
    return chart?.status && chart
  })
  t.match(refused, { spec: { later: 'kept' }, status: { conditions: [{ reason: 'InvalidSpec' }] } })
  const transport = inMemoryTransport(api, { name: 'ann', groups: [] })
  await checkHelmGuards(t, client, new KubeClient(new ApiClient({ transport, clock, name: 'a' })))
})
