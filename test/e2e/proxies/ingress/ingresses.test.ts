import { generateKeyPairSync } from 'node:crypto'
import { test } from 'tap'
import { ingresses } from '../../../../src/kube/addons/ingress/ingresses/controller.ts'
import {
  CONTROLLER_NAME,
  DEFAULT_CLASS_MARK,
  STATUS_PORT,
} from '../../../../src/kube/addons/ingress/names.ts'
import { Deployment } from '../../../../src/kube/api/generated/apps.ts'
import { ConfigMap, Node, Secret, Service } from '../../../../src/kube/api/generated/core.ts'
import {
  Ingress,
  IngressClass,
  type HTTPIngressPath,
  type IngressSpec,
} from '../../../../src/kube/api/generated/networking.ts'
import { PodDisruptionBudget } from '../../../../src/kube/api/generated/policy.ts'
import type { Draft, KubeObject } from '../../../../src/kube/api/objects/resource.ts'
import { SIMULATED_LABEL } from '../../../../src/kube/api/objects/simulated.ts'
import { freePorts } from '../../../../src/os/index.ts'
import { until } from '../../../harness/until.ts'
import { makeCertificates } from '../../../harness/certificates.ts'
import {
  actionsOf,
  planOf,
  stored,
  wokenBy,
  writesOf,
} from '../../../kube/controllers/plan-fixtures.ts'
import { ask, NEEDS_PROXY, outcomeOf, startProxy } from '../running-proxy.ts'
import {
  echoServices,
  eventsOf,
  filesOf,
  metadataOf,
  moved,
  serviceOf,
  storedProxy,
  tlsSecret,
  waitingProxyPod,
  written,
} from './objects.ts'

const CLASSES = [
  stored(IngressClass, {
    metadata: { name: 'keelson', annotations: { [DEFAULT_CLASS_MARK]: 'true' } },
    spec: { controller: CONTROLLER_NAME },
  }),
  stored(IngressClass, { metadata: { name: 'other' }, spec: { controller: 'example.com/other' } }),
]

function plan(objects: readonly KubeObject[], memory?: unknown) {
  return planOf(ingresses, [...CLASSES, ...objects], { memory })
}

function ingress(key: string, spec: Draft<IngressSpec>, age?: number): Ingress {
  return stored(Ingress, { metadata: metadataOf(key, age), spec })
}

function backend(name: string) {
  return { service: { name, port: { name: 'http' } } }
}

function rule(
  host: string | undefined,
  path: string,
  name: string,
  pathType: HTTPIngressPath['pathType'] = 'Prefix',
) {
  return { host, http: { paths: [{ path, pathType, backend: backend(name) }] } }
}

function settings(data: Record<string, string>): ConfigMap {
  return stored(ConfigMap, { metadata: metadataOf('kube-system/keelson-ingress'), data })
}

const WEB = ingress('web', { rules: [rule('a.test', '/', 'a')] })

