import { X509Certificate } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { join } from 'node:path'
import t from 'tap'
import { HTTPRoute } from '../../../../src/kube/addons/gateway-api/types.ts'
import { AccessPolicy } from '../../../../src/kube/addons/mesh/access-policy.ts'
import { createAuthority } from '../../../../src/kube/pki/mesh.ts'
import { issueIdentity } from '../../../../src/kube/addons/mesh/identities.ts'
import { EDGE, fromEdge } from '../../../../src/kube/addons/mesh/calls.ts'
import { configs } from '../../../../src/kube/addons/mesh/configs.ts'
import { outboundOf } from '../../../../src/kube/addons/mesh/destinations.ts'
import { edgeIdentity, identities } from '../../../../src/kube/addons/mesh/identities.ts'
import { injectSidecar } from '../../../../src/kube/addons/mesh/injection.ts'
import { accessTo, policies } from '../../../../src/kube/addons/mesh/policies.ts'
import { routeStatus } from '../../../../src/kube/addons/mesh/routes.ts'
import { EDGE_IDENTITY, filesOf, IDENTITIES } from '../../../../src/kube/addons/mesh/secrets.ts'
import { secretData } from '../../../../src/kube/addons/haproxy/container.ts'
import { renderProxy } from '../../../../src/kube/addons/haproxy/render.ts'
import {
  ConfigMap,
  Namespace,
  Pod,
  Secret,
  Service,
  ServiceAccount,
} from '../../../../src/kube/api/generated/core.ts'
import { EndpointSlice } from '../../../../src/kube/api/generated/discovery.ts'
import type { KubeObject, Resource } from '../../../../src/kube/api/objects/resource.ts'
import type { Plan } from '../../../../src/kube/client/runner/controller.ts'
import { freePorts, runProgram } from '../../../../src/os/index.ts'
import { temporaryDir } from '../../../cluster/processes.ts'
import { actionsOf, NOW, planOf, stored, viewWith, writesOf } from '../../controllers/plan-rig.ts'
import {
  ask,
  echo,
  listenAsPool,
  NEEDS_PROXY,
  outcomeOf,
  startProxy,
} from '../proxy/running-proxy.ts'

const HOUR_MS = 3_600_000
const WEB = { namespace: 'default', name: 'web' }
const authority = await createAuthority(NOW)
const identity = await issueIdentity(authority, WEB, { now: NOW, lifetimeMs: 24 * HOUR_MS })
const credentials = { ca: authority.certificate, identity }
const account = stored(ServiceAccount, { metadata: WEB })
const issued = stored(
  Secret,
  IDENTITIES.draft(WEB, { ...filesOf(identity), 'ca.crt': credentials.ca }),
)

function namespace(name: string, mode?: string): Namespace {
  const labels = mode === undefined ? {} : { 'mesh.keelson.io/mode': mode }
  return stored(Namespace, { metadata: { name, labels } })
}

function member(name: string, podIP: string): Pod {
  const spec = { serviceAccountName: name, containers: [{ name: 'main', image: 'app' }] }
  return stored(Pod, injectSidecar({ metadata: { name }, spec, status: { podIP } }))
}

function service(
  name: string,
  addresses: readonly string[],
  at = 'default',
): readonly KubeObject[] {
  const ports = [
    { name: 'http', port: 80 },
    { name: 'db', port: 5432 },
  ]
  const clusterIP = `203.0.113.${name.length}`
  const labels = { 'kubernetes.io/service-name': name }
  const endpoints = addresses.map((address) => ({ addresses: [address], conditions: {} }))
  return [
    stored(Service, {
      metadata: { namespace: at, name },
      spec: { clusterIP, ports, sessionAffinity: 'ClientIP' },
    }),
    stored(EndpointSlice, {
      metadata: { namespace: at, name, labels },
      addressType: 'IPv4',
      ports,
      endpoints,
    }),
  ]
}

function custom<Type extends AccessPolicy | HTTPRoute>(
  { apiVersion, kind }: Resource<Type>,
  spec: Type['spec'],
  at = 'default',
): Type {
  const { metadata } = stored(ConfigMap, { metadata: { namespace: at, name: 'one' } })
  return { apiVersion, kind, metadata, spec } as Type
}

