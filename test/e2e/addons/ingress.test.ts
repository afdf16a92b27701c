import { Agent } from 'node:http'
import { fileURLToPath } from 'node:url'
import t, { test, type Test } from 'tap'
import { Gateway, GatewayClass, HTTPRoute } from '../../../src/kube/addons/gateway-api/types.ts'
import { PROXY_LABEL } from '../../../src/kube/addons/ingress/names.ts'
import { Deployment } from '../../../src/kube/api/generated/apps.ts'
import { Event, Pod, Secret, Service } from '../../../src/kube/api/generated/core.ts'
import { Ingress, IngressClass } from '../../../src/kube/api/generated/networking.ts'
import { ClusterRole, ClusterRoleBinding } from '../../../src/kube/api/generated/rbac.ts'
import { isTrue } from '../../../src/kube/api/objects/conditions.ts'
import { parseRules } from '../../../src/kube/api/rbac/default-roles/notation.ts'
import { RBAC_GROUP } from '../../../src/kube/api/rbac/rules.ts'
import { ask, outcomeOf, tally } from '../proxies/running-proxy.ts'
import { makeCertificates } from '../../harness/certificates.ts'
import { EXAMPLE_IMAGES } from '../pods/images.ts'
import { PodBox } from '../pods/pod-box.ts'
import { openBox } from '../pods/run-scenarios.ts'
import { clusterFor, needsNodes } from '../../harness/nodes.ts'
import { expectNoRefusals } from '../workloads/refusals.ts'
import { PROXY_STAND_IN } from './proxy-image.ts'

t.setTimeout(900_000)

const EXAMPLES = fileURLToPath(new URL('../../../examples/addons/', import.meta.url))
const TRAEFIK = { name: 'traefik:v3', programs: { traefik: 'traefik' }, entrypoint: ['traefik'] }
const REQUESTS = 10_000
const SHOP = { host: 'shop.example.com' }
const WELCOME = '<title>Welcome to nginx!</title>\n'

void test(
  'the ingress add-on routes Ingress and Gateway API traffic to real pods',
  await needsNodes('haproxy', 'nginx', 'traefik'),
  async (t) => {
    const images = [...EXAMPLE_IMAGES, PROXY_STAND_IN, TRAEFIK]
    const cluster = await clusterFor(t, { agents: 'keelson', nodes: 1, images })
    const box = await openBox(t, 'shop', cluster)
    const system = new PodBox(t, 'kube-system', cluster)
    await box.until('the GatewayClass is accepted', async () => {
      const found = await box.client.get(GatewayClass, { name: 'keelson' })
      return isTrue(found?.status?.conditions, 'Accepted')
    })
    const proxies = () =>
      [Deployment, Service, Secret, Pod].flatMap((resource) =>
        system
          .list<Deployment | Service | Secret | Pod>(resource)
          .filter(({ metadata }) => metadata.labels?.[PROXY_LABEL]),
      )
    t.same(proxies(), [])
    await box.kubectl(['apply', '-f', `${EXAMPLES}ingress.yaml`, '-f', `${EXAMPLES}gateway.yaml`])
    try {
      const host = await box.until('the Ingress has an address', () => addressOf(box))
      const first = await ask(80, '/', { host, headers: SHOP })
      t.ok(first.headers['server'], 'the proxy answers as soon as the Ingress has its address')
      await box.running(4)
      await box.until('nginx answers through it', () => isWelcome(host))
      await checkGateway(t, box)
      await checkTls(t, box, host)
      await checkAnnotations(t, box, host)
      await checkHttpsOnly(t, box, host)
      await checkRollouts(t, box, system, host)
      await checkTraefik(t, box)
    } catch (error) {
      await showProxies(t, system)
      throw error
    }
    await box.delete(Gateway, 'site')
    await box.until('no proxy is left', () => proxies().length === 0)
    await expectNoRefusals(t, cluster.kubeconfig)
  },
)

async function showProxies(t: Test, system: PodBox): Promise<void> {
  for (const { involvedObject, reason, message } of system.list(Event)) {
    t.comment(involvedObject.name, reason, message)
  }
  for (const { metadata } of system.list(Pod)) {
    t.comment(metadata.name, await system.logs(metadata.name, 'proxy', 'tailLines=20'))
  }
}

function addressOf(box: PodBox): string | undefined {
  return box.get(Ingress, 'shop')?.status.loadBalancer.ingress?.[0]?.ip
}

