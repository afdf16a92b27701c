// Two machines with the files that a k3s has left, on a LAN that has no way out.
import { createServer } from 'node:https'
import { test, type Test } from 'tap'
import { HELM_IMAGE } from '../../../src/kube/addons/helm/job.ts'
import { GATEWAY_IP } from '../../../src/local/up/lan/addresses.ts'
import { IMAGE, PATIENCE_MS } from '../../harness/contents.ts'
import { makeCertificates } from '../../harness/certificates.ts'
import { NODE_FLAGS, startHosts, type Host } from '../../harness/machines.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { PublicRegistry } from '../../harness/public-registry.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import * as manifests from './manifests.ts'
import { TRAEFIK_IMAGE, traefikChart } from './traefik-chart.ts'

const WAIT = `--timeout=${PATIENCE_MS}ms`
const MIRROR = `${GATEWAY_IP}:5001`
const ETC = '/etc/rancher/k3s'
const SERVER = '/var/lib/rancher/k3s/server'
const CHARTS = '/var/lib/keelson/machine/keys/charts'
const STATIC_CHART = 'https://%{KUBERNETES_API}%/static/charts/traefik.tgz'
const SOCKET = '/run/k3s/containerd/containerd.sock'
const IMAGES = [
  { name: IMAGE, cmd: ['sleep', '9999'] },
  { name: HELM_IMAGE, programs: { helm: 'helm' } },
  TRAEFIK_IMAGE,
]

const CONFIG = `node-name: server-1
write-kubeconfig-mode: "0644"
node-label: [rack=r1]
kube-apiserver-arg: [audit-policy-file=audit.yaml, audit-log-path=/var/log/audit.log]
`
const AUDIT_POLICY = `apiVersion: audit.k8s.io/v1
kind: Policy
rules: [{level: Metadata, verbs: [create], resources: [{resources: [configmaps]}]}]
`

/** Longhorn's test for the kubelet: the last part of the first word of a command line. */
const COUNT_KUBELETS = `for file in /proc/[0-9]*/cmdline; do
  tr '\\0' '\\n' <$file | head -n1 | tr / '\\n' | tail -n1
done 2>/dev/null | grep -cx kubelet`

function registries(tls: string): string {
  return `mirrors: {"*": {endpoint: ["https://${MIRROR}"]}}
configs: {"${MIRROR}": {auth: {username: robot, password: 0123}, tls: {${tls}}}}`
}

function configMap(name: string): string {
  return `{apiVersion: v1, kind: ConfigMap, metadata: {name: ${name}}}`
}

async function write(host: Host, files: Readonly<Record<string, string>>): Promise<void> {
  for (const [path, text] of Object.entries(files)) {
    await host.shell(`mkdir -p $(dirname ${path}); cat >${path}`, text)
  }
}

/** The only source of images, which demands a login. Resolves with the file of its CA. */
async function serveMirror(t: Test, { lan }: Host): Promise<string> {
  const spec = { hosts: [MIRROR], images: IMAGES, logins: ['robot:0123'] }
  const { handler } = await PublicRegistry.create(t, spec)
  const { caFile, sign } = await makeCertificates()
  const server = createServer(await sign({ hosts: [GATEWAY_IP] }), handler)
  await lan.listen(5001, (socket) => server.emit('connection', socket))
  return caFile
}