function route(rule: object = {}, parent: object = {}, at = 'default'): HTTPRoute {
  const parentRefs = [{ group: '', kind: 'Service', namespace: 'default', name: 'web', ...parent }]
  return custom(
    HTTPRoute,
    { parentRefs, rules: [{ backendRefs: [{ name: 'web', port: 80 }], ...rule }] },
    at,
  )
}

function writtenFiles(plan: Plan<unknown>): Readonly<Record<string, string>> {
  const [write] = writesOf(plan)
  const { data = {} } = (write?.verb === 'create' ? write.object : {}) as Partial<Secret>
  return Object.fromEntries(Object.entries(data).map(([name, text]) => [name, atob(text)]))
}

const MESH = [
  account,
  issued,
  namespace('default', 'strict'),
  member('web', '203.0.113.101'),
  ...service('web', ['203.0.113.101', '203.0.113.102']),
]

void t.test('the sidecar comes first and once, and some pods get none', async (t) => {
  const spec = { initContainers: [{ name: 'init' }], containers: [{ name: 'main' }] }
  const once = injectSidecar({ spec })
  t.same(
    once.spec?.initContainers?.map(({ name }) => name),
    ['keelson-proxy', 'init'],
  )
  t.same(injectSidecar(once), once)
  const metadata = { annotations: { 'mesh.keelson.io/image': 'own' } }
  t.equal(injectSidecar({ metadata, spec }).spec?.initContainers?.[0]?.image, 'own')
  for (const pod of [
    { spec: { ...spec, hostNetwork: true } },
    { metadata: { labels: { 'mesh.keelson.io/inject': 'false' } }, spec },
    { metadata: { annotations: { 'kubernetes.io/config.mirror': 'hash' } }, spec },
  ])
    t.equal(injectSidecar(pod), pod)
})

void t.test('a certificate names its account, and is renewed at half its lifetime', async (t) => {
  const certificate = new X509Certificate(identity.certificate)
  t.match(certificate.subjectAltName, 'URI:spiffe://cluster.local/ns/default/sa/web, DNS:')
  t.ok(certificate.verify(new X509Certificate(authority.certificate).publicKey))
  const system = (name: string) => ({ metadata: { namespace: 'kube-system', name } })
  const ca = (pair = authority) =>
    stored(Secret, { ...system('keelson-mesh-ca'), data: secretData(filesOf(pair)) })
  const lifetime = (certificateLifetime: string) =>
    stored(ConfigMap, { ...system('keelson-mesh'), data: { certificateLifetime } })
  const plan = (more: readonly KubeObject[], now = NOW) =>
    planOf(identities, [...MESH, ca(), ...more], { now })
  const renewal = ['issue a certificate for spiffe://cluster.local/ns/default/sa/web']
  t.equal(plan([]).wakeAt, NOW + 12 * HOUR_MS)
  t.same(actionsOf(plan([], NOW + 12 * HOUR_MS)), renewal)
  t.same(actionsOf(plan([lifetime('1h')])), renewal, 'a shorter lifetime applies at once')
  t.same(actionsOf(plan([lifetime('1s')])), [], 'a wrong one does not')
  t.same(actionsOf(plan([ca(await createAuthority(NOW))])), renewal, 'a new CA')
  t.same(
    actionsOf(plan([{ ...issued, data: { ...issued.data, 'tls.key': '' } } as Secret])),
    renewal,
  )
  t.same(actionsOf(planOf(identities, [account, issued])), [
    'delete secrets default/keelson-mesh-identity.web',
  ])
})