void test(
  'HAProxy serves valid Ingresses although other Ingresses are invalid',
  NEEDS_PROXY,
  async (t) => {
    const { ca, sign } = await makeCertificates()
    const pair = await sign({ hosts: ['a.test', '*.w.test'] })
    const otherKey = (await sign({})).key
    const edKey = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' })
    const badPairs = {
      mismatch: { ...pair, key: otherKey },
      text: { cert: 'x', key: 'y' },
      edwards: { ...pair, key: edKey },
    }
    const result = plan([
      ...(await echoServices(t, 'a', 'b', 'fallback', 'late/c')),
      tlsSecret('good', { cert: `comment\n${pair.cert}\n-----BEGIN X-----\n`, key: pair.key }),
      ...Object.entries(badPairs).map(([name, bad]) => tlsSecret(`late/${name}`, bad)),
      ingress('first', {
        rules: [
          rule('a.test', '/x', 'a'),
          rule('a.test', '/x/y/', 'b'),
          rule('a.test', '/x', 'b', 'Exact'),
          rule('*.w.test', '/', 'b'),
        ],
        tls: [{ secretName: 'good' }],
      }),
      ingress('second', {
        rules: [
          rule('a.test', '/x', 'b'),
          rule('d.test', '/x', 'a'),
          rule('d.test', '/gone', 'gone'),
        ],
        defaultBackend: backend('fallback'),
      }),
      ingress(
        'late/late',
        {
          rules: [
            rule('a.test', '/x/z', 'c'),
            rule('v.w.test', '/', 'c'),
            rule(undefined, '/z', 'c'),
            rule('c.test', '/a\nb', 'c'),
            rule('c.test', '', 'c', 'ImplementationSpecific'),
          ],
          tls: [...Object.keys(badPairs), 'missing'].map((secretName) => ({
            secretName,
            hosts: ['c.test'],
          })),
        },
        60,
      ),
      ingress('foreign', { ingressClassName: 'other', rules: [rule('f.test', '/', 'a')] }),
    ])

    await t.test('each invalid backend, host, path and certificate gets an Event', async (t) => {
      t.match(eventsOf(result), [
        'second BackendNotFound: the Service default/gone does not exist',
        'late HostTaken: an Ingress of another namespace already uses the host a.test',
        'late HostTaken: an Ingress of another namespace already uses the host v.w.test',
        'late InvalidPath: "/a\\nb" is not a path',
        'late InvalidCertificate: the Secret late/mismatch is not valid: tls.key is not the key of',
        'late/text is not valid: tls.crt has no PEM data',
        'late/edwards is not valid: the key must be RSA, or ECDSA',
        'the Secret late/missing does not exist',
      ])
    })

    const [plain = 0, secure = 0, status = 0] = await freePorts(3)
    await startProxy(t, moved(filesOf(result), { 80: plain, 443: secure, [STATUS_PORT]: status }))

    await t.test(
      'requests are routed by host and longest path, or else to the default backend',
      async (t) => {
        const table = {
          'a.test/x': 'b /x',
          'a.test/x/': 'a /x/',
          'a.test/x/y': 'b /x/y',
          'a.test/x/z': 'a /x/z',
          'a.test/z': 'fallback /z',
          'v.w.test/': 'b /',
          'u.v.w.test/': 'fallback /',
          'd.test/gone': '503',
          'c.test/': 'late/c /',
          'f.test/': 'fallback /',
          'e.test/z': 'late/c /z',
        }
        for (const [url, expected] of Object.entries(table)) {
          const { host, pathname } = new URL(`http://${url}`)
          t.equal(await outcomeOf(ask(plain, pathname, { headers: { host } })), expected, url)
        }
      },
    )

    await t.test(
      'TLS works for hosts with a valid certificate, and fails for a host without one',
      async (t) => {
        const overTls = (host: string) => outcomeOf(ask(secure, '/x', { ca, headers: { host } }))
        t.equal(await overTls('a.test'), 'b /x')
        t.equal(await overTls('v.w.test'), 'b /x')
        t.equal(await overTls('c.test'), 'EPROTO')
      },
    )
  },
)

void test('the ingress proxy exists only while an Ingress uses it, and the Ingress gets its address', async (t) => {
  t.same(actionsOf(plan([])), [])
  const objects = [WEB, ...serviceOf('a')]
  const first = plan(objects)
  const actions = (verb: string, ...kinds: string[]) =>
    kinds.map((kind) => `${verb} ${kind} kube-system/keelson-ingress`)
  t.same(actionsOf(first), actions('create', 'secrets', 'deployments', 'services'))
  const status = { loadBalancer: { ingress: [{ ip: '203.0.113.9' }] } }
  const proxy = storedProxy(first).map((one) =>
    one.kind === Service.kind ? { ...one, status } : one,
  )
  const ready = proxy.map((one) =>
    one.kind === Deployment.kind ? { ...one, status: { availableReplicas: 1 } } : one,
  )
  const { memory, wakeAt: now = 0 } = plan([...objects, ...proxy])
  const later = (all: readonly KubeObject[]) =>
    planOf(ingresses, [...CLASSES, ...objects, ...all], { memory, now })
  t.same(actionsOf(later(proxy)), [], 'no address before the proxy has a pod')
  t.same(actionsOf(plan([...objects, ...ready])), [], 'nor before that has loaded the rules')
  t.has(written(later(ready), Ingress), [{ status }])
  const served = { ...WEB, status }
  t.same(actionsOf(plan([served, ...serviceOf('a'), ...proxy])), [], 'then nothing is left to do')

  const given = { ...served, spec: { ...WEB.spec, ingressClassName: 'other' } }
  const removal = actions('delete', 'deployments', 'services', 'secrets')
  t.same(actionsOf(plan([given, ...proxy])), ['update ingresses default/web', ...removal])
  const taken = { ...given, status: { loadBalancer: { ingress: [{ ip: '203.0.113.8' }] } } }
  t.same(actionsOf(plan([taken, ...proxy])), removal, "another controller's address stays")

  const typo = { ...served, spec: { ...WEB.spec, ingressClassName: 'kelson' } }
  const kept = plan([typo, ...serviceOf('a'), ...proxy])
  t.same(eventsOf(kept), ['web InvalidClass: the IngressClass kelson does not exist'])
  t.same(actionsOf(kept), [], 'an Ingress that was served stays so with a wrong class')
  t.same(actionsOf(plan([typo])), [], 'a new one is not served')
  t.same(eventsOf(plan([typo], kept.memory)), [], 'a problem is reported once')
  const node = stored(Node, { metadata: { name: 'n', labels: { [SIMULATED_LABEL]: 'true' } } })
  t.match(eventsOf(plan([...objects, node])), ['web Simulated'])
})

