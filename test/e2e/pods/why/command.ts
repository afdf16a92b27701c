import { writeFileSync } from 'node:fs'
import { explain, type WhyReport } from '../../../../src/kube/insight/why/index.ts'
import { DaemonSet, StatefulSet } from '../../../../src/kube/api/generated/apps.ts'
import { Job } from '../../../../src/kube/api/generated/batch.ts'
import { ConfigMap, Namespace, Secret } from '../../../../src/kube/api/generated/core.ts'
import { ApiClient } from '../../../../src/kube/client/api-client.ts'
import { KubeClient } from '../../../../src/kube/client/kube-client.ts'
import type { KubeTransport, TransportRequest } from '../../../../src/kube/client/transport.ts'
import { realClock } from '../../../../src/os/index.ts'
import { examplesOf, readerOf } from '../../../docs/examples.ts'
import { MAIN, startKeelson, startProgram } from '../../../harness/processes.ts'
import { SERVE, shell } from '../pod-box.ts'
import { template, type Breakages, type Scene } from './scene.ts'

const metadata = { name: 'web' }
const selector = { matchLabels: { app: 'web' } }

async function why({ t, box, cluster }: Scene, args: readonly string[], file = cluster.kubeconfig) {
  const env = { ...process.env, KUBECONFIG: file }
  const program = startKeelson(t, ['why', '-n', box.namespace, ...args], { env })
  const { code } = await program.exited
  t.comment(`keelson why ${args.join(' ')}\n${program.stdout}${program.stderr}`)
  return { code, lines: program.stdout.trimEnd().split('\n'), stderr: program.stderr }
}

/** The command gives up on a busy node after a few seconds, and says so. */
function whyInTime(scene: Scene, args: readonly string[]) {
  return scene.box.until('the node answers in time', async () => {
    const one = await why(scene, args)
    return !/running Keelson node|could not be read|answer in time/.test(one.lines.join()) && one
  })
}