void t.test('a wrong policy or mode opens nothing, and the policy says why', async (t) => {
  const access = (...objects: readonly KubeObject[]) => accessTo(WEB, viewWith(objects))
  t.same(
    ['permissive', 'strict', 'stirct', undefined].map(
      (mode) => access(namespace('default', mode)).allowsPlainText,
    ),
    [true, false, false, true],
  )
  for (const [caller, cause] of [
    [{ serviceAccount: 'a }\n  http-request allow' }, 'serviceAccount is neither'],
    [{ serviceAccount: '*', namespace: '' }, 'namespace is neither'],
    [{ serviceAccount: '*', ports: [] }, 'ports needs'],
    [{ serviceAccount: '*', ports: [80, 0] }, 'ports has'],
  ] as const) {
    const policy = custom(AccessPolicy, { serviceAccount: 'web', allow: [caller] })
    t.same(access(namespace('default', 'permissive'), policy), {
      allowsPlainText: false,
      callers: [],
    })
    const { status, events } = planOf(policies, [policy, ...MESH])
    t.match(status, { conditions: [{ type: 'Accepted', status: 'False', message: cause }] })
    t.match(events?.[0], { reason: 'Invalid', message: cause })
  }
  const lost = planOf(policies, [custom(AccessPolicy, { serviceAccount: 'wbe' })])
  t.same(
    lost.events?.map(({ reason }) => reason),
    ['NotInMesh', 'ServiceAccountNotFound'],
  )
  const edited = (serviceAccount: string): AccessPolicy => {
    const policy = {
      ...custom(AccessPolicy, { serviceAccount }),
      status: { serviceAccount: 'web' },
    }
    const other = stored(ServiceAccount, { metadata: { name: 'other' } })
    return { ...policy, status: planOf(policies, [policy, other, ...MESH]).status } as AccessPolicy
  }
  t.same(access(edited('wbe')).callers, [], 'a misspelt account leaves the last one closed')
  t.equal(access(edited('other')).callers, undefined)
})

void t.test('a client expects each pod of the mesh to be its account', async (t) => {
  const view = viewWith([...MESH, ...service('other', ['203.0.113.103'], 'outside')])
  const { services } = outboundOf({ namespace: 'default', credentials, routes: [] }, view)
  t.same(
    services.map(({ port, routes }) => [port, routes?.length]),
    [
      [80, 1],
      [5432, undefined],
    ],
  )
  t.same(
    services[1]?.pool.servers.map(({ tls }) => tls?.serverName),
    ['web.default.mesh.keelson.internal', undefined],
  )
})

void t.test("a route in another namespace changes only that namespace's calls", async (t) => {
  const routes = [route({ backendRefs: [] }, {}, 'guest'), route({ timeouts: { request: '1s' } })]
  const view = viewWith([...MESH, namespace('guest', 'strict')])
  const actionIn = (namespace: string) =>
    outboundOf({ namespace, credentials, routes }, view).services[0]?.routes?.map(
      ({ action }) => action,
    )
  t.match(actionIn('default'), { length: 1, 0: { timeoutMs: 1000 } })
  t.same(actionIn('guest'), [{ type: 'forward', backends: [], timeoutMs: 0 }])
})

void t.test('a wrong route gets a condition, and its last good version stays', async (t) => {
  const reasons = (one: HTTPRoute) =>
    planOf(routeStatus, [one, ...MESH]).events?.map(({ reason }) => reason)
  const wrong = route({ timeouts: { request: 'soon' } })
  t.same(reasons(route()), [])
  t.same(reasons(wrong), ['UnsupportedValue'])
  t.same(reasons(route({}, { port: 81 })), ['NoMatchingParent'])
  t.same(reasons(route({}, { group: 'gateway.networking.k8s.io' })), ['NoMatchingParent'])
  t.same(reasons(route({}, {}, 'outside')), ['NotInMesh', 'BackendNotFound'])
  t.same(actionsOf(planOf(routeStatus, [route({}, { kind: 'Gateway' }), ...MESH])), [])
  const good = planOf(configs, [...MESH, route({ timeouts: { request: '7s' } })])
  t.match(writtenFiles(good)['haproxy.cfg'], 'timeout server 7000ms')
  t.same(
    writtenFiles(planOf(configs, [...MESH, wrong], { memory: good.memory })),
    writtenFiles(good),
  )
})

