import { copyFileSync, mkdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test, type Test } from 'tap'
import {
  HelmChart,
  HelmChartConfig,
  type HelmChartSpec,
} from '../../../src/kube/addons/helm/resources.ts'
import { Job } from '../../../src/kube/api/generated/batch.ts'
import { ConfigMap, Pod, Secret, Service } from '../../../src/kube/api/generated/core.ts'
import { ClusterRoleBinding } from '../../../src/kube/api/generated/rbac.ts'
import { conditionOf } from '../../../src/kube/api/objects/conditions.ts'
import { runProgram } from '../../../src/os/index.ts'
import type { PodCluster } from '../../harness/index.ts'
import { TOOLS_IMAGE } from '../pods/images.ts'
import { shell, type PodBox } from '../pods/pod-box.ts'
import { openBox } from '../pods/run-scenarios.ts'
import { clusterFor, needsNodes } from '../../harness/nodes.ts'
import { MAIN, startProgram, temporaryDir } from '../../harness/processes.ts'
import { packChart } from './helm-chart.ts'

const HELM_IMAGE = { name: 'keelson.test/helm:1', programs: { helm: 'helm' } }
const STATIC = 'https://%{KUBERNETES_API}%/static/charts/shop-0.1.0+up1.tgz'

interface Scene {
  readonly t: Test
  readonly box: PodBox
  readonly cluster: PodCluster
  readonly archive: string
  readonly chartContent: string
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64')
}

function helm({ cluster, box, archive }: Scene, ...args: readonly string[]): Promise<string> {
  const own = [`--kubeconfig=${cluster.kubeconfig}`, `-n=${box.namespace}`]
  return runProgram(['env', `HOME=${dirname(archive)}`, 'helm', ...own, ...args])
}

async function why({ t, cluster, box }: Scene, object: string): Promise<string> {
  const args = ['why', `--kubeconfig=${cluster.kubeconfig}`, '-n', box.namespace, object]
  const program = startProgram(t, process.execPath, [MAIN, ...args])
  await program.exited
  return program.stdout.replace(/\s+/g, ' ')
}

function create({ box }: Scene, spec: HelmChartSpec, finalizers?: readonly string[]) {
  return box.create(HelmChart, { metadata: { name: box.namespace, finalizers }, spec })
}

function reaches({ box }: Scene, reason: string, message = /./): Promise<unknown> {
  return box.until(`the HelmChart is ${reason}, and says ${message.source}`, () => {
    const ready = conditionOf(box.get(HelmChart, box.namespace)?.status?.conditions, 'Ready')
    return ready?.reason === reason && message.test(ready.message ?? '')
  })
}

function shows({ box }: Scene, shown: object): Promise<unknown> {
  const text = JSON.stringify(shown)
  return box.until(text, () => box.get(ConfigMap, box.namespace)?.data?.['shown'] === text)
}

async function uninstall(scene: Scene): Promise<void> {
  const { t, box } = scene
  await box.delete(HelmChart, box.namespace)
  await box.until('the HelmChart is gone', () => !box.get(HelmChart, box.namespace))
  t.equal(await helm(scene, 'list', '--all', '--short'), '')
  await box.until('its objects are gone', () => !box.get(Service, box.namespace))
}

