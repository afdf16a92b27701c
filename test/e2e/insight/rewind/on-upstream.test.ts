// `keelson rewind` against Kubernetes' own control plane over etcd, without nodes.
import { join } from 'node:path'
import { test } from 'tap'
import { Deployment } from '../../../../src/kube/api/generated/apps.ts'
import { Lease } from '../../../../src/kube/api/generated/coordination.ts'
import { ConfigMap, Namespace, Pod, Secret } from '../../../../src/kube/api/generated/core.ts'
import { Service } from '../../../../src/kube/api/generated/core.ts'
import { etcd, Stack, upstreamVersion } from '../../../harness/index.ts'
import { temporaryDir } from '../../../harness/processes.ts'
import { keelson } from '../../../harness/run-keelson.ts'
import { until } from '../../../harness/until.ts'

const PATIENCE_MS = 120_000
const namespace = 'shop'
const at = (name: string) => ({ namespace, name })
const upstreamApiOn = etcd('etcd')
const isMissing = upstreamApiOn === undefined || upstreamVersion() === undefined
const skip = isMissing && 'Kubernetes or etcd is not on PATH: run .ci/tools'

function web(image: string) {
  const labels = { app: 'web' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image }] } }
  return { metadata: at('web'), spec: { selector: { matchLabels: labels }, template } }
}

void test('rewind works against kube-apiserver', { skip }, async (t) => {
  const stack = await Stack.start({ upstreamApiOn, controllers: 'upstream' })
  t.teardown(() => stack.stop())
  const { client } = await stack.connect('test')
  const run = async (line: string): Promise<string> => {
    const env = { ...process.env, KUBECONFIG: stack.place.kubeconfig }
    const { code, out, err } = await keelson(t, line.split(' '), { env })
    t.comment(`keelson ${line}\n${out}${err}`)
    if (code !== 0) throw new Error(`keelson ${line}: ${err}`)
    return out
  }
  const image = async () =>
    (await client.get(Deployment, at('web')))?.spec.template.spec.containers[0]?.image
  const setValue = (name: string, value: string) =>
    client.apply(ConfigMap, { metadata: at(name), data: { value } }, 'helm')
  const valueOf = async (name: string) => (await client.get(ConfigMap, at(name)))?.data?.['value']
  const password = async () => (await client.get(Secret, at('db')))?.data?.['password']
  const deleteShop = async (): Promise<void> => {
    await client.delete(Namespace, { name: namespace })
    const isGone = async () => !(await client.get(Namespace, { name: namespace }))
    await until('the namespace is gone', isGone, PATIENCE_MS)
  }
  await client.create(Namespace, { metadata: { name: namespace } })
  await client.create(Secret, { metadata: at('db'), stringData: { password: 'hunter2' } })
  const service = await client.create(Service, {
    metadata: at('web'),
    spec: { ports: [{ port: 80 }] },
  })

  await t.test("rewind reverts a Deployment's last change, and that can be undone", async (t) => {
    await client.apply(Deployment, web('shop:1'), 'helm')
    await client.apply(Deployment, web('shop:2'), 'helm')
    t.match(await run('history deploy/web -n shop'), /helm .*image: shop:1 -> shop:2/)
    const out = await run('rewind deploy/web -n shop --yes')
    t.equal(await image(), 'shop:1')
    await run(`${/To undo: keelson (.*)/.exec(out)?.[1]} --yes`)
    t.equal(await image(), 'shop:2')
  })

  await t.test('rewind --to finds a time from the Leases', async (t) => {
    const { metadata } = await setValue('kept', 'old')
    const isRenewed = async () =>
      (await client.list(Lease, { namespace: 'kube-system' })).items.some(
        (lease) => Number(lease.metadata.resourceVersion) > Number(metadata.resourceVersion),
      )
    await until('a Lease is renewed', isRenewed, PATIENCE_MS)
    const time = new Date().toISOString()
    await setValue('kept', 'new')
    await setValue('added', 'new')
    await run(`rewind namespace/shop --to ${time} --yes`)
    t.strictSame([await valueOf('kept'), await valueOf('added')], ['old', undefined])
  })

  await t.test('rewind restores a deleted namespace', async (t) => {
    await deleteShop()
    await run('rewind namespace/shop --yes')
    t.strictSame([await valueOf('kept'), await password()], ['old', btoa('hunter2')])
    t.equal((await client.get(Service, at('web')))?.spec.clusterIP, service.spec.clusterIP)
    const hasPod = async () =>
      (await client.list(Pod, { namespace })).items.some(
        ({ spec }) => spec.containers[0]?.image === 'shop:2',
      )
    await until('the Deployment has a pod again', hasPod, PATIENCE_MS)
  })

  await t.test("rewind reads kube-apiserver's objects from a snapshot of etcd", async (t) => {
    const file = join(temporaryDir(t), 'etcd.db')
    await run(`snapshot save ${file} --endpoints=${stack.storeUrl}`)
    await setValue('kept', 'not saved')
    await deleteShop()
    await run(`rewind namespace/shop --from-backup ${file} --yes`)
    t.strictSame([await valueOf('kept'), await password()], ['old', btoa('hunter2')])
    t.equal(await image(), 'shop:2')
  })
})