void t.test('a namespace that is too large does not hold back the others', async (t) => {
  const addresses = Array.from({ length: 14_000 }, (_, at) => `10.0.${at >> 8}.${at & 255}`)
  const small = [...MESH, namespace('small', 'strict'), ...service('db', ['203.0.113.9'], 'small')]
  const plan = planOf(configs, [
    ...small,
    namespace('big', 'strict'),
    ...service('large', addresses, 'big'),
  ])
  t.same(writtenFiles(plan), writtenFiles(planOf(configs, small)))
  t.match(plan.events, [{ reason: 'MeshTooLarge', message: 'the Services of big in' }])
})

void t.test('HAProxy accepts the configurations without a warning', NEEDS_PROXY, async (t) => {
  const allow = [
    { serviceAccount: 'web', ports: [80, 81] },
    { namespace: '*', serviceAccount: '*' },
  ]
  for (const more of [
    [namespace('default', 'permissive')],
    [custom(AccessPolicy, { serviceAccount: '*', allow }), route({ retry: { codes: [503] } })],
  ]) {
    const dir = temporaryDir(t)
    const files = writtenFiles(planOf(configs, [...MESH, ...more]))
    for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text)
    const check = ['haproxy', '-c', '-dW', '-f', join(dir, 'haproxy.cfg')]
    await t.resolves(runProgram(['env', `PROXY_FILES=${dir}`, ...check]))
  }
})

void t.test('a client refuses a server of another account or CA', NEEDS_PROXY, async (t) => {
  const valid = { now: Date.now(), lifetimeMs: HOUR_MS }
  const [ca, otherCa] = await Promise.all([createAuthority(valid.now), createAuthority(valid.now)])
  const server = createServer({ ca: ca.certificate, requestCert: true }, echo('web'))
  const { servers } = await listenAsPool(t, 'web', server)
  const client = await issueIdentity(ca, { namespace: 'default', name: 'client' }, valid)
  const view = viewWith([member('web', '127.0.0.1'), ...service('web', ['127.0.0.1'])])
  const own = {
    namespace: 'default',
    credentials: { ca: ca.certificate, identity: client },
    routes: [],
  }
  const tls = outboundOf(own, view).services[0]?.pool.servers[0]?.tls
  const [port = 0] = await freePorts(1)
  const backends = [{ weight: 1, pool: { name: 'web', servers, tls } }]
  const action = {
    type: 'forward',
    backends,
    retry: { attempts: 0, statuses: [], onTimeout: false },
  } as const
  await startProxy(
    t,
    renderProxy({
      listeners: [
        { protocol: 'http', address: '127.0.0.1', port, routes: [{ match: {}, action }] },
      ],
    }),
  )
  for (const [signer, at, outcome] of [
    [ca, { ...WEB, name: 'other' }, '503'],
    [ca, { ...WEB, namespace: 'other' }, '503'],
    [ca, { namespace: 'other', name: tls?.serverName ?? '' }, '503'],
    [otherCa, WEB, '503'],
    [ca, WEB, 'web /'],
  ] as const) {
    const { certificate: cert, key } = await issueIdentity(signer, at, valid)
    server.setSecureContext({ ca: ca.certificate, cert, key })
    t.equal(await outcomeOf(ask(port, '/')), outcome)
  }
})

void t.test("the edge shows its identity only to pods of a Service's namespace", async (t) => {
  const files = { ...filesOf(identity), 'ca.crt': credentials.ca }
  const edge = stored(Secret, EDGE_IDENTITY.draft(EDGE, files))
  const view = viewWith([edge, member('web', '10.0.0.1')])
  const servers = ['10.0.0.1', '10.0.0.2'].map((address) => ({ address, port: 80 }))
  const namesFrom = (at: string) =>
    fromEdge(view, at, { name: 'p', servers }, true).servers.map(({ tls }) => tls?.serverName)
  t.same(namesFrom('default'), ['web.default.mesh.keelson.internal', undefined])
  t.same(namesFrom('other'), [undefined, undefined])
  t.match(actionsOf(planOf(edgeIdentity, [edge])), [/^delete secrets/], 'it goes with the last pod')
})