void test(
  "machines installed with --like k3s use k3s's files and run k3s manifests",
  await needsNodes('helm', 'traefik', 'curl'),
  async (t) => {
    const addHost = await startHosts(t)
    const first = await addHost('first')
    const second = await addHost('second')
    const caFile = await serveMirror(t, first)
    const kubectl = (line: string, input?: string) => first.kubectl(`-n default ${line}`, input)
    const system = (line: string, input?: string) => first.kubectl(`-n kube-system ${line}`, input)
    const keelson = (host: Host, line: string): Promise<string> =>
      host.keelsonWithErrors(...line.split(' '))
    const init = (more: string) => keelson(first, `init --install ${NODE_FLAGS.join(' ')} ${more}`)
    const get = (scheme: string, name: string): Promise<string> =>
      second.shell(`curl -sk -m5 -H Host:${name}.example.com ${scheme}://${first.machine.ip} || :`)
    const answers = (scheme: string, name: string, text = name): Promise<unknown> =>
      until(`${name} answers`, async () => (await get(scheme, name)) === text, PATIENCE_MS)
    await write(first, {
      [`${ETC}/config.yaml`]: CONFIG,
      [`${ETC}/config.yaml.d/more.yaml`]: 'node-label+: [disk=ssd]\nselinux: true',
      [`${ETC}/registries.yaml`]: registries(`ca_file: ${ETC}/mirror.crt`),
      [`${SERVER}/audit.yaml`]: AUDIT_POLICY,
      [`${SERVER}/manifests/mine.yaml`]: configMap('mine'),
      [`${SERVER}/manifests/coredns.yaml`]: configMap('of-k3s'),
      [`${SERVER}/manifests/later.yaml`]: configMap('later'),
      [`${SERVER}/manifests/later.yaml.skip`]: '',
    })
    await first.shell(`cp ${caFile} ${ETC}/mirror.crt`)
    const sumsOfK3s = (): Promise<string> =>
      first.shell(`find ${ETC} ${SERVER} -type f | sort | xargs cksum`)
    const sums = await sumsOfK3s()

    await t.test(
      "init mentions k3s's config file, and refuses unsupported k3s settings",
      async (t) => {
        t.match(await init('--name=_'), `${ETC}/config.yaml is not read; with --like k3s`)
        t.match(await init('--like=k3s'), /selinux has no effect: .*--k3s-ignore=selinux/)
        t.match(await init('--like=k3s --root-dir=/var/lib/kubelet'), 'the uninstall script of k3s')
        t.equal(await first.shell('ls /var/lib | grep keelson || :'), '')
      },
    )

    await t.test(
      "init --like k3s applies k3s's config and manifests, and leaves those files unchanged",
      async (t) => {
        const said = await init('--like=k3s --k3s-ignore=selinux')
        t.match(said, 'write-kubeconfig-mode has no effect')
        t.match(said, 'the node server-1 is installed')
        await kubectl(`wait configmap/mine --for=create ${WAIT}`)
        t.equal(await kubectl('get cm -o name'), 'configmap/kube-root-ca.crt\nconfigmap/mine')
        t.equal(await kubectl('get nodes -l rack=r1,disk=ssd -o name'), 'node/server-1')
        t.match(await first.shell('cat /var/log/audit.log'), 'configmaps')
        t.equal(await system('get service/kube-dns -o=jsonpath={.spec.clusterIP}'), '10.43.0.10')
        t.match(await kubectl('get storageclasses'), /^local-path \(default\)[^]*^standard +local/m)
        t.equal(await sumsOfK3s(), sums)
      },
    )

    await t.test(
      'a joining machine inherits --like k3s from the cluster, and reads its own k3s files',
      async (t) => {
        await write(second, {
          [`${ETC}/config.yaml`]: 'node-name: agent-1\nserver: https://old:6443',
          [`${ETC}/registries.yaml`]: registries('insecure_skip_verify: true'),
        })
        const line = /join .*/.exec(await first.keelson('token', 'create'))?.[0]
        t.match(await keelson(second, `${line} --install ${NODE_FLAGS.join(' ')}`), 'agent-1')
        const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'far' } }
        const spec = { nodeName: 'agent-1', containers: [{ name: 'main', image: IMAGE }] }
        await kubectl('create -f -', JSON.stringify({ ...pod, spec }))
        await kubectl(`wait pod/far --for=condition=Ready ${WAIT}`)
        t.match(await kubectl('get pod/far -o=jsonpath={.status.podIP}'), /^10\.42\./)
        const lookup = 'nslookup -type=a kubernetes.default.svc.cluster.local 10.43.0.10'
        t.match(await kubectl(`exec far -- ${lookup}`), /Address: 10\.43\.0\.1$/m)
        await t.resolves(second.shell(`test -S ${SOCKET}; test -d /var/lib/kubelet/pods`))
        t.equal(await second.shell(COUNT_KUBELETS), '1')
      },
    )

    await t.test('with --like k3s, a HelmChart installs Traefik', async (t) => {
      t.match(await system('get helmchart/traefik -o=jsonpath={.spec.repo}'), 'traefik.github.io')
      await write(first, { '/run/change.yaml': manifests.INGRESS_ROUTE + manifests.CLASS_TRAEFIK })
      const plan = await keelson(first, 'plan -f /run/change.yaml')
      t.match(plan, /routed: .*the HelmChart kube-system\/traefik has not installed it yet/)
      t.match(plan, /classed: .*The HelmChart kube-system\/traefik has not installed its class/)
      // A cluster that was taken over has its chart in this form.
      const archive = await traefikChart(temporaryDir(t))
      await first.shell(`mkdir ${CHARTS}; cp ${archive} ${CHARTS}/traefik.tgz`)
      const spec = { chart: STATIC_CHART, repo: null, version: null }
      await system(`patch helmchart/traefik --type=merge -p ${JSON.stringify({ spec })}`)
      await system(`wait deployment/traefik --for=create ${WAIT}`)
      await system(`wait deployment/traefik --for=condition=Available ${WAIT}`)
      t.equal(await kubectl('get ingressclasses -o name'), 'ingressclass.networking.k8s.io/traefik')
    })

    await t.test('with --like k3s, k3s manifests work and plan reports no problem', async (t) => {
      const all = Object.values(manifests).join('')
      await write(first, { '/run/change.yaml': all })
      const plan = await keelson(first, 'plan -f /run/change.yaml')
      t.match(plan, 'create ingressroute default/routed')
      t.notMatch(plan, /Would|Blocked/)
      await system('apply -f -', manifests.TRAEFIK_CONFIG)
      await kubectl('apply -f -', all.replace(manifests.TRAEFIK_CONFIG, ''))
      await kubectl(`wait pod --all --for=condition=Ready ${WAIT}`)
      await kubectl(`wait daemonset/on-servers --for=jsonpath={.status.numberReady}=1 ${WAIT}`)
      t.equal(await kubectl('get pods -l app=on-servers -o=jsonpath={..nodeName}'), 'server-1')
      await t.resolves(kubectl('exec paths -- test -S /socket'))
      await kubectl('exec notes -- touch /data/kept')
      await answers('http', 'classed')
      await answers('http', 'fenced')
      await answers('http', 'routed', 'classed')
      await answers('https', 'secure')
      t.match(await get('http', 'secure'), '404')
      await system(`wait deployment/traefik --for=jsonpath={.spec.replicas}=2 ${WAIT}`)
    })

    await t.test("machines keep working after k3s's directories are deleted", async (t) => {
      for (const host of [first, second]) {
        await host.shell(`rm -rf ${ETC} /var/lib/rancher/k3s /run/k3s /var/lib/kubelet`)
      }
      const hasLinks = (host: Host): Promise<boolean> =>
        host
          .shell(`test -S ${SOCKET}; test -d /var/lib/kubelet/pods; echo yes`)
          .then(Boolean, () => false)
      await until('the links are back', () => hasLinks(first), PATIENCE_MS)
      t.match(
        await keelson(first, 'init --install'),
        /config.yaml is gone[^]*server-1 is installed/,
      )
      t.match(await keelson(second, 'join --install'), /yaml is gone[^]*agent-1 is installed/)
      t.ok(await hasLinks(second))
      t.equal(await kubectl('exec notes -- ls /data'), 'kept')
      t.equal(await kubectl('get cm/mine -o name'), 'configmap/mine')
      t.equal(await system('get helmchart/traefik -o=jsonpath={.spec.chart}'), STATIC_CHART)
      await kubectl(`run pulled --image=${IMAGE} --image-pull-policy=Always`)
      await kubectl(`wait pod/pulled --for=condition=Ready ${WAIT}`)
      await kubectl('create configmap audited')
      t.match(await first.shell('cat /var/log/audit.log'), '"audited"')
      await answers('http', 'classed')
    })

    await t.test(
      'disable=servicelb closes load balancer ports, and reset removes the k3s symlinks',
      async (t) => {
        await first.keelson('settings', 'set', 'disable=servicelb')
        await until(
          'port 80 is closed',
          async () => (await get('http', 'classed')) === '',
          PATIENCE_MS,
        )
        await second.keelson('reset', '--yes')
        t.equal(await second.shell('ls /run /var/lib | grep -E "^(k3s|kubelet)$" || :'), '')
        t.equal(await second.shell('ls /var/lib | grep keelson || :'), '')
      },
    )
  },
)

void test(
  "setting like=k3s on an existing cluster does not let k3s's config rename a node",
  await needsNodes(),
  async (t) => {
    const host = await (await startHosts(t))('first')
    await write(host, { [`${ETC}/config.yaml`]: 'node-name: other\nsecrets-encryption: true' })
    const init = (...more: string[]) =>
      host.keelsonWithErrors('init', '--install', ...NODE_FLAGS, ...more)
    await init()
    await host.keelson('settings', 'set', 'like=k3s')
    t.match(await init(), /set up without it[^]*the node first is installed/)
    const named = [`--k3s-config=${ETC}/config.yaml`, '--k3s-ignore=secrets-encryption']
    t.match(await init(...named), 'belongs to the node first, and not to other; pass --name first')
  },
)