async function checkValues(scene: Scene): Promise<void> {
  const { t, box, chartContent } = scene
  const from = (source: string, keys: string) => ({
    shown: Object.fromEntries(keys.split('').map((key) => [key, source])),
  })
  const secret = (name: string, values: object) => ({
    metadata: { name },
    data: { v: base64(JSON.stringify(values)) },
  })
  const odd = `it's, $(HOME) "$x" \`id\`\nend`
  await create(scene, {
    chartContent,
    version: '1',
    valuesContent: JSON.stringify(from('content', 'abcdefg')),
    values: from('values', 'bcdefg'),
    valuesSecrets: [{ name: 'own', keys: ['v'] }],
    set: { 'shown.g': odd, 'shown.h': 7, 'shown.i': '7', 'shown.j': 'true' },
  })
  await reaches(scene, 'InputMissing', /the Secret values\/own does not exist/)
  await box.create(Secret, secret('more', from('more', 'fg')))
  await box.create(HelmChartConfig, {
    metadata: { name: box.namespace },
    spec: {
      valuesContent: JSON.stringify(from('config', 'defg')),
      values: from('config values', 'efg'),
      valuesSecrets: [
        { name: 'more', keys: ['v'] },
        { name: 'absent', keys: ['v'], ignoreUpdates: true },
      ],
    },
  })
  await box.create(Secret, secret('own', from('secret', 'cdefg')))
  const set = { g: odd, h: 7, i: '7', j: true }
  const own = { a: 'content', b: 'values', c: 'secret' }
  await shows(scene, { ...own, d: 'config', e: 'config values', f: 'more', ...set })
  await reaches(scene, 'Deployed')
  t.match(await why(scene, 'helmchart/values'), 'spec.version does not apply')
  await box.delete(HelmChartConfig, box.namespace)
  await box.patch(Secret, 'own', secret('own', from('new', 'c')))
  await shows(scene, { ...own, c: 'new', d: 'values', e: 'values', f: 'values', ...set })
  await uninstall(scene)
}

async function checkRepository(scene: Scene): Promise<void> {
  const { box, archive, chartContent } = scene
  await helm(scene, 'repo', 'index', dirname(archive))
  const index = readFileSync(join(dirname(archive), 'index.yaml'), 'utf8')
  await box.create(ConfigMap, {
    metadata: { name: 'charts' },
    data: { 'index.yaml': index, 'httpd.conf': '/:ann:pa$s"word' },
    binaryData: { 'shop-0.1.0.tgz': chartContent },
  })
  const server = shell('exec httpd -f -p 8080 -h /charts -c /charts/httpd.conf', {
    volumeMounts: [{ name: 'charts', mountPath: '/charts' }],
    readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 },
  })
  const volumes = [{ name: 'charts', configMap: { name: 'charts' } }]
  await box.start('charts', { containers: [server], volumes })
  await box.service('charts')
  await create(scene, { repo: 'http://charts.repository', chart: 'shop', version: '0.1.0' })
  await reaches(scene, 'HelmFailed', /401 Unauthorized/)
  const data = { username: base64('ann'), password: base64('pa$s"word') }
  await box.create(Secret, { metadata: { name: 'login' }, data })
  await box.patch(HelmChart, box.namespace, { spec: { authSecret: { name: 'login' } } })
  await reaches(scene, 'Deployed')
  await helm(scene, 'uninstall', box.namespace)
  await box.until('the release comes back', async () => (await helm(scene, 'list', '-q')) !== '')
}

async function checkAdoption(scene: Scene): Promise<void> {
  const { t, box, cluster, archive } = scene
  await helm(scene, 'install', box.namespace, archive, '--set=hasPod=true')
  const [pod] = await box.running(1)
  const binding = { name: 'helm-adoption-adoption' }
  await box.client.create(ClusterRoleBinding, {
    metadata: binding,
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', namespace: box.namespace, name: 'helm-adoption' }],
  })
  const spec = { chart: STATIC, set: { hasPod: 'true' } }
  await create(scene, spec, ['wrangler.cattle.io/on-helm-chart-remove'])
  await reaches(scene, 'Adopted')
  await box.stays('the pod stays', () => box.active().length === 1 && box.ready().length === 1)
  t.same(box.get(HelmChart, box.namespace)?.metadata.finalizers, ['keelson.io/helm-uninstall'])
  t.equal(box.get(ConfigMap, box.namespace)?.data?.['revision'], '1')
  t.notOk(await box.client.get(ClusterRoleBinding, binding), "the rights of k3s's Job are gone")
  t.equal(box.list(Pod)[0]?.metadata.uid, pod?.metadata.uid)

  await box.patch(HelmChart, box.namespace, { spec: { set: { 'shown.a': 'b' } } })
  await reaches(scene, 'JobNotCreated', /charts\/shop-0\.1\.0\+up1\.tgz does not exist/)
  const charts = join(cluster.dir, 'object-keys', 'charts')
  mkdirSync(charts)
  copyFileSync(archive, join(charts, 'shop-0.1.0+up1.tgz'))
  await shows(scene, { a: 'b' })
  t.equal(box.get(ConfigMap, box.namespace)?.data?.['revision'], '2')
  await uninstall(scene)
}

