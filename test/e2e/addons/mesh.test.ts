import { X509Certificate } from 'node:crypto'
import { fileURLToPath } from 'node:url'
import { test, type Test } from 'tap'
import type { ConsoleLink } from '../../../src/console/process/one-time-console-links.ts'
import { ask as askUp } from '../../../src/rpc/json-socket/index.ts'
import {
  Gateway,
  GRPCRoute,
  HTTPRoute,
  TLSRoute,
  BackendTLSPolicy,
} from '../../../src/kube/addons/gateway-api/types.ts'
import { AccessPolicy } from '../../../src/kube/addons/mesh/access-policy.ts'
import * as core from '../../../src/kube/api/generated/core.ts'
import { Ingress } from '../../../src/kube/api/generated/networking.ts'
import { hasMeshSidecar, MESH_SIDECAR } from '../../../src/kube/api/objects/mesh.ts'
import type { PodCluster } from '../../harness/index.ts'
import type { HostBuiltTestImage } from '../../../src/verify/workloads/local-image.ts'
import { launchBrowser } from '../console/browser/run-scenario.ts'
import { ask as request, outcomeOf } from '../proxies/running-proxy.ts'
import { makeCertificates } from '../../harness/certificates.ts'
import { EXAMPLE_IMAGES } from '../pods/images.ts'
import { ask, IDLE, shell, type PodBox } from '../pods/pod-box.ts'
import { openBox } from '../pods/run-scenarios.ts'
import { clusterFor, needsNodes } from '../../harness/nodes.ts'
import { addressOf } from './load-balancers.ts'
import { PROXY_STAND_IN } from './proxy-image.ts'

const EXAMPLE = fileURLToPath(new URL('../../../examples/addons/mesh.yaml', import.meta.url))
const MODE = 'mesh.keelson.io/mode'
const OPT_OUT = { 'mesh.keelson.io/inject': 'false' }
const IMAGE: HostBuiltTestImage = {
  name: 'keelson.test/mesh:1',
  programs: { nginx: 'nginx', socat: 'socat', h2load: 'h2load' },
  modes: { 'var/lib/nginx': 0o755 },
}
const PORTS = [
  { name: 'http', port: 80 },
  { name: 'h2c', port: 81, appProtocol: 'kubernetes.io/h2c' },
  { name: 'greeting', port: 82 },
  { name: 'http-silent', port: 83 },
  { name: 'tls', port: 84 },
]
const { ca: OWN_CA, server: OWN_PAIR } = await makeCertificates()

/** Serves {@link PORTS}. On port 82 the server speaks first. `/mood` has the given status. */
function serve(mood = 200): string {
  const site = `location / { return 200 "$hostname"; } location /mood { return ${mood}; }`
  const listens = [
    '80',
    '81 http2',
    '84 ssl; ssl_certificate /tmp/pem; ssl_certificate_key /tmp/pem',
  ]
  const servers = listens.map((listen) => `server { listen ${listen}; ${site} }`).join(' ')
  const http = `access_log off; keepalive_requests 1000000; ${servers}`
  return `echo 'user nobody nogroup; pid /tmp/pid; events {} http { ${http} }' >/tmp/conf
    printf '%s\\n' '${OWN_PAIR.cert}' '${OWN_PAIR.key}' >/tmp/pem
    socat TCP-LISTEN:82,fork,reuseaddr SYSTEM:hostname &
    socat TCP-LISTEN:83,fork,reuseaddr SYSTEM:'sleep 20' &
    nginx -e stderr -c /tmp/conf; ${IDLE}`
}

function start(box: PodBox, name: string, serviceAccountName: string, labels = {}, mood = 200) {
  const container = shell(serve(mood), {
    image: IMAGE.name,
    startupProbe: { tcpSocket: { port: 80 }, periodSeconds: 1, failureThreshold: 60 },
    readinessProbe: { httpGet: { port: 80 }, periodSeconds: 2, timeoutSeconds: 5 },
  })
  const spec = { serviceAccountName, containers: [container] }
  return box.start(name, spec, { labels: { app: name, ...labels } })
}