void test("an older Ingress cannot be edited to take a host from another namespace's Ingress", async (t) => {
  const web = ingress('web', { rules: [rule('a.test', '/', 'a'), rule('*.w.test', '/', 'a')] })
  const old = (...hosts: string[]) =>
    ingress('old/old', { rules: hosts.map((host) => rule(host, '/', 'a')) }, 9000)
  const services = [...serviceOf('a'), ...serviceOf('old/a')]
  const proxy = storedProxy(plan([web, old('old.test'), ...services]))
  const changed = [old('old.test', 'a.test', 'v.w.test'), ...services, ...proxy]
  const refused = plan([web, ...changed])
  t.match(eventsOf(refused), [/^old HostTaken.* a.test/, /^old HostTaken.* v.w.test/])
  t.same(actionsOf(refused), [])
  const released = ingress('web', { rules: [rule('b.test', '/', 'a')] })
  t.same(eventsOf(plan([released, ...changed])), [], 'a host that is given up is free')
})

void test("an Ingress with another controller's annotation or wildcard path gets a warning", async (t) => {
  const annotations = { 'nginx.ingress.kubernetes.io/affinity': 'cookie', 'helm.sh/hook': 'x' }
  const rules = [rule('a.test', '/*', 'a', 'ImplementationSpecific')]
  const chart = stored(Ingress, { metadata: { ...WEB.metadata, annotations }, spec: { rules } })
  t.match(eventsOf(plan([chart, ...serviceOf('a')])), [
    /^web IgnoredAnnotations: .*: nginx.ingress.kubernetes.io.affinity$/,
    'web LiteralPath: "/*" is matched as a literal prefix',
  ])
})

void test("an Ingress gets an Event if the proxy's image cannot be pulled", async (t) => {
  const first = plan([WEB, ...serviceOf('a')])
  const objects = [WEB, ...serviceOf('a'), ...storedProxy(first)]
  t.same(eventsOf(plan([...objects, waitingProxyPod(first, 'ContainerCreating')])), [])
  const pod = waitingProxyPod(first, 'ErrImagePull')
  t.equal(wokenBy(ingresses, undefined, pod, objects).length, 1)
  const stuck = plan([...objects, pod])
  t.same(eventsOf(stuck), [
    'web ProxyImageMissing: the proxy kube-system/keelson-ingress cannot pull its image haproxy:0',
  ])
  t.same(eventsOf(plan([...objects, waitingProxyPod(first, 'ImagePullBackOff')], stuck.memory)), [])
})

void test('the ingress proxy keeps the last valid certificate if a TLS Secret is damaged', async (t) => {
  const { server } = await makeCertificates()
  const objects = [ingress('web', { ...WEB.spec, tls: [{ secretName: 'tls' }] }), ...serviceOf('a')]
  const proxy = storedProxy(plan([...objects, tlsSecret('tls', server)]))
  const damaged = plan([...objects, ...proxy, tlsSecret('tls', { ...server, key: '' })])
  t.same(actionsOf(damaged), [])
  t.match(eventsOf(damaged), [/tls.key has no PEM data; its last good certificate stays in use/])
  t.same(
    Object.keys(filesOf(plan([...objects, ...proxy]))).filter((name) => name.endsWith('.pem')),
    [],
    'a deleted one does not',
  )
})