async function checkFailures(scene: Scene): Promise<void> {
  const { t, box, chartContent } = scene
  const change = (spec: object) => box.patch(HelmChart, box.namespace, { spec })
  const uidOfService = () => box.get(Service, box.namespace)?.metadata.uid
  await create(scene, { chartContent, jobImage: 'keelson.test/absent:1', failurePolicy: 'abort' })
  await reaches(scene, 'ImageMissing')
  t.match(await why(scene, 'helmchart/failures'), 'cannot pull its image keelson.test/absent:1')
  await change({ jobImage: null })
  await reaches(scene, 'Deployed')
  const first = await box.until('the Service exists', uidOfService)

  await change({ set: { port: 70_000 } })
  await reaches(scene, 'HelmFailed', /Invalid value: 70000/)
  t.match(await why(scene, 'helmchart/failures'), /Invalid value: 70000.*logs job\/keelson-helm-/)
  await change({ set: { port: 81 } })
  await reaches(scene, 'HelmFailed', /the failurePolicy is abort/)
  await change({ failurePolicy: 'reinstall', set: { broken: 'true' } })
  await reaches(scene, 'HelmFailed', /the chart is told to fail/)
  await change({ failurePolicy: null, set: { broken: null } })
  await reaches(scene, 'Deployed')
  t.equal(uidOfService(), first, 'nothing was uninstalled so far')

  await change({ set: { port: 70_000 } })
  await reaches(scene, 'HelmFailed', /Invalid value: 70000/)
  await change({ failurePolicy: 'reinstall', set: { port: 82 } })
  await reaches(scene, 'Deployed')
  await box.until('the release is new', () => (uidOfService() ?? first) !== first)
}

void test(
  'the Helm add-on installs, upgrades, adopts and uninstalls HelmChart releases',
  await needsNodes('helm'),
  async (t) => {
    const archive = await packChart(temporaryDir(t))
    const chartContent = readFileSync(archive).toString('base64')
    const images = [TOOLS_IMAGE, HELM_IMAGE]
    const cluster = await clusterFor(t, { agents: 'keelson', nodes: 1, images })
    const { client } = cluster.world
    const metadata = { namespace: 'kube-system', name: 'keelson-helm' }
    await client.create(ConfigMap, { metadata, data: { image: HELM_IMAGE.name } })
    await client.api.call('GET', '/apis')
    const checks = [
      ['values', 'values from all sources are merged in order of precedence', checkValues],
      ['repository', 'a chart installs from a repository that needs a login', checkRepository],
      ['adoption', 'a HelmChart adopts a release of k3s without replacing its pod', checkAdoption],
      [
        'failures',
        'a failed release is reported, and handled as failurePolicy says',
        checkFailures,
      ],
    ] as const
    t.jobs = 4
    await Promise.all(
      checks.map(([name, title, check]) =>
        t.test(title, async (t) => {
          await check({ t, box: await openBox(t, name, cluster), cluster, archive, chartContent })
        }),
      ),
    )
    const box = await openBox(t, 'end', cluster)
    await box.until('no Job, pod or Secret of Helm is left', async () => {
      const selection = { labelSelector: 'keelson.io/helm-job' }
      const lists = [Job, Pod, Secret].map((kind) =>
        client.list<Job | Pod | Secret>(kind, selection),
      )
      return (await Promise.all(lists)).every(({ items }) => items.length === 0)
    })
  },
)