/** A command that prints the body of a response, or wget's complaint. */
function get(url: string, flags = ''): string {
  return `timeout 5 wget ${flags} -qO- http://${url}`
}

/** Runs h2load, and returns the status and the microseconds of each request. */
async function load(box: PodBox, pod: string, args: string) {
  const output = await box.sh(
    pod,
    `rm -f /tmp/log; timeout 40 h2load --log-file=/tmp/log ${args}; cat /tmp/log`,
  )
  const requests = [...output.matchAll(/^\d+\t(-?\d+)\t(\d+)$/gm)]
  const each = requests.map(([, status]) => Number(status))
  return {
    each,
    outcome: {
      failures: /\d+ failed, \d+ errored, \d+ timeout/.exec(output)?.[0] ?? output,
      statuses: [...new Set(each)],
    },
    times: requests.map(([, , micros]) => Number(micros)).toSorted((a, b) => a - b),
  }
}

const ALL_GOOD = { failures: '0 failed, 0 errored, 0 timeout', statuses: [200] }

void test(
  'the service mesh routes and authorizes traffic between real pods',
  await needsNodes('nginx', 'haproxy', 'h2load'),
  async (t) => {
    const images = [...EXAMPLE_IMAGES, IMAGE, PROXY_STAND_IN]
    const cluster = await clusterFor(t, { agents: 'keelson', nodes: 2, images })
    const box = await openBox(t, 'shop', cluster)
    await box.until('the CRDs are served', async () => {
      const path = '/apis/mesh.keelson.io/v1alpha1/accesspolicies'
      return (await box.request('GET', path)).status === 200
    })
    await box.kubectl(['apply', '-f', EXAMPLE])
    await box.service('back', { type: 'NodePort', ports: PORTS })
    await box.service('plain', { type: 'LoadBalancer', ports: PORTS })
    await box.service('moody', { selector: { moody: 'yes' }, ports: PORTS.slice(0, 1) })
    await Promise.all([
      start(box, 'front', 'client', { moody: 'yes' }, 503),
      start(box, 'back', 'default', { moody: 'yes' }),
      start(box, 'plain', 'client', OPT_OUT),
      start(box, 'outsider', 'client', OPT_OUT),
    ])
    await box.running(7)
    const pattern = new RegExp(process.env['SCENARIO'] ?? '')
    for (const [title, scenario] of Object.entries(SCENARIOS)) {
      if (pattern.test(title)) await t.test(title, (t) => scenario(t, box, cluster))
    }
    for (const pod of ['front', 'back']) {
      const log = await box.logs(pod, MESH_SIDECAR)
      // If a busy old worker keeps its sockets for a second, HAProxy binds new ones and loads.
      const failures = log.match(/^.*(ALERT|refused a new|did not load).*$/gm) ?? []
      t.same(
        failures.filter((line) => !line.includes('Failed to get the sockets from the old')),
        [],
        `${pod} loaded each change`,
      )
    }
  },
)