async function isWelcome(host: string): Promise<boolean> {
  return (await outcomeOf(ask(80, '/', { host, headers: SHOP }))) === WELCOME
}

async function checkGateway(t: Test, box: PodBox): Promise<void> {
  const host = await box.until('the Gateway is programmed', () => {
    const { conditions, addresses } = box.get(Gateway, 'site')?.status ?? {}
    return isTrue(conditions, 'Programmed') && addresses?.[0]?.value
  })
  const get = (headers = {}) => outcomeOf(ask(8080, '/', { host, headers }))
  await box.until(
    'the header selects the canary',
    async () => (await get({ version: 'canary' })) === 'canary\n',
  )
  await box.until('the stable pod answers', async () => (await get()) === 'stable\n')
  const outcomes: string[] = []
  while (outcomes.length < 100) outcomes.push(await get())
  t.same(tally(outcomes), { 'stable\n': 90, 'canary\n': 10 })
  t.equal((await ask(8080, '/old/x', { host })).headers.location, `http://${host}:8080/x`)
  t.match(await box.kubectl(['get', 'gateways']), new RegExp(`site +keelson +${host} +True`))

  await box.patch(HTTPRoute, 'site', {
    spec: { rules: [{ filters: [{ type: 'CORS', cors: {} }] }] },
  })
  await box.event('UnsupportedValue', /the filter CORS is not supported/)
  await box.event('LastGoodRules', /keeps the last good rules/)
  t.equal(await get({ version: 'canary' }), 'canary\n')
}

async function checkTls(t: Test, box: PodBox, host: string): Promise<void> {
  const { ca, sign } = await makeCertificates()
  const { certFile, keyFile } = await sign({ hosts: [SHOP.host] })
  await box.kubectl(['create', 'secret', 'tls', 'shop', `--cert=${certFile}`, `--key=${keyFile}`])
  await box.patch(Ingress, 'shop', { spec: { tls: [{ secretName: 'shop' }] } })
  const get = () => outcomeOf(ask(443, '/', { host, ca, headers: SHOP }))
  await box.until('nginx answers over TLS', async () => (await get()) === WELCOME)
  await box.patch(Secret, 'shop', { stringData: { 'tls.key': 'damaged' } })
  await box.event('InvalidCertificate', /last good certificate/)
  t.equal(await get(), WELCOME)
}

async function checkAnnotations(t: Test, box: PodBox, host: string): Promise<void> {
  const values = {
    'auth-type': 'basic',
    'auth-secret': 'users',
    'rewrite-target': '/$1',
    'denylist-source-range': '203.0.113.0/24',
  }
  const annotations = Object.fromEntries(
    Object.entries(values).map(([name, value]) => [`nginx.ingress.kubernetes.io/${name}`, value]),
  )
  const backend = { service: { name: 'shop', port: { number: 80 } } }
  const paths = [{ path: '/admin/(.*)', pathType: 'ImplementationSpecific', backend } as const]
  const metadata = { name: 'admin', annotations }
  await box.create(Ingress, { metadata, spec: { rules: [{ ...SHOP, http: { paths } }] } })
  const get = (auth: string) => outcomeOf(ask(80, '/admin/', { host, auth, headers: SHOP }))
  await box.until('it has an address', () => box.get(Ingress, 'admin')?.status.loadBalancer.ingress)
  t.equal(await get('a:secret'), '503', 'its rules are in force by then, and its Secret is missing')
  const stringData = { auth: 'a:$apr1$LcjxQvZL$XHwflXbuZGKNOanstBuQ./' }
  await box.create(Secret, { metadata: { name: 'users' }, stringData })
  await box.until('the password opens it', async () => (await get('a:secret')) === WELCOME)
  t.equal(await get('a:wrong'), '401')
  await box.delete(Ingress, 'admin')
}

async function checkHttpsOnly(t: Test, box: PodBox, host: string): Promise<void> {
  const annotations = { 'traefik.ingress.kubernetes.io/router.entrypoints': 'websecure' }
  const backend = { service: { name: 'shop', port: { number: 80 } } }
  const headers = { host: 'secure.example.com' }
  const http = { paths: [{ path: '/', pathType: 'Prefix', backend } as const] }
  const metadata = { name: 'secure', annotations }
  await box.create(Ingress, { metadata, spec: { rules: [{ ...headers, http }] } })
  const overTls = { host, headers, ca: '', rejectUnauthorized: false }
  await box.until('it is served with the default certificate', async () => {
    return (await outcomeOf(ask(443, '/', overTls))) === WELCOME
  })
  t.equal(await outcomeOf(ask(80, '/', { host, headers })), '404')
  await box.delete(Ingress, 'secure')
}

