import { readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { test } from 'tap'
import { reportLines, survey } from '../../../src/kube/insight/why/index.ts'
import { Pod } from '../../../src/kube/api/generated/core.ts'
import { isReady, isTerminal } from '../../../src/kube/api/objects/pods.ts'
import { EXAMPLE_IMAGES } from './images.ts'
import { checkLogShipper, SHIPPER, shipperImage } from './log-shipper.ts'
import type { PodBox } from './pod-box.ts'
import { openBox } from './run-scenarios.ts'
import { clusterFor, needsNodes } from '../../harness/nodes.ts'
import { control } from './set-up.ts'

const EXAMPLES = fileURLToPath(new URL('../../../examples/', import.meta.url))

void test(
  'the workload manifests in examples/ run as described',
  await needsNodes('nginx', SHIPPER),
  async (t) => {
    const upFlags = ['--members=3', '--pod-network=vxlan']
    const cluster = await clusterFor(t, {
      agents: 'keelson',
      nodes: 3,
      images: [...EXAMPLE_IMAGES, shipperImage()],
      upFlags,
    })
    const apply = async (name: string): Promise<PodBox> => {
      const box = await openBox(t, name, cluster)
      await box.kubectl(['apply', '-f', `${EXAMPLES}${name}.yaml`])
      return box
    }
    const files = readdirSync(EXAMPLES).filter((name) => name.endsWith('.yaml'))
    // store.yaml needs the image of a release, so package/release runs it.
    t.same(files, ['cron-job.yaml', 'init-secret.yaml', 'store.yaml', 'web.yaml'])
    const cron = await apply('cron-job')
    const init = await apply('init-secret')
    const web = await apply('web')

    await init.podWhen('signed-report', 'has ended', isTerminal)
    t.match(await init.logs('signed-report', 'show'), /^all is well\n[0-9a-f]{16}\nno key here$/)

    const rolledOut = () => web.kubectl(['rollout', 'status', 'deployment/web', '--timeout=150s'])
    await rolledOut()
    const { spec } = await web.podWhen('client', 'is ready', isReady)
    t.same(
      web.active().filter((pod) => pod.spec.nodeName === spec.nodeName).length,
      1,
      'the client is alone',
    )
    const answers = async () => (await web.logs('client', 'client')).split('\n')
    await web.until('nginx answers by name', async () => (await answers()).includes('200 OK'), 300)
    const old = web.active().map(({ metadata }) => metadata.name)
    await web.kubectl(['rollout', 'restart', 'deployment/web'])
    t.match(await control(cluster, 'kill-leader'), 'killed the leader')
    await rolledOut()
    await web.until(
      'the old pods are gone',
      () => old.filter((name) => web.get(Pod, name)).length === 1,
    )
    const all = await answers()
    t.same([...new Set(all)], ['200 OK'], `${all.length} requests`)

    const { metadata } = await cron.until('a pod has run', () => cron.list(Pod).find(isTerminal))
    t.match(await cron.logs(metadata.name, 'hello'), `hello from ${metadata.name} at `)

    const isHealthy = async () => {
      const report = await survey(web.client, {}, { transport: cluster.transport })
      t.comment(reportLines(report, Date.now()).join('\n'))
      return report.verdict === 'healthy'
    }
    await web.until('why finds nothing in the cluster', isHealthy, 3000)

    await t.test("a log shipper delivers a pod's lines with its labels", async (t) => {
      await checkLogShipper(t, await openBox(t, 'logs', cluster))
    })
  },
)