type Scenario = (t: Test, box: PodBox, cluster: PodCluster) => Promise<void>

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  async 'a route splits 90 to 10, and matches headers'(t, box) {
    await box.prints('v1 answers', 'front', get('web'), 'v1')
    await box.prints('v2 answers', 'front', get('web', '--header x-canary:yes'), 'v2')
    t.same((await load(box, 'front', '--h1 -n2000 -c4 http://web/?split')).outcome, ALL_GOOD)
    const count = async (version: string): Promise<number> => {
      const pod = box.ready().find(({ metadata }) => metadata.labels?.['version'] === version)
      return (await box.logs(pod?.metadata.name ?? '', 'nginx')).split('?split').length - 1
    }
    await box.until(
      'all are logged',
      async () => (await count('v1')) + (await count('v2')) === 2000,
    )
    const v1 = await count('v1')
    t.ok(Math.abs(v1 / 20 - 90) <= 2, `${v1} of 2000 requests went to v1`)
    t.match(await box.logs('client', 'client'), /^v1$/m, "the example's client is served")
    const route = await box.client.get(HTTPRoute, { namespace: 'shop', name: 'web' })
    t.match(route?.status?.parents, [{ conditions: [{ status: 'True' }, { status: 'True' }] }])
  },

  async 'HTTP, HTTP/2 and plain TCP pass, inside the mesh and out of it'(t, box) {
    const ipOf = (pod: string): string => box.get(core.Pod, pod)?.status.podIP ?? ''
    for (const name of ['back', 'plain']) {
      t.equal(await box.sh('front', get(name)), name)
      t.equal(await box.sh('front', ask(name, 82)), name)
      t.equal(await box.sh('front', get(ipOf(name))), name, 'by the address of the pod')
      t.same((await load(box, 'front', `-n20 http://${name}:81/`)).outcome, ALL_GOOD)
    }
    t.equal(await box.sh('back', get('back')), 'back', 'a pod reaches itself through its Service')
    t.equal(await box.sh('back', get('127.0.0.1')), 'back')
    const outside = `${box.nodes[0]?.ip}:${box.get(core.Service, 'plain')?.spec.ports?.[0]?.nodePort}`
    t.equal(await box.sh('front', get(outside)), 'plain', 'an address outside the pod network')
    t.equal(await box.sh('front', get(await addressOf(box, 'plain'))), 'plain', 'a load balancer')
  },

  async 'a strict pod refuses plaintext, and an AccessPolicy refuses other identities'(t, box) {
    const { nodePort = 0 } = box.get(core.Service, 'back')?.spec.ports?.[2] ?? {}
    t.equal(await box.sh('outsider', ask('plain', 82)), 'plain')
    t.equal(await box.sh('outsider', ask('back', 82)), 'none')
    t.match(await box.sh('outsider', get('back')), /^wget: /)
    for (const { ip } of box.nodes) t.equal(await box.sh('outsider', ask(ip, nodePort)), 'none')
    t.match(await box.sh('back', get('web')), '403 Forbidden')

    await box.patch(core.Namespace, 'shop', { metadata: { labels: { [MODE]: 'permissive' } } })
    await box.prints('a permissive pod takes plain text', 'outsider', get('back'), 'back')
    t.equal(await box.sh('outsider', ask('back', 82)), 'back')
    t.match(await box.sh('outsider', get('web')), /^wget: /, 'but not one that has a policy')

    const allow = [{ serviceAccount: 'client', ports: [80] }, { serviceAccount: 'client }' }]
    const spec = { serviceAccount: 'default', allow }
    await box.create(AccessPolicy, { metadata: { name: 'back' }, spec })
    await box.event('Invalid', /spec.allow\[1\].serviceAccount/)
    await box.prints('another port is closed', 'front', ask('back', 82), 'none')
    t.equal(await box.sh('front', get('back')), 'back')
    await box.delete(AccessPolicy, 'back')
    await box.patch(core.Namespace, 'shop', { metadata: { labels: { [MODE]: 'strict' } } })
    await box.prints('the port is open again', 'front', ask('back', 82), 'back')
  },

  async 'an Ingress and the routes of a Gateway reach strict pods'(t, box) {
    const rules = ['back', 'web'].map((name) => {
      const backend = { service: { name, port: { number: 80 } } }
      return { host: name, http: { paths: [{ path: '/', pathType: 'Prefix', backend } as const] } }
    })
    const metadata = { name: 'edge' }
    await box.create(Ingress, { metadata, spec: { rules } })
    const listeners = [
      { name: 'http', protocol: 'HTTP', port: 80 },
      { name: 'grpc', protocol: 'HTTP', port: 81 },
      { name: 'tls', protocol: 'TLS', port: 443, tls: { mode: 'Passthrough' } },
    ]
    await box.create(Gateway, { metadata, spec: { gatewayClassName: 'keelson', listeners } })
    const route = (sectionName: string, port: number, ...hostnames: string[]) => {
      const parentRefs = [{ name: 'edge', sectionName }]
      const rules = [{ backendRefs: [{ name: 'back', port }] }]
      return { metadata, spec: { parentRefs, hostnames, rules } }
    }
    await box.create(HTTPRoute, route('http', 84))
    await box.create(GRPCRoute, route('grpc', 81))
    await box.create(TLSRoute, route('tls', 84, 'other.test'))
    await box.create(core.ConfigMap, { metadata, data: { 'ca.crt': OWN_CA } })
    const caCertificateRefs = [{ group: '', kind: 'ConfigMap', name: 'edge' }]
    const targetRefs = [{ group: '', kind: 'Service', name: 'back', sectionName: 'tls' }]
    const validation = { hostname: 'other.test', caCertificateRefs }
    await box.create(BackendTLSPolicy, { metadata, spec: { targetRefs, validation } })

    const answers = (what: string, body: string, port: number, options: object) =>
      box.until(what, async () => (await outcomeOf(request(port, '/', options))).trim() === body)
    const ingress = await box.until('the Ingress has an address', () => {
      return box.get(Ingress, 'edge')?.status.loadBalancer.ingress?.[0]?.ip
    })
    const named = (host: string) => ({ host: ingress, headers: { host } })
    await answers('the Ingress reaches a strict pod', 'back', 80, named('back'))
    await answers('a policy keeps it out', '403', 80, named('web'))
    const allow = [{ namespace: 'kube-system', serviceAccount: 'keelson-ingress' }]
    await box.create(AccessPolicy, { metadata, spec: { serviceAccount: 'web', allow } })
    await answers('another lets it in', 'v1', 80, named('web'))

    const host = await box.until('the Gateway has an address', () => {
      return box.get(Gateway, 'edge')?.status?.addresses?.[0]?.value
    })
    await answers("a policy's TLS passes inside that of the mesh", 'back', 80, { host })
    await answers("so does a client's", 'back', 443, { host, ca: OWN_CA, servername: 'other.test' })
    await box.until('HTTP/2 passes', async () => {
      return (
        (await load(box, 'outsider', `-n4 http://${host}:81/`)).each.join() === '200,200,200,200'
      )
    })
    await box.until('the policy is accepted', () => {
      return (
        box.get(BackendTLSPolicy, 'edge')?.status?.ancestors?.[0]?.conditions[0]?.status === 'True'
      )
    })
    t.pass('all kinds of routes are served')
    for (const kind of [Ingress, Gateway, AccessPolicy] as const) await box.delete(kind, 'edge')
  },

  async 'a route retries, and ends a slow request'(t, box) {
    const moods = () => load(box, 'front', '--h1 -n40 http://moody/mood')
    t.same(
      (await moods()).outcome.statuses.toSorted((a, b) => a - b),
      [200, 503],
    )
    const route = (name: string, port: number, rule: object) => {
      const parentRefs = [{ group: '', kind: 'Service', name, port }]
      const rules = [{ backendRefs: [{ name, port }], ...rule }]
      return box.create(HTTPRoute, { metadata: { name }, spec: { parentRefs, rules } })
    }
    await route('back', 83, { timeouts: { request: '300ms' } })
    await route('moody', 80, { retry: { attempts: 2, codes: [503] } })
    await box.until(
      'no 503 is left',
      async () => (await moods()).outcome.statuses.join() === '200',
      500,
    )
    t.match(await box.sh('front', get('back:83')), '504 Gateway Time')
  },

  async 'a run-once pod completes despite its sidecar, and a hostNetwork pod gets no sidecar'(
    t,
    box,
  ) {
    const containers = [shell(get('back'), { image: IMAGE.name })]
    const [job, host] = await Promise.all([
      box.finish('job', {
        initContainers: containers.map((one) => ({ ...one, name: 'init' })),
        containers,
      }),
      box.finish('host', { hostNetwork: true, containers: [shell('true', { image: IMAGE.name })] }),
    ])
    t.same(
      [job.status.phase, hasMeshSidecar(job), await box.logs('job')],
      ['Succeeded', true, 'back'],
    )
    t.same([host.status.phase, host.spec.initContainers], ['Succeeded', undefined])
  },

  async 'the added latency is measured'(t, box) {
    // The figures mean something only when the scenario runs alone.
    const count = process.env['SCENARIO'] === undefined ? 500 : 5000
    for (const [from, to] of [
      ['outsider', 'plain'],
      ['front', 'back'],
    ] as const) {
      const { times, outcome } = await load(box, from, `--h1 -n${count} http://${to}/`)
      t.same(outcome, ALL_GOOD)
      const [median, slow] = [50, 99].map((percent) => times[(count * percent) / 100])
      t.comment(`${from} to ${to}: median ${median} µs, 99th percentile ${slow} µs`)
      const once = `h2load --h1 -n1 http://${to}/`
      const fresh = `for i in $(seq ${count / 50}); do ${once}; done | grep '1st byte'`
      const firsts = [...(await box.sh(from, fresh)).matchAll(/byte: +([\d.]+)(m?)/g)]
      const micros = firsts.map(([, amount, unit]) => Number(amount) * (unit ? 1000 : 1))
      t.comment(`  on a new connection: median ${micros.toSorted((a, b) => a - b)[count / 100]} µs`)
    }
    const memory = `cat /proc/[0-9]*/smaps_rollup | awk '/^Pss_Anon/ { sum += $2 } END { print sum }'`
    t.comment(`a sidecar has ${await box.sh('front', memory, MESH_SIDECAR)} KiB of its own`)
  },

  async "the console's Mesh page shows the requests between workloads"(t, _, cluster) {
    const browser = await launchBrowser(t)
    if (browser === undefined) return void t.pass('', { skip: 'NOT TRIED: there is no chromium' })
    const page = await browser.newPage()
    page.on('pageerror', (error) => t.error(error))
    const reply = await askUp(`${cluster.dir}/control.sock`, { command: 'console' })
    await page.goto(((reply?.result ?? {}) as ConsoleLink).consoleLink)
    await page.getByRole('link', { name: 'Mesh' }).click()
    const row = page.getByRole('row', { name: /^shop\/client shop\/web-v1 [\d.]*[1-9] req\/s 0 %/ })
    await row.waitFor()
    t.match(await page.locator('.mesh-graph').textContent(), 'web-v1')
  },

  async 'certificates rotate under load, and no request fails'(t, box) {
    /** When the certificate that a sidecar has taken from its volume expires. */
    const endOf = async (pod: string): Promise<number> => {
      const pem = await box.sh(pod, 'cat $(grep -l PRIVATE /run/*/current/*.pem)', MESH_SIDECAR)
      return pem.startsWith('-----') ? Date.parse(new X509Certificate(pem).validTo) : Infinity
    }
    const ends = () => Promise.all(['front', 'back'].map(endOf))
    const metadata = { namespace: 'kube-system', name: 'keelson-mesh' }
    const posts: number[] = []
    const greetings: string[] = []
    let firstEnd = Infinity
    /** Sends POSTs, which no proxy repeats, and opens connections, each with a new handshake. */
    const round = async (): Promise<boolean> => {
      const [{ each }, output] = await Promise.all([
        // With --rps, h2load stalls once a server has closed a connection, as each reload does.
        load(box, 'front', '--h1 -n4000 -c4 -d /etc/passwd http://back/'),
        box.sh('front', `for i in $(seq 8); do ${ask('back', 82)}; sleep 0.2; done`),
      ])
      posts.push(...Array.from({ length: 4000 }, (_, at) => each[at] ?? 0))
      greetings.push(...output.split('\n'))
      firstEnd = Math.min(firstEnd, Math.max(...(await ends())))
      return Date.now() > firstEnd + 8000
    }
    await box.create(core.ConfigMap, { metadata, data: { certificateLifetime: '16s' } })
    await box.until('the load has outlasted a certificate of each side', round, 0)
    t.same([...new Set(posts)], [200], `${posts.length} POST requests`)
    t.same([...new Set(greetings)], ['back'], `${greetings.length} TCP connections`)
    t.ok(Math.min(...(await ends())) > firstEnd, 'both sides have newer ones')
  },
}