/** The command itself, its rights, and objects that work. */
export const COMMAND: Breakages = {
  async 'why reports no finding for healthy objects'(scene) {
    const { box } = scene
    const spec = (app: string) => ({ selector: { matchLabels: { app } }, template: template(app) })
    await box.create(StatefulSet, { metadata, spec: spec('set') })
    await box.create(DaemonSet, {
      metadata,
      spec: { selector, template: template('web', {}, shell(SERVE)) },
    })
    const done = template('job', { restartPolicy: 'Never' }, { command: ['true'] })
    await box.create(Job, { metadata, spec: { template: done } })
    await box.service('web')
    await box.service('alias', { type: 'ExternalName', externalName: 'example.com' })
    await box.until('the Job is complete', () => box.get(Job, 'web')?.status.succeeded)
    const others = ['svc/web', 'svc/alias', 'node/node-1', `ns/${box.namespace}`]
    for (const name of ['sts/web', 'ds/web', 'job/web', 'pod/web-0', ...others]) {
      scene.t.match((await scene.healthy(name)).summary, /passed the checks/)
    }
    scene.t.match(
      (await scene.healthy('sa default')).summary,
      /no checks for what a ServiceAccount/,
    )
  },

  async 'why lists each cause of a namespace once, the worst first'(scene) {
    const { box, t } = scene
    await scene.deploy({}, { envFrom: [{ configMapRef: { name: 'settings' } }] }, 2)
    await box.service('web')
    await box.kubectl(['create', 'rolebinding', 'reader', '--role=none', '--user=ann'])
    await scene.finds(`ns/${box.namespace}`, /^The ConfigMap settings does not exist/)
    await scene.finds('deploy', /^The ConfigMap settings does not exist/)
    await scene.finds('svc', /^The ConfigMap settings does not exist/)
    const lines = [
      /^failure +\S+ +\w+\/web \(\+1 more\) +The ConfigMap/,
      /^warning .*The Role none does not/,
    ]
    t.match((await scene.ask('all')).findings, [
      { level: 'failure', severity: 'failing', summary: /^The ConfigMap/ },
      { level: 'warning', severity: 'latent', check: 'references' },
    ])
    const all = await why(scene, [])
    t.match(all, { code: 3, lines: [/^failure/, /^ +Fix: +kubectl/] })
    t.match(
      all.lines.filter((line) => !line.startsWith(' ')),
      [...lines, /^Not checked/],
    )
    t.match(
      (await why(scene, ['-A', 'rolebindings'])).lines.join('\n'),
      RegExp(`${box.namespace} +rolebinding/`),
    )
    t.match(await why(scene, ['-n', 'none']), { code: 1, stderr: /there is no Namespace none/ })
  },

  async 'why names the last change and its field manager'(scene) {
    const { box, t } = scene
    await scene.deploy({})
    await scene.healthy('deployment/web')
    t.match(await whyInTime(scene, ['deployment/web']), { code: 0, lines: [/^No finding/] })
    await box.kubectl(['set', 'image', 'deployment/web', 'main=keelson.test/tools:2'])
    await scene.finds('deployment/web', /has no image/)
    const { code, lines } = await why(scene, ['deploy/web'])
    t.same(
      [code, lines[0]],
      [
        3,
        'The cluster runs with --offline, and its own registry has no image keelson.test/tools:2.',
      ],
    )
    t.match(lines.join('\n'), /^Advice: .*keelson image load/m)
    t.match(
      lines.find((line) => line.startsWith('Since')),
      /^Since: +deployment\/web was changed by kubectl-set .*image .*tools:2"$/,
    )
    const json = await why(scene, ['deploy/web', '--output=json'])
    t.match(JSON.parse(json.lines[0] ?? ''), { code: 'ImageNotFound', change: { type: 'changed' } })
    t.match(await why(scene, ['deploy/none']), { code: 1, stderr: /there is no Deployment none/ })
    t.match(await why(scene, ['--from=pod/a', '--to=service/b']), { code: 2, stderr: /NAME:PORT/ })
    t.match(await why(scene, ['pod/a', '--from=pod/a']), { code: 2, stderr: /either KIND/ })
  },

  async 'why names the deletion of a ConfigMap as the change, and not the later restart'(scene) {
    const { box, t } = scene
    await box.create(ConfigMap, { metadata: { name: 'settings' } })
    await scene.deploy({}, { envFrom: [{ configMapRef: { name: 'settings' } }] })
    await scene.healthy('deployment/web')
    await box.delete(ConfigMap, 'settings')
    await box.kubectl(['rollout', 'restart', 'deployment/web'])
    await scene.finds('deployment/web', /ConfigMap settings does not exist/)
    t.match(
      (await why(scene, ['deployment/web'])).lines.find((line) => line.startsWith('Since')),
      /configmap\/settings was deleted/,
    )
  },

  async 'why tells a user of one namespace which objects it could not read'(scene) {
    const { box, t, cluster } = scene
    await box.pod('big', template('big', {}, { resources: { requests: { cpu: '500' } } }).spec)
    await Promise.all([box.server('web'), box.service('web')])
    await box.kubectl(['create', 'role', 'few', '--verb=get,list', '--resource=pods'])
    const account = `--serviceaccount=${box.namespace}:default`
    await box.kubectl(['create', 'rolebinding', 'few', '--role=few', account])
    const file = `${cluster.dir}/few.kubeconfig`
    const own = await box.kubectl(['config', 'view', '--raw', '--minify', '-ojson'])
    const config = JSON.parse(own) as { users: { name: string }[] }
    const user = { token: await box.kubectl(['create', 'token', 'default']) }
    const users = config.users.map(({ name }) => ({ name, user }))
    writeFileSync(file, JSON.stringify({ ...config, users }))

    const { code, lines } = await why(scene, ['pod/big'], file)
    t.match([code, lines[0]], [3, /^The scheduler finds no node: .*Insufficient cpu/])
    t.equal(lines.at(-1), 'Could not read: nodes')
    const path = await why(scene, ['--from=pod/web', '--to=service/web:80'], file)
    t.match(path, {
      code: 1,
      lines: [/^Cannot tell .* could not be read/, /services\/web in/],
    })

    const log = `/api/v1/namespaces/${box.namespace}/pods/web/log`
    const read = (query: string) =>
      box.kubectl([`--kubeconfig=${file}`, 'get', `--raw=${log}?${query}`])
    await t.rejects(read('keelsonRevision=1'), /cannot get resource "pods\/log"/)
    await box.kubectl(['create', 'rolebinding', 'view', '--clusterrole=view', account])
    await box.until(
      'it may read logs',
      () =>
        read('').then(
          () => true,
          () => false,
        ),
      500,
    )
    await t.rejects(read('keelsonObservations=true'), /cannot create resource "pods\/exec"/)
    await t.rejects(read('keelsonRevision=1'), /too old/, 'an earlier namespace of this name')
    const viewed = await why(scene, ['svc/web'], file)
    // The role `view` does not show whether a ready pod's node has just died.
    t.match([viewed.code, viewed.lines.at(-1)], [1, /^Could not read: .*leases in kube-node-lease/])
  },

  async 'why only reads, and requests only the metadata of a Secret'({ box, t, cluster }) {
    const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': 'hunter2' }
    const held = { name: 'db', finalizers: ['example.com/vault'], annotations }
    await box.create(Secret, { metadata: held, stringData: { password: 'hunter2' } })
    await box.delete(Namespace, box.namespace)
    const requests: TransportRequest[] = []
    const transport: KubeTransport = (request) => {
      requests.push(request)
      return cluster.transport(request)
    }
    const client = new KubeClient(new ApiClient({ transport, clock: realClock, name: 'why' }))
    const report: WhyReport = await box.until('the Secret is the cause', async () => {
      const found = await explain(client, { resource: Namespace, name: box.namespace })
      return found.summary.includes('example.com/vault from secret/db') && found
    })
    t.notMatch(JSON.stringify(report), 'hunter2')
    t.same([...new Set(requests.map(({ method }) => method))], ['GET'])
    const forms = requests
      .filter(({ path }) => path.includes('/secrets'))
      .map(({ headers }) => String(headers['accept']).split(';')[1])
    t.same([...new Set(forms)], ['as=PartialObjectMetadata'])
  },
}