void test("the ingress ConfigMap's settings apply, and invalid values change nothing", async (t) => {
  const objects = [
    WEB,
    ...serviceOf('a'),
    ingress('late/web', WEB.spec, 60),
    ...serviceOf('late/a'),
  ]
  const first = plan([
    ...objects,
    settings({ image: 'proxy:1', replicas: '3', shareHosts: 'true', maxHeaderKiB: '100' }),
  ])
  t.same(eventsOf(first), [])
  const { spec } = written(first, Deployment)[0] ?? {}
  t.has(spec, { replicas: 3, template: { spec: { containers: [{ image: 'proxy:1' }] } } })
  const config = written(first, Secret)[0]?.data?.['haproxy.cfg'] ?? ''
  t.match(Buffer.from(config, 'base64').toString(), 'tune.bufsize 106496\n')
  const wrong = settings({
    image: 'a b',
    replicas: '-1',
    shareHosts: 'yes',
    colour: 'red',
    maxHeaderKiB: '1\nx',
  })
  const second = plan([...objects, ...storedProxy(first), wrong])
  t.same(actionsOf(second), [])
  t.match(eventsOf(second), [
    'image must be',
    'shareHosts must be',
    'maxHeaderKiB must be',
    'there is no setting colour',
    'replicas must be',
  ])
  const reset = plan([WEB, ...storedProxy(first)])
  t.match(writesOf(reset)[1], {
    patch: { spec: { replicas: 3, template: { spec: { containers: [{ image: 'haproxy:' }] } } } },
  })
})

void test("if the proxy's config outgrows its Secret, the large namespace's newest Ingress is dropped", async (t) => {
  const large = (key: string, age: number) => {
    const rules = Array.from({ length: 600 }, (_, at) =>
      rule('big.test', `/${age}/${at}${'x'.repeat(900)}`, 'a'),
    )
    return ingress(key, { rules }, age)
  }
  const result = plan([
    large('big/old', 9000),
    large('big/new', 8000),
    WEB,
    ...serviceOf('a'),
    ...serviceOf('big/a'),
  ])
  t.match(eventsOf(result), [/^new ConfigurationTooLarge/])
  t.match(filesOf(result)['haproxy.cfg'], /default_a:80/)
})

void test(
  "if a protected Ingress does not fit the proxy's config, its Service answers 503",
  NEEDS_PROXY,
  async (t) => {
    const filler = Array.from({ length: 1200 }, (_, at) =>
      rule('a.test', `/${at}${'x'.repeat(900)}`, 'a'),
    )
    const admin = ingress('admin', { rules: [rule('a.test', '/admin', 'a'), ...filler] }, 60)
    const annotations = { 'nginx.ingress.kubernetes.io/allowlist-source-range': '10.0.0.0/8' }
    const result = plan([
      { ...admin, metadata: { ...admin.metadata, annotations } },
      ingress('web', { rules: [rule('a.test', '/', 'a'), rule('a.test', '/b', 'b')] }),
      ...(await echoServices(t, 'a', 'b')),
    ])
    const [plain = 0, status = 0] = await freePorts(2)
    await startProxy(t, moved(filesOf(result), { 80: plain, [STATUS_PORT]: status }))
    const get = (path: string) => outcomeOf(ask(plain, path, { headers: { host: 'a.test' } }))
    t.same([await get('/admin'), await get('/b')], ['503', 'b /b'])
    t.match(eventsOf(result), [/^web ConfigurationTooLarge: the Ingress admin/, /^admin Conf/])
  },
)

void test(
  'the ingress proxy follows the metricsFrom and accessLog settings',
  NEEDS_PROXY,
  async (t) => {
    const [plain = 0, status = 0] = await freePorts(2)
    const objects = [WEB, ...(await echoServices(t, 'a'))]
    const filesWith = (...more: readonly KubeObject[]) =>
      moved(filesOf(plan([...objects, ...more])), { 80: plain, [STATUS_PORT]: status })
    const { load, program } = await startProxy(t, filesWith())
    const statusOf = async (path: string, localAddress: string) =>
      (await ask(status, path, { localAddress })).status
    const get = (path: string) => ask(plain, path, { headers: { host: 'a.test' } })
    t.equal(await statusOf('/metrics', '127.0.0.3'), 200)
    await load(filesWith(settings({ metricsFrom: '127.0.0.1' })))
    await until('others may not', async () => (await statusOf('/metrics', '127.0.0.3')) === 403)
    t.equal(await statusOf('/healthz', '127.0.0.3'), 200)
    t.equal(await statusOf('/metrics', '127.0.0.1'), 200)
    await get('/unlogged')

    const chosen = settings({ metricsFrom: '127.0.0.2/31', accessLog: 'true' })
    await load(filesWith(chosen))
    await until('the range may read', async () => (await statusOf('/metrics', '127.0.0.3')) === 200)
    t.equal(await statusOf('/metrics', '127.0.0.4'), 403)
    await until('a request is logged', async () => {
      await get('/page?token=secret')
      return program.stdout.includes('/page')
    })
    t.match(program.stdout, /^\S+ 127.0.0.1 "GET" "a.test" "\/page" 200 \d+ \d+ default_a:80 /m)
    t.notMatch(program.stdout, /secret|unlogged/)

    const wrong = settings({ metricsFrom: 'all', accessLog: 'yes' })
    const kept = plan([...objects, ...storedProxy(plan([...objects, chosen])), wrong])
    t.same(actionsOf(kept), [], 'wrong values change nothing')
    t.match(eventsOf(kept), ['accessLog must be', 'metricsFrom must be'])
  },
)