/** Three clients keep their connections, and one opens a new one for each request. */
async function checkRollouts(t: Test, box: PodBox, system: PodBox, host: string): Promise<void> {
  const kept = new Agent({ keepAlive: true })
  const outcomes: string[] = []
  let isDone = false
  const clients = [kept, kept, kept, false as const].map(async (agent) => {
    while (!isDone) outcomes.push(await outcomeOf(ask(80, '/', { host, agent, headers: SHOP })))
  })
  const replace = async (where: PodBox, name: string): Promise<void> => {
    const old = where.list(Pod).filter(({ metadata }) => metadata.name.startsWith(name))
    await where.patch(Deployment, name, {
      spec: { template: { metadata: { annotations: { after: String(outcomes.length) } } } },
    })
    await where.until(`the old pods of ${name} are gone`, () =>
      old.every(({ metadata }) => !where.get(Pod, metadata.name)),
    )
  }
  const changeRoutes = async (): Promise<void> => {
    const backend = { service: { name: 'shop', port: { number: 80 } } }
    for (let count = 0; count < 5; count++) {
      const headers = { host: `other-${outcomes.length}.example.com` }
      const http = { paths: [{ path: '/', pathType: 'Prefix', backend }] }
      const start = performance.now()
      await box.patch(Ingress, 'shop', {
        spec: {
          rules: [
            { ...SHOP, http },
            { ...headers, http },
          ],
        },
      })
      await box.until(
        'a new route is served',
        async () => (await outcomeOf(ask(80, '/', { host, headers }))) === WELCOME,
      )
      t.comment(`a new route was served after ${Math.round(performance.now() - start)} ms`)
    }
  }
  try {
    while (outcomes.length < REQUESTS) await Promise.all([replace(box, 'shop'), changeRoutes()])
    t.same(
      tally(outcomes),
      { [WELCOME]: outcomes.length },
      `none of ${outcomes.length} requests failed during rollouts`,
    )
    await replace(system, 'keelson-ingress')
  } finally {
    isDone = true
    await Promise.all(clients)
    kept.destroy()
  }
  t.same(
    tally(outcomes),
    { [WELCOME]: outcomes.length },
    `nor of ${outcomes.length} with a rollout of the proxy`,
  )
}

/** Traefik takes the Ingress over when its class changes, as its own manifests would set it up. */
async function checkTraefik(t: Test, box: PodBox): Promise<void> {
  const metadata = { name: 'traefik' }
  const rules = parseRules(`get list watch on services secrets nodes;
    get list watch on endpointslices in discovery.k8s.io;
    get list watch on ingresses ingressclasses in networking.k8s.io;
    update on ingresses/status in networking.k8s.io`)
  await box.create(ClusterRole, { metadata, rules })
  await box.create(ClusterRoleBinding, {
    metadata,
    roleRef: { apiGroup: RBAC_GROUP, kind: 'ClusterRole', name: 'traefik' },
    subjects: [{ kind: 'ServiceAccount', namespace: box.namespace, name: 'default' }],
  })
  await box.create(IngressClass, {
    metadata,
    spec: { controller: 'traefik.io/ingress-controller' },
  })
  await box.service('traefik', { type: 'LoadBalancer' })
  const args = [
    '--entrypoints.web.address=:8080',
    '--providers.kubernetesingress.ingressendpoint.publishedservice=shop/traefik',
    '--global.checknewversion=false',
  ]
  await box.start('traefik', { containers: [{ name: 'main', image: TRAEFIK.name, args }] })
  await box.patch(Ingress, 'shop', { spec: { ingressClassName: 'traefik', tls: null } })
  try {
    const host = await box.until('Traefik writes its address into the Ingress', () => {
      const own = box.get(Service, 'traefik')?.status.loadBalancer.ingress?.[0]?.ip
      return own === addressOf(box) && own
    })
    await box.until('nginx answers through Traefik', () => isWelcome(host))
  } catch (error) {
    t.comment(await box.logs('traefik'))
    throw error
  }
}