/** These need a node that the other cases do not keep busy. */
export const WHEN_CALM: Breakages = {
  async 'the examples of the task page print what the page shows'(scene) {
    const { box, t, cluster } = scene
    await scene.deploy({}, shell('exec httpd -f -p 8080'))
    await box.service('web', { ports: [{ port: 80, targetPort: 80 }] })
    await scene.healthy('deploy/web')
    await scene.finds('svc/web', /listens on 8080/)
    const env = { ...process.env, KUBECONFIG: cluster.kubeconfig, HOME: cluster.dir }
    const read = readerOf(t, async (script) => {
      const text = `keelson() { "${process.execPath}" "${MAIN}" "$@"; }\n${script}`
      const program = startProgram(
        t,
        'sh',
        ['-c', text.replaceAll('-n shop', `-n ${box.namespace}`)],
        { env },
      )
      const { code } = await program.exited
      return { code, stdout: program.stdout.replaceAll(box.namespace, 'shop') }
    })
    const examples = examplesOf('docs/cluster/why.md')
    await read(examples.slice(0, -1))
    await scene.healthy('svc/web')
    await read(examples.slice(-1))
  },

  async 'why lists what it has checked and what it has not'(scene) {
    const { box } = scene
    await box.create(StatefulSet, { metadata, spec: { selector, template: template('web') } })
    await scene.healthy('sts/web')
    const lines = [
      /^No finding/,
      /^Checked: +its rollout and pods/,
      /^Not checked: whether the app/,
    ]
    scene.t.match(await whyInTime(scene, ['sts', 'web']), { code: 0, lines })
  },
}