void test('only Services and Secrets that an Ingress names, and the settings, trigger a reconcile', async (t) => {
  const secure = ingress('web', { ...WEB.spec, tls: [{ secretName: 'tls' }] })
  const secret = (key: string) => stored(Secret, { metadata: metadataOf(key) })
  const wakes = (object: KubeObject) => wokenBy(ingresses, undefined, object, [secure]).length > 0
  t.ok([...serviceOf('a'), secret('tls'), settings({})].every(wakes))
  t.notOk([...serviceOf('b'), ...serviceOf('late/a'), secret('other')].some(wakes))
})

void test('the ingress proxy has two replicas on two nodes, unless a user has scaled it', async (t) => {
  const node = (name: string, key?: string) =>
    stored(Node, {
      metadata: { name },
      spec: { taints: key ? [{ key, effect: 'NoSchedule' }] : [] },
    })
  const first = plan([WEB, node('a'), node('b', 'gpu')])
  const one = written(first, Deployment)[0] as Deployment
  t.equal(one.spec.replicas, 1)
  const nodes = [node('a'), node('b', 'node.kubernetes.io/unschedulable')]
  const replicasAfter = (replicas: number) => {
    const old = stored(Deployment, { ...one, spec: { ...one.spec, replicas } })
    return /"patch":.*?"replicas":(\d+)/.exec(
      JSON.stringify(writesOf(plan([WEB, old, ...nodes]))),
    )?.[1]
  }
  t.strictSame([1, 0, 5].map(replicasAfter), ['2', '0', '5'])
})

void test('the ingress proxy has a PodDisruptionBudget only while a drain can wait for another pod', async (t) => {
  const node = (name: string, spec: Draft<Node>['spec'] = {}, status = 'True') =>
    stored(Node, { metadata: { name }, spec, status: { conditions: [{ type: 'Ready', status }] } })
  const cordoned = (name: string) => node(name, { unschedulable: true })
  const nodes = [node('a'), node('b')]
  const proxy = storedProxy(plan([WEB, ...nodes]))
  const [budget] = storedProxy(plan([WEB, ...nodes, ...proxy])) as [PodDisruptionBudget]
  const selector = { matchLabels: { 'keelson.io/proxy': 'keelson-ingress' } }
  t.has(budget, { kind: 'PodDisruptionBudget', spec: { minAvailable: 1, selector } })
  const deployment = proxy.find(({ kind }) => kind === Deployment.kind) as Deployment
  const changed = (spec: object) => ({ ...deployment, spec: { ...deployment.spec, ...spec } })
  const { template } = deployment.spec
  const pinned = { ...template, spec: { ...template.spec, nodeSelector: { edge: 'yes' } } }
  const metadata = metadataOf('kube-system/mine')
  const mine = stored(PodDisruptionBudget, { metadata, spec: { selector } })
  const stays = (...objects: readonly KubeObject[]): boolean =>
    actionsOf(plan([...proxy, budget, ...objects])).every((one) => !one.includes('budgets'))
  t.ok(stays(WEB, node('a'), cordoned('b')))
  for (const [why, objects] of Object.entries({
    'all nodes are cordoned': [WEB, cordoned('a'), cordoned('b')],
    'the other node is dead': [WEB, node('a', {}, 'Unknown'), cordoned('b')],
    'it has one pod': [WEB, ...nodes, changed({ replicas: 1 })],
    'no open node fits its pods': [WEB, ...nodes, changed({ template: pinned })],
    'an administrator has made a budget': [WEB, ...nodes, mine],
    'no Ingress is left': nodes,
  })) {
    t.notOk(stays(...objects), `it goes if ${why}`)
  }
  t.equal(wokenBy(ingresses, cordoned('a'), node('a')).length, 1)
  t.equal(wokenBy(ingresses, mine, undefined).length, 1)
})
