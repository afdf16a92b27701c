import { readdirSync } from 'node:fs'
import { test } from 'tap'
import { connect } from '../../src/client/index.ts'
import { ConfigMap, connectKube, Deployment } from '../../src/kube/sdk/index.ts'
import { startCluster, type TestCluster } from '../../src/local/testing/index.ts'
import { isAlive, temporaryDir } from '../harness/processes.ts'
import { until } from '../harness/until.ts'

const CLUSTERS = 20
const OWN = { namespace: 'default', name: 'own' }

/** Rolls out a Deployment, and writes `name` into both halves. */
async function use({ apply, endpoints, kubeconfig }: TestCluster, name: string): Promise<void> {
  const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: OWN, data: { name } }
  await apply('examples/web.yaml', map)
  const store = connect({ endpoints })
  await store.put('name', name).finally(() => store.close())
  const client = await connectKube({ kubeconfig })
  const isAvailable = async (): Promise<boolean> =>
    (await client.get(Deployment, { ...OWN, name: 'web' }))?.status.availableReplicas === 2
  await until(`the Deployment of ${name} is available`, isAvailable, 120_000)
}

async function namesIn({ endpoints, kubeconfig }: TestCluster): Promise<unknown> {
  const store = connect({ endpoints })
  const key = await store.get('name').finally(() => store.close())
  const map = await (await connectKube({ kubeconfig })).get(ConfigMap, OWN)
  return [key?.valueText, map?.data?.['name']]
}

test(`${CLUSTERS} clusters start and work at once, apart from each other`, async (t) => {
  const dir = (process.env['TMPDIR'] = temporaryDir(t))
  const begin = performance.now()
  const clusters = await Promise.all(Array.from({ length: CLUSTERS }, () => startCluster()))
  t.comment(`started in ${Math.round(performance.now() - begin)} ms`)
  await Promise.all(clusters.map((cluster, at) => use(cluster, `c${at}`)))
  t.strictSame(
    await Promise.all(clusters.map(namesIn)),
    clusters.map((_, at) => [`c${at}`, `c${at}`]),
  )
  await Promise.all(clusters.map(({ stop }) => stop()))
  t.strictSame([clusters.filter(({ pid }) => isAlive(pid)), readdirSync(dir)], [[], []])
})
